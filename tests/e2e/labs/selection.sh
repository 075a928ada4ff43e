#!/usr/bin/env bash
# selection.sh - checks that an unsolved lab has exactly the stubs, rows and scenarios that
# selection.txt lists.
#   selection.sh FOLDER
set -eu
export LC_ALL=C

lab=$1
list=tests/e2e/labs/selection.txt
number=$(sed -n 's/^lab //p' "$lab/lab.txt")

expected() {
    awk -v lab="$number" '
        /^[a-z]/ { kind = $1; applies = index($0, lab) }
        /^ / && applies { for (i = 1; i <= NF; i++) print kind, $i }' "$list"
}

# Prints "stubs NAME" for each stub, and "solution NAME" for each function of any lab that
# still has its body.
functions() {
    awk '
        NR == FNR {
            if (/^[a-z]/) kind = $1
            if (/^ / && kind == "stubs") for (i = 1; i <= NF; i++) is_assigned[$i] = 1
            next
        }
        /^[a-z].*\(/ { name = $0; sub(/\(.*/, "", name); sub(/.*[ *]/, "", name) }
        /Yours to write/ { print "stubs", name; name = "" }
        /^}$/ && name in is_assigned { print "solution", name }
    ' "$list" "$lab"/raft/*.c "$lab/kv/session.c"
}

actual() {
    functions
    awk '$1 == "test" { print "rows", ($2 == "-" ? $4 : $2) }' "$lab/lab.txt"
    sed -n 's|^story tests/scenarios/\(.*\)\.raft$|scenarios \1|p' "$lab/lab.txt"
}

diff <(expected | sort) <(actual | sort -u) || {
    echo "  FAIL  lab $number (>) differs from $list (<)"
    exit 1
}
