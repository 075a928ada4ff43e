#!/usr/bin/env bash
# grader.sh - tests the grader apart from scoring: unusual file names, changed headers, time
# limits, detection of identical solutions, and the result files for autograders. Most
# submissions here deliberately fail to compile, which saves time. Environment: B, MAKE.
# shellcheck disable=SC2317 # check() calls the functions
set -eu

: "${B:=build}" "${MAKE:=make}"
sh cmd/packaging/deps.sh install grader
class=$B/grader lab=$B/grader.lab out=$B/grade/lab1 failed=0

check() { # description command...
    "${@:2}" >/dev/null 2>&1 || { echo "  FAIL  $1" && failed=1; }
}
row_has() { grep -a "^\"$1\"," "$out/points.csv" | grep -aqF -e "$2"; }
asks() { # folder question
    jq -es --arg from "$class/$1" --arg question "$2" \
        'map(select(.from == $from))[0].question == $question' "$class.json"
}
hand_in() { # folder/file; writes stdin to it, followed by an #error line
    mkdir -p "$class/${1%/*}"
    { cat && echo '#error stop'; } >"$class/$1"
}

rm -rf "$class" "$lab"
B=$B sh cmd/raftlab/lab.sh 1 "$lab" >/dev/null
check "a lab has .devcontainer/" test -f "$lab/.devcontainer/devcontainer.json"

# ---- A class ----------------------------------------------------------------

mkdir -p "$class"/{browser,empty,header}
cp raft/election.c "$class/browser/election (1).c"
: >"$class/empty/election.c"
sed 's/^    bool started;/& int mine;/' raft/internal.h >"$class/header/internal.h"
cp raft/election.c "$class/header/"
echo 'int mine(struct raft *r); int mine(struct raft *r) { return r->mine; }' \
    >>"$class/header/election.c"
hand_in editor/election.c.txt <"$lab/raft/election.c"
hand_in untouched/election.c <"$lab/raft/election.c"
sed 's/$/\r/' raft/internal.h >"$class/untouched/internal.h"
perl -pe 's/\bslot\b/place/g; s/\bm\b/Message/g; s/^ +/\t/; s|;$|; // {|; s|/\* |/* my |' \
    raft/election.c | hand_in renamed/election.c
sed 's/ >= / > /' raft/election.c | hand_in anna/election.c
sed 's/ >= /  >  /; s/out/effects/g' raft/election.c | hand_in ben/election.c
sed 's/ >= / < /' raft/election.c | hand_in own/election.c
odd=$'=1+"a"\\\001'
mkdir "$class/$odd"

"$MAKE" --no-print-directory -s -o "$B/raftsim" \
    grade N=1 JSON=1 FROM="$class/*" >"$class.json" 2>"$class.said"

check "a browser's name" row_has browser './election (1).c was graded as election.c'
check "an editor's name" row_has editor './election.c.txt was graded as election.c'
check "an empty file" row_has empty './election.c is empty'
check "a changed header is named" row_has header './internal.h differs from'
check "a changed header is not used" row_has header '"header","0"'
check "line ends change no header" row_has untouched '#error stop","",""'
but=', apart from names, comments and whitespace?'
check "the solution" asks renamed "the same as the published solution$but"
check "the first of two" asks anna "the same as ben$but"
check "the second of two" row_has ben "the same as anna$but"
for folder in own untouched editor empty; do
    check "$folder is like no other" asks "$folder" ''
done
check "a name is no formula" grep -aq "^\"'=1+\"\"a" "$out/points.csv"
check "a name is text in JSON" asks "${odd%?} " ''
check "Gradescope, all points" jq -e '.score > 0 and .score == .tests[0].max_score and
    (.tests[0].output | contains("\nPoints"))' "$out/browser.results.json"
check "Gradescope, no points" jq -e '.score == 0 and (.tests[0].output | contains("error"))' \
    "$out/own.results.json"
check "Classroom, all points" jq -e '.status == "pass" and .tests[0].score == .max_score' \
    "$out/browser.classroom.json"
check "Classroom, no points" jq -e '.status == "fail" and .max_score > 0 and
    .tests[0].score == 0' "$out/empty.classroom.json"

# ---- In the student's own lab folder ----------------------------------------

at_home() { "$MAKE" --no-print-directory -s -C "$lab" B=build "$@" 2>&1; }
cp "$class/header/internal.h" "$lab/raft/"
said=$(at_home build/raft/election.o) || true
check "a changed header is refused at home" grep 'raft/internal.h was changed' <<<"$said"
(cd "$lab" && sed -n 's/.*To restore it: //p' <<<"$said" | sh)
check "the command brings it back" cmp raft/internal.h "$lab/raft/internal.h"
check "and then it compiles" at_home build/raft/election.o

# ---- The limit --------------------------------------------------------------

# shellcheck source=tests/check/limit.bash
. tests/check/limit.bash
# shellcheck source=cmd/raftlab/sandbox.bash
. cmd/raftlab/sandbox.bash
is_ended() { ! in_sandbox 1 "$lab" "$@" && in_sandbox 10 "$lab" true; }
check "what only sleeps is ended" is_ended sleep 30
check "short programs add up" is_ended sh -c \
    'for i in 1 2 3 4 5 6 7 8 9; do (ulimit -t 1; while :; do :; done); done; true'
# Imitate a busy machine: the program keeps working, but gets little CPU time.
[[ ! -e /proc/self/stat ]] || check "the clock does not count" in_sandbox 2 "$lab" perl -e \
    'for (1..30) { 1 for 1..200000; select undef, undef, undef, 0.1 }'

rm -rf "$class" "$class.json" "$class.said" "$lab"
((failed)) || echo "grader: all checks passed"
exit "$failed"
