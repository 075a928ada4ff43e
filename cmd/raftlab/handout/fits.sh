#!/bin/sh
# fits.sh - checks that a lab can be built on this machine.
#
# A lab comes with precompiled object files. This script fails with an explanation if
# they were built for another platform, or if the student has edited the lab's headers,
# or a copy of a source file, or has saved a file as UTF-16.
#
# Run `fits.sh` in the lab's folder, before compiling anything.
#
# `fits.sh kind` only prints the platform that $CC compiles for, such as x86_64-linux.
set -eu

: "${B:=build}" "${CC:=cc}"
kind=$($CC -dumpmachine | sed -E 's/^arm64/aarch64/; s/-.*(linux|darwin|bsd).*/-\1/')
[ $# = 0 ] || { echo "$kind" && exit; }

given=cmd/raftlab/given
if [ ! -d "$given/$kind" ]; then
    echo "error: this lab was made for $(cd $given && echo *-*), and your machine is" \
        "$kind: get the full source tree, and run make lab there." >&2
    exit 1
fi
# Comparing the headers one by one is slow, so first see whether any has changed.
suspects=$(tar -tf $given/headers.tar) || true # a lab builds without this archive too
if [ "$(tar -xOf $given/headers.tar)" = "$(echo "$suspects" | xargs cat 2>&1)" ]; then
    suspects=''
fi
for header in $suspects; do
    tar -xOf $given/headers.tar "$header" | diff -b - "$header" >/dev/null 2>&1 || {
        echo "error: $header was changed, but grading and the precompiled functions" \
            "need the original. To restore it:" \
            "tar -xmf $given/headers.tar $header" >&2
        exit 1
    }
done
# Some archivers and editors replace a link with a copy, which would never be compiled.
# Git without symbolic links writes the target's path instead, which is harmless.
# shellcheck disable=SC2013 # the file names contain no spaces
for file in $(sed -n 's/^file //p' lab.txt); do
    link=yours/${file##*/}
    [ ! -e "$link" ] || cmp -s "$link" "$file" || [ "$(cat "$link")" = "../$file" ] || {
        echo "error: $link is no longer a link to $file, and the two differ." \
            "Make sure that your work is in $file, then run:" \
            "mv $link $link.saved && ln -s ../$file $link" >&2
        exit 1
    }
done
# UTF-16 begins with a byte order mark, or with an ASCII character and its zero byte.
# shellcheck disable=SC2013 # as above
for file in $(sed -n 's/^file //p' lab.txt) raft/paper/extended.c; do
    case $(od -An -N 2 -tx1 "$file" 2>/dev/null | tr -d ' ') in
    fffe | feff | 00?? | ??00)
        echo "error: $file is in UTF-16, which the compiler cannot read: save it as UTF-8." >&2
        exit 1
        ;;
    esac
done
[ -f "$given/$kind/right" ] || exit 0 # lab 0 has no simulator
mkdir -p "$B"
cmp -s "$given/$kind/right" "$B/right" || cp "$given/$kind/right" "$B/right"
chmod +x "$B/right" # a commit on Windows loses this permission
