#!/bin/sh
# touch_moved.sh - updates the time of each file that was moved into a bug hunt's copy since
# the last call. Such a file keeps its old time, so make would not compile it, and bug.sh
# would not save it as an edit.
#
# Usage: touch_moved.sh FOLDER
set -eu
export LC_ALL=C
cd "$1"

checksums() { find ./* -path ./build -prune -o -type f "$@" -exec cksum {} +; }

if [ -f .checksums ]; then
    checksums ! -newer .checksums | awk 'NR == FNR { old[$0] = 1 } !($0 in old)' .checksums - |
        while read -r _ _ file; do touch -c "$file"; done
fi
checksums >.checksums.$$ # two simulators may start at once
mv .checksums.$$ .checksums
