#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# debian13.sh - runs the unit tests and the grader of lab 1 with the toolchains that
# students have: gcc 14 and cmocka 1.1.7 from Debian 13, then cmocka 2 from Debian 14.
# The unit tests are compiled with Ubuntu's default flags.
# Needs root. The chroot stays in $B/debian13, and the next run reuses what it built.
#   debian13.sh           creates the chroot, copies the tree into it, and calls:
#   debian13.sh inside    which runs the checks in that copy
# Environment: B (build directory).
set -euo pipefail
cd "$(dirname "$0")/../../.."

fail() {
    echo "debian13: FAILED: $*"
    exit 1
}

# Unpacks Debian 14's cmocka into the chroot's /opt/cmocka2. This machine's apt
# downloads it, with private package lists so that the machine's own do not change.
unpack_cmocka_2() { # chroot
    local apt=$1/opt/apt package
    local options=(-qq -o Dir::State::lists="$apt/lists" -o Dir::Cache="$apt"
        -o Dir::Etc::sourcelist="$apt/sources.list" -o Dir::Etc::sourceparts=/dev/null
        -o Dir::State::status=/dev/null -o APT::Sandbox::User=root)
    [[ ! -d $1/opt/cmocka2 ]] || return 0
    mkdir -p "$apt/lists/partial"
    sed -e 's/ trixie / forky /' \
        -e 's,^deb http,deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] http,' \
        "$1/etc/apt/sources.list" >"$apt/sources.list"
    apt-get "${options[@]}" update
    (cd "$apt" && apt-get "${options[@]}" download libcmocka0 libcmocka-dev)
    for package in "$apt"/*.deb; do
        dpkg-deb -x "$package" "$apt/unpacked"
    done
    grep -q 'CMOCKA_VERSION_MAJOR  *2' "$apt/unpacked/usr/include/cmocka_version.h" ||
        fail "the cmocka of Debian 14 is not version 2"
    mv "$apt/unpacked" "$1/opt/cmocka2"
    rm -r "$apt"
}

enter_chroot() {
    local root
    mkdir -p "${B:=build}"
    root=$(cd "$B" && pwd)/debian13
    sh tests/check/debian.sh "$root" trixie gcc make curl libc6-dev \
        libcivetweb-dev libcjson-dev libssl-dev libcmocka-dev
    unpack_cmocka_2 "$root"
    mkdir -p "$root/srv/raft"
    find "$root/srv/raft" -mindepth 1 -maxdepth 1 ! -name build -exec rm -r {} +
    git ls-files --cached --others --exclude-standard |
        tar -cf - --ignore-failed-read -T - | tar -xf - -C "$root/srv/raft"
    # shellcheck disable=SC2016 # expanded by the inner shell
    unshare --mount --pid --fork --kill-child sh -ec '
        mount -t proc proc "$1/proc"
        mount -t tmpfs tmpfs "$1/tmp"
        mount --rbind /dev "$1/dev"
        exec env -i CI="${CI:-}" HOME=/root PATH=/usr/sbin:/usr/bin \
            chroot "$1" bash /srv/raft/tests/e2e/platforms/debian13.sh inside
        ' sh "$root"
}

# Builds without optimization or debug information, which is fastest.
quick_make() { make --no-print-directory -sk OPTIMIZE=-O0 CFLAGS=-Werror "$@"; }

grade() { # lab; sets `report`
    report=$(quick_make -C "$1" grade 2>&1) || fail "make grade: $report"
}

# An unsolved lab fails its tests, and the report must show the main failure's message.
check_reasons() { # lab
    grade "$1"
    [[ $report == *'Seen: currentTerm is 4, not 5'* && $report != *'fail_msg('* ]] ||
        fail "the grader does not say why a test failed: $report"
}

check_solution() { # lab
    local full_marks='([0-9]+) of ([0-9]+) points'
    cp "$1/raft/election.c" /tmp/untouched.c
    sh tests/e2e/platforms/solve_lab_1.sh "$1"
    grade "$1"
    [[ $report =~ $full_marks && ${BASH_REMATCH[1]} == "${BASH_REMATCH[2]}" ]] ||
        fail "the solution does not get all points: $report"
    cp /tmp/untouched.c "$1/raft/election.c"
}

run_checks() {
    local lab=build/lab1 cmocka_2=/opt/cmocka2 report
    # Ubuntu's gcc adds these flags whenever it optimizes. They cause further warnings.
    local ubuntu=(-D_FORTIFY_SOURCE=3 -Wformat-security -fstack-protector-strong
        -fstack-clash-protection)
    # These tests take longest, so they are not run. They are still compiled, against
    # cmocka 2, further down.
    local slow=(%_crash %/test_cluster_random %/test_random_shrink
        build/tests/raftsim/test_explore%)

    echo "debian13: unit tests, compiled as on Ubuntu"
    quick_make run-tests E2E= BUT="${slow[*]}" OPTIMIZE=-Og CPPFLAGS="${ubuntu[*]}"

    # Imitate a lab created on Fedora and used on Debian. Fedora's gcc compiles without
    # PIE by default, whereas Debian's links with it.
    echo "debian13: lab 1, created as on Fedora ($SECONDS s)"
    CC='gcc -fno-pie' sh cmd/raftlab/lab.sh 1 "$lab" >/dev/null
    rm -rf "$lab/build/tests" # make does not notice that cmocka.h has changed
    check_reasons "$lab"
    check_solution "$lab"

    bash tests/e2e/labs/new_compiler.sh

    echo "debian13: cmocka 2 ($SECONDS s)"
    C_INCLUDE_PATH=$cmocka_2/usr/include
    LD_LIBRARY_PATH=$cmocka_2/usr/lib/$(gcc -print-multiarch)
    export C_INCLUDE_PATH LD_LIBRARY_PATH CMOCKA_LIBS="-L$LD_LIBRARY_PATH -lcmocka"
    rm -rf build/cmocka2
    find tests/unit -name '*.c' | sed 's|\(.*\)\.c$|build/cmocka2/\1.o|' >/tmp/objects
    # shellcheck disable=SC2046 # one target per line
    quick_make B=build/cmocka2 VARIANT_FLAGS=-fsyntax-only $(</tmp/objects)
    rm -rf "$lab/build/tests"
    check_reasons "$lab"
    echo "debian13: all checks passed ($SECONDS s)"
}

if [[ ${1:-} == inside ]]; then
    run_checks
else
    enter_chroot
fi
