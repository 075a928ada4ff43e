#!/bin/sh
# find_zig.sh - provides zig, whose C compiler includes the macOS headers. Uses the zig
# on the PATH if it is version 0.11 or newer, and otherwise installs conda-forge's.
#   find_zig.sh DIRECTORY      creates the program DIRECTORY/zig
set -eu

mkdir -p "$1"
directory=$(cd "$1" && pwd)
zig=$(command -v zig || true)
case ${zig:+$("$zig" version)} in
'' | 0.[0-9].* | 0.10.*)
    command -v micromamba >/dev/null || {
        echo "portable: to compile for macOS, install zig 0.11 or newer, or micromamba" >&2
        exit 1
    }
    echo "portable: installing zig with micromamba"
    micromamba create -q -y -p "$directory/conda" -c conda-forge zig=0.13.0 >/dev/null
    # `zig cc -c` starts zig a second time, as `zig clang`. This wrapper calls that directly,
    # with the target and the include paths that zig 0.13.0 prints under ZIG_VERBOSE_CC=1.
    rm -f "$directory/zig"
    cat >"$directory/zig" <<'END'
#!/bin/sh
conda=${0%/*}/conda
case $* in 'cc -target aarch64-macos '*' -c '*)
    shift 3
    set -- clang "$@" -target aarch64-unknown-macosx11.7.1 -nostdinc \
        -isystem "$conda/lib/zig/include" -isystem "$conda/lib/zig/libc/include/any-macos-any" ;;
esac
exec "$conda/bin/zig" "$@"
END
    chmod +x "$directory/zig"
    ;;
*) ln -sf "$zig" "$directory/zig" ;;
esac
