#!/usr/bin/env bash
# draw_run.sh - tests what `make grade` and `make story` show a student whose lab fails a
# scenario or a random run. Lab 5 also gets crashes, memory errors, stalls and debugging
# output.
#   draw_run.sh LAB
# Environment: B, MAKE.
# shellcheck source-path=SCRIPTDIR source=../lib/e2e.bash
. "$(dirname "$0")/../lib/e2e.bash"

sh cmd/packaging/deps.sh install grader
number=$1 lab=$work/lab
export CFLAGS=-Werror SUPPLIED_FLAGS='-O2 -g0' # as in labs.sh's build of the lab, which is reused
[[ ! -d ${B:=build}/grade/lab ]] || cp -Rp "$B/grade/lab" "$lab"
sh cmd/raftlab/lab.sh "$number" "$lab" >/dev/null
cp "$lab/lab.txt" "$work/lab.txt"
rm -f "$lab/cmd/raftlab/given/checksums" # lab.txt is edited below
files=$(sed -n 's/^file //p' "$lab/lab.txt")
functions=$(sed -n 's/() $//; s/() /|/g; s/^ours //p' "$lab/lab.txt")
page=$lab/build/story.html grade=$work/grade story=$work/story

make_in_lab() { "${MAKE:-make}" --no-print-directory -s -C "$lab" B=build "$@"; }
has() { grep -qE -e "$2" "$1" || fail "$1 lacks '$2': $(tail -n 20 "$grade")"; }
lacks() { ! grep -E -e "$2" "$1" || fail "$1 has '$2'"; }

# The grader names the line of a crash only where AddressSanitizer works.
locates_crash() { # pattern
    # shellcheck disable=SC2086 # CC may have several words
    if ${CC:-cc} -fsanitize=address -x c -o "$work/probe" - <<<'int main(void) { return 0; }' &&
        ASAN_OPTIONS=detect_leaks=0 "$work/probe"; then
        has "$grade" "$1"
    else
        lacks "$grade" 'Your code stops|memory error'
    fi
}

# Puts the solution with one mistake in the lab. Of the tests and scenarios in lab.txt, it
# keeps the first test and those that match the pattern. Without scenarios, a random run fails.
plant() { # sed-script pattern
    local file
    for file in $files; do
        { printf '#include <%s.h>\n' stdio stdlib && sed "$1" "$file"; } |
            sed -E "s/^static (.*[ *]($functions)\()/\1/" >"$work/edited"
        cmp -s "$work/edited" "$lab/$file" || cp "$work/edited" "$lab/$file"
    done
    awk -v kept="$2" '!/^(test|story) / || !count++ || $0 ~ kept' "$work/lab.txt" >"$lab/lab.txt"
}

# Grades the lab as if raftsim exited with this status whenever it is given the option.
grade_if_raftsim_exits() { # option status
    make_in_lab grade-ready
    mv "$lab/build/raftsim" "$lab/build/raftsim.real"
    cat >"$lab/build/raftsim" <<END
#!/bin/sh
case " \$* " in *" $1 "*) exit $2 ;; esac
exec "\$0.real" "\$@"
END
    chmod +x "$lab/build/raftsim"
    make_in_lab grade JSON=1 &>"$grade" || true
    mv "$lab/build/raftsim.real" "$lab/build/raftsim"
}

# Plants a mistake, and checks what all grades and stories have in common.
grade_with() { # sed-script pattern
    plant "$@"
    make_in_lab grade >"$grade"
    make_in_lab story >"$story"
    [[ $(tail -n 1 "$grade") =~ ^'Next step: '(run make story|fix the m) ]] || fail "no next step: $(<"$grade")"
    has "$page" '<text class="title".*>Your Raft'
    has "$story" '^ *[0-9]+  [a-z]|fails as it starts'
    lacks "$story" 'Predict:|^==== |^Main failure'
    (($(grep -c '^The failure: ' "$story") == 1)) || fail "the story does not name its failure once"
    (($(wc -l <"$story") <= 80 || $(grep -E '^ *[0-9]+  [a-z]' "$story" | grep -vc ' expect ') <= 3)) ||
        fail "the story is too long: $(<"$story")"
    ! grep -q '^To print all of it: .* --go-on tests/' "$story" || lacks "$story" '^ *[0-9]+  expect '
    (($(grep -c '^ *Seen: ' "$grade") <= 1)) || fail "several tests are shown: $(<"$grade")"
    lacks "$page" 'Predict:'
}

case $number in
1) mistake='s/r->voted_for = rv->candidate_id;//' ;;
2) mistake='s/count = r->commit_index -/count = raft_log_last_index(\&r->log) -/' ;;
3) mistake='s/return raft_max(r->hard_state_seq,/return 0 * raft_max(r->hard_state_seq,/' ;;
4) mistake='s/^    raft_advance_to_snapshot(r);//' ;;
5) mistake='s/find_latest(r, from, raft_log_last_index(&r->log),/find_latest(r, from, from,/' ;;
6) mistake='s/number <= last->sequence_number/number < last->sequence_number/' ;;
7) mistake='s/^    r->voted_for = RAFT_NO_SERVER;/    r->commit_index = 0;/' ;;
esac
grade_with "$mistake" none
has "$story" 'random seed [0-9]+: '
if ((number == 4)); then
    # Debugging output changes nothing, even beyond the limit on the size of a file.
    cp "$grade" "$work/quiet"
    grade_with "$mistake"'
        /^void raft_reset_log/s/^/static void __attribute__((constructor)) flood(void) { \
        fputs("invariant broken: x\\n[safety] seed 1: x\\n", stderr); static char text[1 << 20]; \
        for (int i = 0; i < 21; i++) { fwrite(text, 1, sizeof text, stderr); } }\
/' none
    diff <(sed '/ points$/q' "$work/quiet") <(sed '/ points$/q' "$grade") ||
        fail "debugging output changes the points"
    has "$grade" 'random seed [0-9]+: '

    # An endless loop in a scenario does not hide a violation in a random run.
    plant 's/raft_log_has(&r->log, index, term);/(term > 0 \&\& index <= raft_log_last_index(\&r->log)) || !index;/' \
        fig13-install
    grade_if_raftsim_exits --check 152 # killed by SIGXCPU
    has "$grade" '"rule":"safety",[^}]*"fail":."figure_3_holds'

    # A search without a verdict gives no grade, even if a scenario has crashed too.
    grade_if_raftsim_exits --classify 71
    has "$grade" '^error: the randomized simulations gave no result'
    lacks "$grade" '"points"'

    # But code that passes no test gets 0, even if it crashes before the search begins.
    plant '/^void raft_reset_log/s/^/static void __attribute__((constructor)) f(void) { abort(); } /' none
    make_in_lab grade JSON=1 >"$grade"
    has "$grade" '^."lab":4,"points":0,'

    # A student's text stays text.
    grade_with '/^void raft_reset_log/,/^{/s/^{/{ raft_assert(*"\\t\\\\" == 0);/' snapshot
    has "$story" '^ +S1 (leader|follower) '
    make_in_lab grade JSON=1 | jq -r .breaks | grep -qF '*"\t\\" == 0' ||
        fail "the JSON does not quote the assertion"
fi
# No scenario violates safety with lab 6's mistake, so the grader would prefer the seed.
((number != 6)) || mistake='s/rule_if(out, CL_4, /rule_if(out, CL_4, true || /'
grade_with "$mistake" .
has "$grade" '^Main failure: the test '
has "$grade" '^In a cluster: tests/scenarios/'
has "$story" '^The failure: tests/scenarios/'
has "$page" '>[0-9]+ FAILS<|fails as it starts'
has "$page" '<text class="title".*>The reference implementation'
debugged=$(sed -n 's/^To debug the main failure: make step TEST=//p' "$grade")
main_test=$(sed -n 's/^Main failure: the test "\([^"]*\)".*/\1/p' "$grade" | tr ' ' _)
[[ $debugged == *"$main_test" ]] || fail "the command debugs '$debugged', not $main_test"

# The reports show the values that decide a test.
if ((number == 2)); then
    grade_with 's/r->applying_index > r->last_applied/true/' 'ALL_1|CM_1|three-indexes'
    has "$grade" 'Seen: no entries are given to the state machine'
elif ((number == 3)); then
    grade_with 's/r->hard_state_seq <= seq/r->hard_state_seq < seq/' 'PS_[23]|single-server'
    has "$grade" 'up to number 1 \(hard_state_seq is 1\)'
    has "$grade" 'Tests not counted, because their setup fails: 1'
    has "$grade" 'has votes from a majority, but is not the leader'
    grade_with '/r->saved_vote = start->voted_for/d' 'restart_restores|noop-without'
    has "$grade" 'It starts from a disk with currentTerm 5, votedFor S3'
    has "$grade" 'Seen: votedFor is null, not S3'
    has "$story" '^ +S1 follower +term=1 vote=none '
    lacks "$story" '^The first difference'
elif ((number == 6)); then
    has "$grade" '^0/1 +CL_4 '
    grade_with 's/LS_1, raft_has_lease(r)/LS_1, true/' 'lease_expires|lease-transfer'
    has "$grade" '1 tick passes \(8 times\)'
    has "$grade" 'raft_has_lease\(\) is false'
    # This crashes while the map is locked.
    grade_with 's/last != NULL && command->number/command->number/' c25
    has "$story" '^The failure: .*c25.*crashed'
elif ((number == 7)); then
    # A rule that fails its tests needs no annotation, and the report says so.
    grade_with '/^void raft_send_heartbeats/,/^}/{/LDR_1/d;s/slot = 0/slot = 1/;}' 'LDR_1|c11'
    has "$grade" '^0/1 +LDR_1 '
    has "$grade" 'Each rule that passes its tests is annotated'
    grade_with '/^void raft_adopt_term/,/^}/s/r->leader_id = RAFT_NO_SERVER;//' forget_its_leader
    has "$grade" '^Main failure: the test "higher term makes a follower forget its leader"'
    grade_with 's/return index >= log->base_index/return index > log->base_index/' empty_log
    has "$grade" 'raft_log_has\(\) is true for index 0'
    lacks "$grade" 'committed entry was replaced'
    grade_with 's/term_at(log, raft_log_last_index(log))/term_at(log, log->base_index + (log->count > 0))/' \
        _sn2_
    has "$grade" 'Seen: raft_log_last_term\(\) is '
    # The story and the assertions see the real log, whatever raft_log_last_index() says.
    grade_with 's/return log->base_index + log->count;/return log->count;/' fig12-snapshot
    lacks "$grade" 'commit_index is past the end'
    "$lab/build/lab/draw-run" tests/scenarios/fig13-install.raft "$work"
    has "$work/run.txt" '^ +S1 leader .* log=\(3\)1 durable=3'
fi
((number == 5)) || exit 0

# The first difference lists only what differs. The student's transcript is the reference's,
# edited by the sed script.
compare() { # sed-script stops
    sed "$1" "$work/right" >"$work/ours"
    awk -v stops="$2" -f cmd/raftlab/rules.awk -f cmd/raftlab/score/differ.awk raft/rules.h \
        "$work/ours" "$work/right" >"$work/difference"
}
printf '%s\n' 'servers 3' 'timeout S1' run >"$work/election.raft"
"$B/raftsim" --format text "$work/election.raft" >"$work/right"
compare '' 1
lacks "$work/difference" .
compare '/^  2  run/,/never/d' ''
lacks "$work/difference" .
compare '/in words/d; /rules/d' ''
lacks "$work/difference" .
compare 's/in flight S1>S2,S3/in flight S1>S2/' ''
has "$work/difference" '^  reference +in flight S1>S3 request-vote'
lacks "$work/difference" 'S1>S2'
compare 's/next S2:1/next S2:9/' ''
has "$work/difference" '^  yours +S1 match .* next S2:9'
lacks "$work/difference" term=
compare '/ match S1/d' ''
has "$work/difference" '^  yours +.lacks what is shown below'
compare '/arrives .*request-vote/q' 1
lacks "$work/difference" .
compare 's/in flight S1>S2,S3/in flight S1>S2/' 1
has "$work/difference" 'of event 1,'

# The main failure is the test with the fewest servers, and then inputs. The others are named.
result() { # name line...
    printf '%s\n' "${@:2}" 'Seen: a mistake.' >"$work/report"
    printf 'MB_1\t%s\tfails\t-\t%s\n' "$1" \
        "$(awk -f cmd/raftlab/score/failure.awk /dev/null "$work/report")"
}
{
    result unknown
    result wide 'Given S1 of {S1, S2, S3}.'
    result long 'Given S1 of {S1}.' '  1 tick passes (3 times).'
    result simplest 'Given S1 of {S1}.' '  An input.' '  Another.'
} | awk -f cmd/raftlab/rules.awk -f cmd/raftlab/score/grade.awk raft/rules.h - >"$work/table"
has "$work/table" '^Main failure: the test "simplest" fails'
(($(grep -c '^ *fails: ' "$work/table") == 4)) || fail "not every failed test is named"

# An assertion fails while a server restarts. Its unfinished state violates nothing.
lacks "$grade" 'decreased to'
has "$grade" '^In a cluster: tests/scenarios/.*raft/log.c'
lacks "$story" 'of event ,'
locates_crash 'raft/membership.c:[0-9]+, in raft_config_after_append\(\)'

# A crash, after more debugging output than fits on a page.
start='/^void raft_config_after_append/,/^{/'
grade_with "${start}"'s|^{|{ for (int i = 0; i < 300; i++) { printf("<svg ></script>\\033[2J"); } \
    if (from > 2) *(volatile int *)(size_t)(8 * from) = 1;|' none
line=$(grep -n volatile "$lab/raft/membership.c" | cut -d : -f 1)
has "$grade" 'random seed [0-9]+: '
locates_crash "^Your code stops .*raft/membership.c:$line, in raft_config_after_append"
has "$page" '&lt;svg >&lt;/script>'
lacks "$page" '</script>'
lacks "$story" $'\033'
(($(grep script "$story" | wc -c) <= 4001)) || fail "the student's output is not bounded"

# The printed lines end at the crash, although the simulator calls the function again.
grade_with '/^uint64_t raft_quorum_value/,/^{/s/^{/{ static int calls; \
    puts(++calls <= 3 ? "BEFORE" : "AFTER"); if (calls == 3) { abort(); }/' fig8
has "$story" '^BEFORE'
lacks "$story" '^AFTER'

# A use after free is the main failure, although it shows up as a stall.
grade_with '/^uint64_t raft_quorum_value/,/^{/s/^{/{ char *volatile p = malloc(1); free(p); \
    volatile char stale = *p; (void)stale; return 0;/' fig8
line=$(grep -n 'free(p)' "$lab/raft/quorum.c" | cut -d : -f 1)
locates_crash '^Main failure: a memory error: memory is used after it was freed'
locates_crash "It happens at raft/quorum.c:$((line + 1)), in raft_quorum_value"
locates_crash "freed at raft/quorum.c:$line, in raft_quorum_value"
locates_crash '^Next step: fix the memory error'
points=$(sed -n 's/^\([0-9]*\) of [0-9]* points$/\1/p' "$grade")

# The lab works if the build with AddressSanitizer fails. A missing page is drawn again.
rm -rf "$lab/cmd/raftlab/score/print_stack.h" "$lab/build/lab/asan" "$lab"/build/story.*
make_in_lab story >"$story"
has "$story" 'tests/scenarios/fig8.*, line [0-9]+: '
lacks "$story" 'the memory error happens here'

# Batch grading draws nothing, and gives the same points without the sanitizer.
make_in_lab grade JSON=1 >"$grade"
[[ ! -e $page ]] || fail "batch grading draws a page"
has "$grade" "^.\"lab\":5,\"points\":$points,"

# The simulator survives being interrupted within puts().
sed "${start}"'s|^{|{ int puts(const char *); for (;;) { puts(""); }|' raft/membership.c |
    sed -E "s/^static (.*[ *]($functions)\()/\1/" >"$lab/raft/membership.c"
make_in_lab raftsim
for _ in 1 2 3; do
    : >"$grade"
    (ulimit -S -t 1 && exec "$lab/build/raftsim" tests/scenarios/fig8.raft) >/dev/null 2>"$grade" &
    wait_until 120 grep -q 'it never ends' "$grade" || fail "raftsim hangs after an endless loop"
done

# A stalled random run is shortened.
grade_with '/^uint64_t raft_quorum_value/,/^{/s/^{/{ return 0;/' none
has "$grade" 'random seed [0-9]+: Liveness: the leader does not commit its last entry'
make_in_lab grade | cmp - "$grade" || fail "grading again gives other feedback"
has "$page" 'waits to commit entry'
has "$page" '>[0-9]{1,2} FAILS<'
has "$story" '^ +match S[0-9]:.* next S[0-9]:'

# A scenario that stalls shows who waits for whom.
grade_with 's/if (!rule_if(out, MB_6,/if (!client_is_waiting(r) || !rule_if(out, MB_6,/' \
    'predecessors|joint-inherited-quiet'
has "$grade" '^In a cluster: tests/scenarios/joint-inherited-quiet'
has "$story" 'The membership change waits for the leader, S2.*C_old,new.*has committed'
has "$page" '^  1  elect S1'
has "$story" '^To print all of it: build/raftsim --format text tests/scenarios/joint-inherited-quiet'

echo "draw_run: make story shows the student's run"
