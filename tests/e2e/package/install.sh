#!/bin/sh
# install.sh - tests installation. `make uninstall` must remove exactly what `make
# install` added, the man pages must cover all of --help, the manual must have no dead
# links, programs must build against the library, and `make deps` must call each system's
# package manager.
set -eu

root=$(mktemp -d)
trap 'rm -rf "$root"' EXIT
make -s install DESTDIR="$root" prefix=/usr
for program in raftd raftctl raftsim raftbench hraftd raft-kv-demo; do
    [ -x "$root/usr/bin/$program" ] || {
        echo "install: $program was not installed"
        exit 1
    }
done
for program in raftd hraftd raft-kv-demo; do
    output=$("$root/usr/bin/$program" --version)
    [ "${output%% *}" = "$program" ] || {
        echo "install: $program calls itself ${output%% *}"
        exit 1
    }
done

# Prints the distinct words of a file, in lower case.
words() { tr '[:upper:]' '[:lower:]' <"$1" | tr -s ':[:space:]' '\n' | grep . | sort -u; }

for program in raftd raftctl raftsim raftbench; do
    man -l --warnings=w "$root/usr/share/man/man1/$program.1" \
        >"$root/page" 2>"$root/warnings"
    "$root/usr/bin/$program" --help | sed 's/^usage://; s|PREFIX/|/usr/|g' >"$root/help"
    echo /usr/share/doc/raftd/ >>"$root/help" # the page must also name the manual
    words "$root/page" >"$root/page.words"
    words "$root/help" | comm -23 - "$root/page.words" >>"$root/warnings"
    [ ! -s "$root/warnings" ] || {
        echo "install: the man page of $program has warnings, or lacks these words of --help:"
        cat "$root/warnings"
        exit 1
    }
done
tree=$PWD
(
    cd "$root/usr/share/doc/raftd"
    files=$(find . -type f | sed 's|^\./||')
    # shellcheck disable=SC2046 # the file names contain no spaces
    echo "$files" | LC_ALL=C awk -f "$tree/tests/check/links.awk" - $(echo "$files" | grep '\.md$')
    for link in ../raft/replica/replica.h deploy/kubernetes.yaml; do
        grep -qF "]($link)" docs/*.md || {
            echo "install: the installed manual has lost its link to $link"
            exit 1
        }
    done
)
for file in verbs.h expect.h docs/scenarios.md; do
    [ -s "$root/usr/share/raftsim/$file" ] || {
        echo "install: the simulator's $file was not installed"
        exit 1
    }
done
bash tests/e2e/package/completion.sh "$root/usr"
bash tests/e2e/package/library.sh "$root"
bash tests/e2e/package/foreign.sh "$root/usr/lib"
make -s uninstall DESTDIR="$root" prefix=/usr
left=$(find "$root/usr" ! -type d -o -name '*raft*')
[ -z "$left" ] || {
    echo "install: uninstall left $left"
    exit 1
}

# PREFIX is another spelling of prefix. If both are given, prefix wins.
installs_into() { # directory, make variables...
    directory=$1
    shift
    make -s install DESTDIR="$root/staged" "$@"
    [ -x "$root/staged$directory/bin/raftd" ] || {
        echo "install: make install $* did not install into $directory"
        exit 1
    }
    make -s uninstall DESTDIR="$root/staged" "$@"
    [ -z "$(find "$root/staged" ! -type d)" ] || {
        echo "install: make uninstall $* left files behind"
        exit 1
    }
}
installs_into /opt/upper PREFIX=/opt/upper
installs_into /opt/lower PREFIX=/opt/upper prefix=/opt/lower

# Unlike bash, zsh and sh pass the ~ of PREFIX=~/.local on to make.
HOME=$root/home make -s -o release install-library 'PREFIX=~/.local'
grep -qx "libdir=$root/home/.local/lib" "$root/home/.local/lib/pkgconfig/raftreplica.pc" || {
    echo "install: the pkg-config file does not expand ~"
    exit 1
}

# Runs deps.sh as if by root on a system with the given package manager, and checks how
# it calls that package manager. A fake package manager records its arguments. A fake
# compiler finds no headers until the package manager has run.
export CC=cc
deps() { # package manager, its expected arguments, arguments of `deps.sh install`
    machine=$root/$1
    mkdir "$machine"
    ln -s "$(command -v sh)" "$(command -v bash)" "$(command -v cat)" "$(command -v env)" "$machine"
    echo 'echo 0' >"$machine/id"
    echo "cat >/dev/null; test -e '$machine/arguments'" >"$machine/cc"
    echo "echo \"\$*\" >'$machine/arguments'" >"$machine/$1"
    chmod +x "$machine/id" "$machine/cc" "$machine/$1"
    # shellcheck disable=SC2086 # the arguments must be split into words
    PATH=$machine sh cmd/packaging/deps.sh install ${3:-compiler server} \
        >"$machine/output" 2>&1 || cat "$machine/output"
    arguments=$(cat "$machine/arguments")
    [ "$arguments" = "$2" ] || {
        echo "deps: $1 was run with: $arguments; expected: $2"
        exit 1
    }
}
options='-q -y --no-install-recommends -o Dpkg::Use-Pty=0 -o Dpkg::Options::=--force-confold'
options="$options -o DPkg::Tools::Options::/usr/sbin/dpkg-preconfigure::InfoFD=3"
options="$options -o DPkg::Lock::Timeout=60"
deps apt-get "install $options libc6-dev libcivetweb-dev libcjson-dev libssl-dev"
deps dnf 'install -q -y glibc-devel civetweb-devel cjson-devel openssl-devel'
deps apk 'add -q -U musl-dev civetweb-dev cjson-dev openssl-dev'
deps pacman '-S -q --needed --noconfirm glibc civetweb cjson openssl'
deps brew 'install -q civetweb cjson openssl@3' server
rm "$root/brew/arguments"
output=$(PATH=$root/brew sh cmd/packaging/deps.sh install compiler 2>&1) || true
case $output in
*'run: xcode-select --install') ;;
*)
    echo "deps: unexpected advice for a Mac without headers: $output"
    exit 1
    ;;
esac
