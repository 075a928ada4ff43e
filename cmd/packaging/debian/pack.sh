#!/bin/sh
# pack.sh VERSION DIRECTORY - builds three Debian packages (raftd, raftsim and
# libraftreplica-dev) from the files that `make install` put into DIRECTORY/raftd.
set -eu
umask 022
version=$1
here=$(cd "$(dirname "$0")" && pwd)
cd "$2"

# Move the simulator's and the library's files into their own packages.
mkdir -p raftsim/usr/bin raftsim/usr/share/man/man1 \
    raftsim/usr/share/bash-completion/completions raftsim/usr/share/doc/raftsim
for file in bin/raftsim share/raftsim share/man/man1/raftsim.1 \
    share/bash-completion/completions/raftsim; do
    mv "raftd/usr/$file" "raftsim/usr/$file"
done
cp raftd/usr/share/doc/raftd/LICENSE raftsim/usr/share/doc/raftsim/copyright
dev=libraftreplica-dev
mkdir -p $dev/DEBIAN $dev/usr/share/doc/$dev
mv raftd/usr/include raftd/usr/lib $dev/usr
cp raftd/usr/share/doc/raftd/LICENSE $dev/usr/share/doc/$dev/copyright
mv raftd/usr/share/doc/raftd/LICENSE raftd/usr/share/doc/raftd/copyright
sed -i 's/](LICENSE)/](copyright)/' raftd/usr/share/doc/raftd/README.md
mkdir -p raftd/DEBIAN raftsim/DEBIAN raftd/usr/lib/systemd/system raftd/etc/raftd \
    raftd/usr/share/doc/raftd/examples
install -m 644 "$here/raftd@.service" raftd/usr/lib/systemd/system
# Install node.conf only as an example, not in /etc. Every user edits this file, so dpkg
# would ask at upgrades which version to keep.
install -m 644 "$here/node.conf" raftd/usr/share/doc/raftd/examples
install -m 755 "$here/postinst" "$here/prerm" "$here/postrm" raftd/DEBIAN

authors='the authors of raftd <authors@raftd.invalid>' # a placeholder address
pack() { # arguments: name, dependencies other than shared libraries, section, description
    find "$1" -path '*/bin/*' -exec strip {} + -o -name '*.a' -exec strip -Dg {} +
    cat >"$1/usr/share/doc/$1/changelog" <<CHANGELOG
$1 ($version) unstable; urgency=medium

  * See CHANGELOG.md in the raftd package for the changes.

 -- $authors  $(date -Rud "@${SOURCE_DATE_EPOCH:-$(date +%s)}")
CHANGELOG
    find "$1/usr/share" -type f \( -path '*/man/*' -o -name changelog \) \
        -exec gzip -9n {} +
    mkdir -p debian && echo "Source: raftd" >debian/control
    libraries=$(find "$1" -path '*/bin/*' -type f -exec dpkg-shlibdeps -O {} +)
    cat >"$1/DEBIAN/control" <<CONTROL
Package: $1
Version: $version
Architecture: $(dpkg --print-architecture)
Maintainer: $authors
Installed-Size: $(du -sk "$1" | cut -f 1)
Depends: ${libraries#*=}$2
Section: $3
Priority: optional
Description: $4
CONTROL
    dpkg-deb --root-owner-group -b "$1" ..
}
pack raftd ', adduser' database 'replicated key-value store (Raft)
 A cluster of servers replicates keys and values, and stays available while a
 majority of the servers is running. Includes raftctl, which inspects a cluster
 and changes its membership, and the benchmark tool raftbench.'
pack raftsim '' education 'simulator of the Raft consensus algorithm
 Runs scenarios event by event, and shows which rules of the Raft paper fire.'
pack $dev 'libc6-dev
Suggests: pkgconf, libcivetweb-dev, libcjson-dev, libssl-dev' libdevel 'Raft around your own state machine (headers, static library)
 Replicates the state of a C program across several servers, and tests it in a
 simulator. The pkg-config name is raftreplica; raftreplica-http adds the HTTP
 admin API for raftctl, and needs civetweb and cJSON; raftreplica-tls encrypts
 the connections between servers, and needs OpenSSL.'
