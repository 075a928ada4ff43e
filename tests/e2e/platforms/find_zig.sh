#!/bin/sh
# find_zig.sh - provides zig, whose C compiler includes the macOS headers. Uses the zig
# on the PATH if it is version 0.11 or newer, and otherwise installs conda-forge's.
#   find_zig.sh DIRECTORY      creates the link DIRECTORY/zig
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
    zig=$directory/conda/bin/zig
    ;;
esac
ln -sf "$zig" "$directory/zig"
