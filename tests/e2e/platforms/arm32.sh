#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# arm32.sh - builds the programs for 32-bit Arm with -Werror, and runs the tests of the rules
# and of the parsers under qemu. It uses Debian's armel, whose processors need libatomic as
# the first Raspberry Pis do. The libraries are unpacked into the build directory, so the
# machine gets no new architecture.
# Environment: B (build directory), MAKE.
set -euo pipefail

target=arm-linux-gnueabi
build=$B/arm32
mkdir -p "$build"/packages/{lists,cache/archives}/partial
root=$(cd "$build/packages" && pwd)
packages=$build/packages # relative, because the compiler's flags cannot hold spaces

private_apt() {
    apt-get -qq -o APT::Architecture=armel -o APT::Architectures=armel \
        -o Dir::State::lists="$root/lists" -o Dir::State::status=/dev/null \
        -o Dir::Cache="$root/cache" -o APT::Sandbox::User=root -o Acquire::Languages=none "$@"
}

[[ -e $root/unpacked ]] || (
    cd "$root"
    private_apt update || true # other archives may fail; only Debian's is needed
    private_apt download libcmocka{-dev,0} libcivetweb{-dev,1} libcjson{-dev,1} libssl{-dev,3}
    for package in *.deb; do
        dpkg -x "$package" .
    done
    touch unpacked
)

tests=(core/test_core_scripts bench/test_raftbench_units common/test_trace
    http/test_http_{backup,json,response_headers} kv/test_kv_{command,snapshot_invalid}
    net/test_net_frame{,_golden,_invalid} raftsim/test_narration
    replica/test_replica_machine_adapter
    storage/test_storage_{golden,records,snapshot_corruption})
"$MAKE" --no-print-directory -s B="$build" CC=$target-gcc AR=$target-ar OPTIMIZE=-O0 \
    VARIANT_FLAGS=-Werror LDFLAGS="-L$packages/usr/lib/$target" \
    CPPFLAGS="-isystem $packages/usr/include -isystem $packages/usr/include/$target" \
    all "$build/raftmini" "${tests[@]/#/$build/tests/}"

ulimit -c 0
for test in "${tests[@]}"; do
    if ! qemu-arm -L /usr/$target -E LD_LIBRARY_PATH="$packages/usr/lib/$target" \
        "$build/tests/$test" >"$build/output" 2>&1 || ! grep -q 'PASSED.* [1-9]' "$build/output"; then
        tail -n 30 "$build/output"
        echo "arm32: $test fails" >&2
        exit 1
    fi
done
echo "arm32: ${#tests[@]} test programs pass under emulation"
