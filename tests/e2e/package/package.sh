#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# package.sh - tests the Debian packages on a clean Debian with systemd: install,
# write, kill, upgrade, downgrade, remove and purge. Needs root. The system runs in
# private namespaces, on an in-memory overlay. Only the unmodified Debian is kept, in
# build/debian/.
set -euo pipefail
cd "$(dirname "$0")/../../.."
B=${B:-build}
base=$PWD/$B/debian
mkdir -p "$B"
work=$(mktemp -d "$PWD/$B/package.XXXXXX")
group=$(awk '$3 == "cgroup2" {print $2; exit}' /proc/mounts)/${work##*/}
init=''

clean_up() {
    [[ ! $init ]] || kill -KILL "$init" 2>/dev/null || true
    wait
    [[ ! -d $group ]] || find "$group" -depth -type d -exec rmdir {} +
    rm -rf "$work"
}
trap clean_up EXIT
[[ $group == /*/* ]] || { echo "package: no cgroup2 is mounted" && exit 1; }

fail() {
    echo "package: FAILED: $*"
    [[ ! $init ]] || inside journalctl --no-pager -n 30 || true
    exit 1
}

inside() { # runs a command in the container
    nsenter -t "$init" -a env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin \
        DEBIAN_FRONTEND=noninteractive LC_ALL=C.UTF-8 "$@"
}
# Usage: http_request SERVER PATH [CURL ARGUMENTS]. Runs the host's curl in the
# container's network namespace.
http_request() {
    nsenter -t "$init" -n curl -sL --noproxy '*' -m 10 --retry 20 \
        --retry-delay 1 --retry-all-errors -f \
        "http://127.0.0.1:808$1$2" "${@:3}" || fail "server $1: $2"
}
eventually() {
    local i
    for ((i = 0; i < 300; i++)); do
        ! "$@" >/dev/null 2>&1 || return 0
        sleep 0.1
    done
    fail "not within 30 s: $*"
}
apt() {
    inside apt-get -q -y "$@" >"$work/apt" 2>&1 || fail "apt $*: $(cat "$work/apt")"
}
is_healthy() { # succeeds if all three members are up to date
    [[ $(inside raftctl status | grep -cE '(Leader|Follower) .* 0  127') == 3 ]]
}

sh tests/check/debian.sh "$base"

# ---- Build this commit's packages, and a newer version to upgrade to ---------

made=$(git log -1 --format=%ct)
later=$((made + 1))
make -s dist B="$B"
tar -xzf "$B"/raftd-*"+$made.tar.gz" -C "$work" --wildcards '*/packaging.mk'
grep -q "^ARCHIVED = $made\$" "$work"/raftd-*/cmd/packaging/packaging.mk ||
    fail "the source archive does not record its commit time"
for commit in "$later" "$made"; do # this commit last, so that build/ keeps its packages
    make -s deb B="$B" COMMITTED="$commit" >/dev/null
    cp "$B"/raftd_*.deb "$work/$commit.deb"
done
command -v lintian >/dev/null || {
    apt-get update && DEBIAN_FRONTEND=noninteractive \
        apt-get install -q -y --no-install-recommends lintian
} >"$work/apt" 2>&1 || fail "no lintian: $(cat "$work/apt")"
lintian --allow-root --pedantic --fail-on error,warning,pedantic \
    "$B"/raftd_*.deb "$B"/raftsim_*.deb "$B"/libraftreplica-dev_*.deb ||
    fail "lintian reports problems"
# Debian 13's lintian also rejects files in /bin, /sbin and /lib, which are symbolic
# links into /usr. Check that by hand, since the installed lintian may be older.
for package in "$B"/raftd_*.deb "$B"/raftsim_*.deb "$B"/libraftreplica-dev_*.deb; do
    aliased=$(dpkg-deb -c "$package" | grep -E ' \./(bin|sbin|lib[0-9]*)/' || true)
    [[ -z $aliased ]] || fail "$package has files that belong under /usr: $aliased"
done

# pkg-config must find the library on its default path, and the stripped library must
# link.
sh cmd/packaging/deps.sh install library
dpkg-deb -x "$B"/libraftreplica-dev_*.deb "$work/dev"
folders=$(pkg-config --variable=pc_path pkg-config)
link_example() { # example, library
    cp "cmd/examples/$1/main.c" "$work/$1.c"
    flags=$(PKG_CONFIG_SYSROOT_DIR=$work/dev \
        PKG_CONFIG_LIBDIR=$work/dev${folders//:/:$work/dev} \
        pkg-config --cflags --libs "$2") || fail "pkg-config does not find $2"
    # shellcheck disable=SC2086 # the variable must be split into words
    cc -o "$work/$1" "$work/$1.c" $flags || fail "a program cannot be linked with $2"
}
link_example locks raftreplica
link_example tls raftreplica-tls

# shellcheck disable=SC2016 # expanded by the inner shell
boot='
    set -e
    mount -t tmpfs tmpfs "$1"
    mkdir "$1/upper" "$1/work" "$1/root"
    mount -t overlay overlay "$1/root" \
        -o "lowerdir=$2,upperdir=$1/upper,workdir=$1/work"
    cp "$3"/*.deb "$3/locks" "$1/root"
    cd "$1/root"
    mount -t proc proc proc
    mount --bind proc/sys proc/sys
    mount -o remount,bind,ro proc/sys
    mount -t sysfs -o ro sysfs sys
    mount -t cgroup2 cgroup2 sys/fs/cgroup
    mount -t tmpfs tmpfs run
    mount -t tmpfs -o mode=755 tmpfs dev
    for device in null zero full random urandom tty ptmx; do
        touch "dev/$device"
        mount --bind "/dev/$device" "dev/$device"
    done
    pivot_root . mnt
    umount -l /mnt
    mount --make-rshared /
    exec env -i container=test /lib/systemd/systemd'
mkdir "$group" "$work/mount"
# shellcheck disable=SC2016
sh -c 'echo $$ >"$0/cgroup.procs" && exec "$@"' "$group" \
    unshare --mount --pid --fork --kill-child --net --ipc --uts --cgroup \
    sh -c "$boot" boot "$work/mount" "$base" "$work" >"$work/boot" 2>&1 &
init=$! unshared=$!
booted() {
    init=$(cat "/proc/$unshared/task/$unshared/children")
    init=${init% } && inside systemctl is-active multi-user.target
}
eventually booted

output=$(echo lock door ann 60 | inside /locks /var/tmp/locks 127.0.0.1:7001 127.0.0.1:7001 2>&1) || true
[[ $output == *'ann has door'* ]] ||
    fail "unexpected output from a program built on the library: $output"

# ---- Install, kill, upgrade, downgrade, remove and purge ---------------------

# Make /var/lib/raftd a symbolic link to another directory, as an operator might.
# Further down, node3's data directory is also made a mount point.
inside mkdir /disk
inside ln -s /disk /var/lib/raftd
apt install --no-install-recommends "/$made.deb"
inside tee /etc/raftd/node1.conf <cmd/packaging/debian/node.conf >/dev/null
inside systemd-analyze verify --man=no raftd@node1.service
inside systemctl -q enable --now raftd@node1
http_request 1 /key -d '{"before":"kept"}'
inside mkdir /var/lib/raftd/node3
inside mount -t tmpfs tmpfs /var/lib/raftd/node3
for n in 2 3; do
    inside sed "s/808./808$n/; s/908./908$n/; \$a RAFTD_JOIN=127.0.0.1:8081" \
        /etc/raftd/node1.conf >"$work/conf"
    inside tee "/etc/raftd/node$n.conf" <"$work/conf" >/dev/null
    inside systemctl -q enable --now "raftd@node$n"
done
eventually is_healthy
inside systemctl kill -s KILL raftd@node1
http_request 2 /key -d '{"killed":"kept"}'
eventually is_healthy

upgrade() { # an upgrade must leave node1.conf unchanged
    local before
    before=$(inside cat /etc/raftd/node1.conf)
    apt install "/$later.deb"
    [[ $(inside cat /etc/raftd/node1.conf) == "$before" ]] ||
        fail "the upgrade changed node1.conf"
    for n in 1 2 3; do
        [[ $(http_request $n /metrics) == *"+$later\""* ]] ||
            fail "server $n still runs the old version"
    done
    eventually is_healthy
}
upgrade
back=$(sed -n 's/^    apt-get \(.*\) \/tmp\/raftd_OLD.*/\1/p' docs/upgrading.md)
# shellcheck disable=SC2086 # the variable must be split into words
apt $back "/$made.deb"
inside sed -i '1i # edited' /etc/raftd/node1.conf
upgrade
for name in before killed; do
    [[ $(http_request 3 "/key/$name") == "{\"$name\":\"kept\"}" ]] || fail "$name is lost"
done

left() { inside find /etc /lib /usr /var/lib /run -xdev -name '*raft*' \
    ! -path '/var/lib/systemd/*' -prune; }
apt remove raftd
[[ $(left | grep -c '^/etc/raftd$\|^/var/lib/raftd$') == 2 ]] ||
    fail "remove deleted data or configuration: $(left)"
apt install "/$made.deb"
eventually is_healthy
apt purge raftd
grep -q 'deleting all data in /var/lib/raftd/node1' "$work/apt" ||
    fail "purge does not announce that it deletes data"
[[ ! $(left; inside find /disk -type f) ]] || fail "purge left $(left)"
! inside getent passwd raftd || fail "purge left the user"
echo "package: installed, killed, upgraded, removed, purged: nothing was lost"
