#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# newcomer.sh - runs the README's first commands on a clean Debian, in namespaces and
# in memory. That Debian is kept in build/debian for the next run. Without root or
# namespaces, the current machine is assumed to be clean, as a fresh container is.
#   newcomer.sh            creates the clean system, and runs in it:
#   newcomer.sh there      installs packages and clones the tree, as root and then
#                          as another user, and runs in the clone:
#   newcomer.sh commands   runs the tests, starts a cluster and writes a key
# Environment: BUILT, an optional folder that receives the build results, unless the
# tree has uncommitted changes.
set -euo pipefail

# What the README says, so that it stays true.
packages() { sed -n 's/^| Debian.*sudo apt-get install \([a-z ]*\).*/\1/p' README.md; }
requests() { sed -n 's/^    curl /curl -fsS /p' README.md; }

fail() {
    echo "newcomer: FAILED: $*"
    exit 1
}

make_machine() {
    local B=${B:-build} work
    work=$(mktemp -d)
    # shellcheck disable=SC2064 # as it is now
    trap "rm -rf '$work'" EXIT
    chmod 755 "$work"
    git bundle create -q "$work/raft.bundle" HEAD
    cp tests/e2e/platforms/newcomer.sh README.md "$work"
    if [[ ${BUILT:-} ]] && git diff --quiet HEAD; then
        mkdir -p "$BUILT"
        ln -s "$PWD/$BUILT" "$work/built"
    fi
    if [[ $(id -u) != 0 ]] || ! unshare --mount --pid --fork true 2>/dev/null; then
        echo "newcomer: no root or no namespaces: this machine, as it is"
        (cd "$work" && bash newcomer.sh there)
        return
    fi
    sh tests/check/debian.sh "$PWD/$B/debian"
    mkdir "$work/mount"
    # shellcheck disable=SC2016 # for the other shell
    unshare --mount --pid --fork --kill-child sh -ec '
        mount -t tmpfs tmpfs "$1/mount"
        cd "$1/mount"
        mkdir upper work root
        mount -t overlay overlay root -o "lowerdir=$2,upperdir=upper,workdir=work"
        cp "$1"/*.* root/srv
        cp /etc/resolv.conf root/etc
        mount -t proc proc root/proc
        mount --rbind /dev root/dev
        if [ -e "$1/built" ]; then
            mkdir root/srv/built
            mount --bind "$1/built" root/srv/built
        fi
        exec env -i HOME=/root PATH=/usr/sbin:/usr/bin:/sbin:/bin \
            chroot root sh -c "cd /srv && exec bash newcomer.sh there"
        ' sh "$work" "$PWD/$B/debian"
}

go_there() {
    local as_root='' missing='' program
    [[ $(id -u) == 0 ]] || as_root=sudo
    for program in $(packages); do
        command -v "$program" >/dev/null || missing=1
    done
    # shellcheck disable=SC2046 # words
    [[ ! $missing ]] || {
        $as_root apt-get update -q && $as_root apt-get install -q -y $(packages)
    } >apt.log 2>&1 || fail "$(<apt.log)"
    git clone -q raft.bundle raft
    cd raft
    if [[ $(id -u) != 0 ]]; then
        bash tests/e2e/platforms/newcomer.sh commands
    else
        # As root, `make test` installs the libraries and builds. The tests themselves
        # run only in the second pass, which has no privileges.
        bash tests/e2e/platforms/newcomer.sh commands RUN_TESTS=true
        echo "newcomer: once more, not as root"
        chown -R nobody .
        setpriv --reuid=nobody --regid=nogroup --clear-groups env HOME="$PWD" \
            bash tests/e2e/platforms/newcomer.sh commands
    fi
    rm -rf build/cluster build/e2e # data of servers
    [[ ! -e ../built ]] || cp -R --preserve=timestamps,links build/. ../built
}

first_commands() { # arguments for `make test`
    local cluster said
    export no_proxy='*'
    make raftsim # a compiler is enough
    make test "$@"
    make cluster >cluster.log 2>&1 &
    cluster=$!
    # shellcheck disable=SC2064 # as it is now
    trap "kill $cluster 2>/dev/null" EXIT
    until grep -q 'Try, in another terminal' cluster.log; do
        kill -0 "$cluster" || fail "make cluster: $(<cluster.log)"
        sleep 0.5
    done
    SECONDS=0 # it must not hang
    until said=$(bash -ec "$(requests)" 2>&1); do
        ((SECONDS < 300)) || fail "no answer: $said; $(<cluster.log)"
        sleep 0.5
    done
    [[ $said == '{"hello":"world"}' ]] || fail "it answers: $said"
    kill "$cluster"
    wait "$cluster" || true # make tells which signal ended it
    trap - EXIT
}

case ${1:-} in
there) go_there ;;
commands) first_commands "${@:2}" ;;
*)
    cd "$(dirname "$0")/../../.."
    make_machine
    ;;
esac
