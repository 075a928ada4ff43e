#!/bin/sh
# install_manual.sh DIRECTORY FILE... - installs the files under DIRECTORY, with the same
# relative paths as in the source tree. Links to other files become plain text.
set -eu
umask 022
directory=$1
shift

for file; do
    ${INSTALL:-install} -d "$directory/$(dirname "$file")"
    ${INSTALL:-install} -m 644 "$file" "$directory/$file"
    case $file in
    *.md) printf '%s\n' "$@" | awk -f cmd/packaging/remove_dead_links.awk - "$file" >"$directory/$file" ;;
    esac
done
