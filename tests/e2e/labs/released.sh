#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# released.sh - checks that work done for an earlier release still works in this tree:
# programs written against its public headers compile and run, and solutions of its labs
# get the same points. The release's files come from git.
# Run it with `make check-released`, which builds the libraries and sets B, MAKE, CC and
# HTTP_LIBS.
# shellcheck source-path=SCRIPTDIR source=../lib/e2e.bash
. "$(dirname "$0")/../lib/e2e.bash"

export CFLAGS=-Werror # the same flags as labs.sh, so that its build of the lab is reused
RELEASED=b6aa2210
# The points that the release's own grader gives. Never change these to make the test pass.
expected_points='
lab1-correct 14/14
lab1-wrong 8/14
lab2-correct 18/18
lab2-wrong 10/18
lab3-correct 12/12
lab4-correct 19/19
lab5-correct 14/14
lab6-correct 14/14
lab7-correct 9/9'

old=$work/release
mkdir "$old"
# e2e.bash changes HOME, so git does not see the user's safe.directory setting.
git -c safe.directory='*' archive "$RELEASED" raft kv cmd/raftlab cmd/locks tests/trial \
    docs/labs.md | tar -xf - -C "$old" || fail "commit $RELEASED is not in this clone"

# ---- Programs ---------------------------------------------------------------

compile() { # program source library...
    # shellcheck disable=SC2086 # CC may have several words
    $CC -std=c11 -D_POSIX_C_SOURCE=200809L -Wall -Werror -I. -o "$work/$1" "${@:2}" -pthread
}
programs=tests/e2e/labs/released

for name in core node; do
    compile "$name" "$programs/$name.c" "$B/libraft.a"
    same "output of $name.c" "$("$work/$name")" $'applied hello\nleader'
done

compile bank "$old/tests/trial/bank.c" "$B/libraftreplica.a"
(cd "$work" && ./bank --seeds 1..10 >bank.log 2>&1) || fail "bank.c: $(<"$work/bank.log")"

use_nodes 2
compile locks "$old/cmd/locks/main.c" "$B/libraftreplica.a"
same "output of locks" "$(echo 'lock printer ann 60' |
    "$work/locks" "${directory[1]}" "${raft[1]}" "${raft[1]}" 2>"${log[1]}")" 'ann has printer'

# shellcheck disable=SC2086 # a list of linker flags
compile operators "$programs/operators.c" "$B/libraftreplica-http.a" $HTTP_LIBS
"$work/operators" "${directory[2]}" "${raft[2]}" "${http[2]}" 2>"${log[2]}" &
pid[2]=$!
wait_until 10 curl -sf -o /dev/null "http://${http[2]}/leaderz" ||
    fail "operators.c does not report itself as leader at /leaderz"
kill_node 2

# ---- Labs -------------------------------------------------------------------

# One line for each file of each lab: "1 raft/election.c raft_start_election() ...".
lab_functions=$(awk '
    /^## Lab [0-9]+:/ { lab = $3 + 0 }
    /^- [a-z_\/]*\.c: / { sub(/:/, ""); print lab, substr($0, 3) }' "$old/docs/labs.md")

# Makes the folder of a student who has finished a lab of the release. The lab's functions
# have their correct bodies and are not static; those of other labs are only declared.
solve_lab() { # number folder
    local lab file functions given static
    mkdir -p "$2"/{raft,kv,cmd/raftlab/given}
    cp "$old/raft/parts.h" "$2/raft/"
    tar -cf "$2/cmd/raftlab/given/headers.tar" -C "$2" raft/parts.h
    echo "joined $1" >"$2/lab.txt"
    while read -r lab file functions; do
        [[ $lab == "$1" ]] || continue
        echo "file $file" >>"$2/lab.txt"
        given=$(awk -v lab="$lab" -v file="$file" \
            '$1 != lab && $2 == file { $1 = $2 = ""; printf "%s", $0 }' <<<"$lab_functions")
        static=${functions//()/}
        awk -v given="$given" -f "$old/cmd/raftlab/rules.awk" -f "$old/cmd/raftlab/blank.awk" \
            "$old/raft/rules.h" "$old/$file" |
            sed -E "s/^static (.*[ *](${static// /|})\()/\1/" >"$2/$file"
    done <<<"$lab_functions"
}

edit() { # file sed-script
    sed "$2" "$1" >"$work/edited"
    mv "$work/edited" "$1"
}

for number in 1 2 3 4 5 6 7; do
    solve_lab "$number" "$work/class/lab$number-correct"
done
# This student also includes two headers by their former paths.
printf '#include "%s"\n' raft/parts.h parts.h raft/beyond/beyond.h \
    >>"$work/class/lab1-correct/raft/election.c"
# This solution refuses its vote to a candidate whose log equals its own.
solve_lab 1 "$work/class/lab1-wrong"
edit "$work/class/lab1-wrong/raft/election.c" 's/last_log_index >= /last_log_index > /'
# This solution commits entries of earlier terms by counting replicas (Figure 8).
solve_lab 2 "$work/class/lab2-wrong"
edit "$work/class/lab2-wrong/raft/commit.c" 's/n) == r->current_term/n) <= r->current_term/'

for number in 1 2 3 4 5 6 7; do
    "$MAKE" --no-print-directory -s -o "$B/raftsim" \
        grade N="$number" FROM="$work/class/lab$number-*" \
        >"$work/graded" 2>"$work/errors" || fail "make grade N=$number: $(<"$work/errors")"
    sed "s|^$work/class/|  |" "$work/graded"
    same "points in lab $number" "$(sed "s|^$work/class/||" "$work/graded" | awk '{ print $1, $2 }')" \
        "$(grep "^lab$number-" <<<"$expected_points")"
done

# Lab 7 continues from the folders of the release's labs 1 to 6.
FROM="$work/class/lab[1-6]-correct" sh cmd/raftlab/lab.sh 7 "$work/lab7" >"$work/joined"
! grep '<<<<<<<' "$work/joined" || fail "joining the release's labs gives merge conflicts"
objects=$(sed -n 's|^file \(.*\)\.c$|build/\1.o|p' "$work/lab7/lab.txt")
# shellcheck disable=SC2086 # a list of targets
"$MAKE" --no-print-directory -s -C "$work/lab7" B=build OPTIMIZE=-O0 $objects ||
    fail "the joined lab 7 does not compile"
same "functions left to write in lab 7" \
    "$(cat "$work"/lab7/{raft,kv}/*.c | grep -c 'Yours to write')" \
    "$(grep '^7 ' <<<"$lab_functions" | grep -o '()' | grep -c .)"

echo "released: programs and lab solutions written for $RELEASED still work"
