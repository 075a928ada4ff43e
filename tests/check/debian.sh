#!/bin/sh
# SPDX-License-Identifier: MIT
#
# debian.sh DIRECTORY [SUITE PACKAGE...] - installs a clean Debian in DIRECTORY, unless
# an earlier run left one there. Needs root.
#
# With SUITE, it is a minimal system of that release, plus the given packages.
# Without, it is Debian 12 with systemd, and apt's cache holds the libraries that
# tests/e2e/package/package.sh installs without a network.
set -eu

[ ! -d "$1" ] || exit 0
directory=$1
root=$directory.part
shift

install_suite() { # option... suite
    unshare --mount mmdebstrap --variant=minbase --dpkgopt=force-unsafe-io "$@" \
        "$root" http://deb.debian.org/debian
}

# Without the hook, merging /usr would install Perl's modules, which a bare system lacks.
install_debian_12() {
    install_suite --hook-dir=/usr/share/mmdebstrap/hooks/merged-usr --include=systemd bookworm &&
        chroot "$root" apt-get update &&
        chroot "$root" apt-get install -y -d libcivetweb1 libcjson1 libssl3
}

sh cmd/packaging/deps.sh install debian
echo "debian: installing a minimal system, about a minute"
rm -rf "$root"
mkdir -p "$root"
if [ $# -eq 0 ]; then
    install_debian_12
else
    suite=$1
    shift
    install_suite --include="$*" "$suite"
fi >"$directory.log" 2>&1 || {
    tail "$directory.log"
    exit 1
}
# Every real machine has a hosts file, but mmdebstrap writes none.
printf '127.0.0.1\tlocalhost\n127.0.1.1\tdebian\n\n%s\n' \
    '::1 localhost ip6-localhost ip6-loopback' >"$root/etc/hosts"
mv "$root" "$directory"
