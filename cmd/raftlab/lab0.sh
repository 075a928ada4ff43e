#!/bin/sh
# lab0.sh - turns a copy of this project, made by lab.sh, into lab 0. The script empties
# the function bodies in figure2.c. It also adds the lab's tests to lab.txt.
#
# Usage: lab0.sh FOLDER
set -eu

folder=$1
file=raft/figure2/figure2.c

rm -r "$folder/tests/unit/figure2/solutions" "$folder/tests/unit/figure2/bugs.txt"

# Replace each function body with a comment that lists the rules of Figure 2 that the
# student must implement there.
awk '
    /^[a-z].*\(/ { head = $0 }
    $0 == "{" && head !~ / min\(/ { in_body = 1; tags = ""; print; next }
    in_body && $0 == "}" {
        print "    /* Yours to write" (tags == "" ? "." : ":" tags) " */"
        if (head ~ /^(static )?bool /) {
            print "    return false;"
        }
        in_body = 0
    }
    in_body && match($0, /[A-Z]+_[0-9][A-Z]?/) {
        tag = " " substr($0, RSTART, RLENGTH)
        if (index(tags, tag) == 0) {
            tags = tags tag
        }
    }
    !in_body' "$file" >"$folder/$file"

{
    echo "lab 0"
    echo "joined 0"
    echo "file $file"
    echo "ours on_election_timeout() on_heartbeat_timeout() on_client_command() on_message() "
    sed -n 's|^TEST(\(.*\))$|test - figure2/test_figure2_rules \1|p' \
        tests/unit/figure2/test_figure2_rules.c
} >"$folder/lab.txt"
