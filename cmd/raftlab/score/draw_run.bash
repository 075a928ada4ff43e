# draw_run.bash - shows a student the failing run that grade.sh has chosen, as the page
# $B/story.html and the text $B/story.txt. grade.sh sources this file, and sets the
# variables that describe the run. Batch grading calls none of these functions.
#
# shellcheck shell=bash disable=SC2154

right=$B/right # raftsim with the reference implementation, copied there by fits.sh

# raftsim saves a random run that stalls in full. Replaces it with a short one, if it can.
shorten_stall() {
    [[ $class == '[liveness]' && -n $failed_seed && -n $story ]] || return 0
    play_for 20 "$work/draw-run" --shorten-stall "$story" "$work" >/dev/null || return 0
    story=$work/stall.raft
    breaks=$(sed -n '1s/^# //p' "$story")
}

# Prints a scenario without its quiz questions, and keeps the numbers of its lines.
without_questions() { # scenario
    awk '
        $1 != "say" { is_question = 0 }
        $1 == "say" && (is_question || /Predict:/) {
            if (!is_question) sub(/ *Predict:.*/, "")
            if (is_question || NF == 1) $0 = ""
            is_question = 1
        }
        { print }' "$1"
}

# Plays the run on the student's Raft. Leaves its diagram, its transcript, who waits for
# whom, and the last lines that it printed in $work.
record_run() {
    local fails_at_end=''
    : >"$work/run.txt"
    : >"$work/run.svg"
    : >"$work/waits.txt"
    : >"$work/waits"
    : >"$work/printed"
    [[ -n $story ]] || return 0
    [[ ! $class =~ liveness|memory ]] || fails_at_end=--fails-at-end
    # The commentary and the headings describe a correct Raft, so they may be false here.
    sed -E 's/^ *(say|mark)( .*)?$//; s/^title +/&Scenario: /' "$story" >"$work/run.raft"
    play_for 5 "$work/draw-run" ${goes_on:+"$goes_on"} ${fails_at_end:+"$fails_at_end"} \
        "$work/run.raft" "$work" 2>&1 |
        tail -c 4000 | printable |
        awk '
            /grade\.sh: line / { next } # the notice of bash that the program has crashed
            !/: runtime error: / || !seen[$0]++' | tail -n 10 >"$work/printed"
    [[ $class == '[liveness]' && -s $work/waits.txt ]] || return 0
    {
        echo 'Who waits for whom at the end of your run:'
        sed 's/^/  /' "$work/waits.txt"
    } >"$work/waits"
}

# Prints a simulator's transcript, without the student's output that comes before it.
transcript_of() { # raftsim
    play "$1" ${goes_on:+"$goes_on"} "$story" | sed -n '/^     servers [0-9]/,$p'
    return "${PIPESTATUS[0]}"
}

# Prints where the run on the student's Raft first differs from the reference's.
compare_runs() {
    local status=0 stops=''
    [[ -n $story && $class != '[memory]' ]] || return 0
    transcript_of "$B/raftsim" >"$work/ours" || status=$?
    transcript_of "$right" >"$work/right" || true
    case $status in
    0 | 65) ;;
    1) [[ ! $class =~ safety|crash|timeout ]] || stops=1 ;;
    *) return 0 ;; # the transcript is incomplete
    esac
    awk -v stops="$stops" -f cmd/raftlab/rules.awk -f cmd/raftlab/score/differ.awk raft/rules.h \
        "$work/ours" "$work/right"
}

# Prints the reference implementation's diagram. A random run was recorded on the
# student's Raft, so the reference may be unable to follow it. It then ends at that line.
draw_reference() {
    local line
    line=$(play "$right" --check "$story" 2>&1 | sed -n "s|^$story:\([0-9]*\):.*|\1|p")
    {
        echo 'title The reference implementation'
        without_questions "$story" | sed "${line:+$line,\$d;}/^title /d"
    } >"$work/reference.raft"
    play "$right" --format svg "$work/reference.raft" || true
}

print_diagram() { # file
    if grep -q '^</svg>' "$1" && (($(wc -c <"$1") < 2000000)); then
        cat "$1"
    else
        echo '<p>This run is too large to draw, or the simulator did not survive it.</p>'
    fi
}

print_preformatted() { # file
    echo '<pre>'
    sed 's/&/\&amp;/g; s/</\&lt;/g' "$1"
    echo '</pre>'
}

print_note() {
    if [[ ! -s $work/run.txt ]]; then
        echo 'This run is too large to show, or the simulator did not survive it.'
    elif ! grep -qE '^ *[0-9]+  [a-z]' "$work/run.txt"; then
        echo 'A server fails as it starts, before the first event.'
    fi
}

print_page() {
    cat <<'END'
<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
<title>A failing run of your Raft</title>
<style>
body { margin: 12px 20px; font-family: sans-serif; }
h2 { font-size: 20px; }
pre { margin: 0; white-space: pre-wrap; overflow-wrap: anywhere; }
main { display: flex; flex-direction: column; max-height: calc(100vh - 24px); }
header { display: flex; flex: none; flex-wrap: wrap; gap: 8px 32px; max-height: 35vh; overflow: auto; }
header div { flex: 1 1 30em; }
header div pre:first-child { color: #a8071a; }
/* A reversed column starts scrolled to its end, where the failure is. */
#run { display: flex; flex-direction: column-reverse; overflow: auto; border: 1px solid #888; }
nav { margin: 8px 0; }
nav a { margin-right: 20px; }
svg { display: block; flex: none; max-width: 100%; height: auto; }
svg > text.fails { display: none; } /* the header has this message in full */
</style>
<main><header><div>
END
    print_preformatted "$work/failure"
    print_preformatted "$work/waits"
    echo '</div>'
    print_preformatted "$work/first-difference"
    echo '</header><nav>'
    ! grep -q 'class="number fails"' "$work/run.svg" || echo '<a href="#fails">The failing event</a>'
    echo '<a href="#text">Your run as text</a>'
    [[ ! -s $work/printed ]] || echo '<a href="#printed">Printed lines</a>'
    [[ ! -s $work/reference.svg ]] || echo '<a href="#reference">The reference implementation</a>'
    print_note
    echo '</nav><div id="run" tabindex="0">'
    print_diagram "$work/run.svg" | sed 's/class="number fails"/id="fails" &/'
    echo '</div></main><h2 id="text">Your run as text</h2>'
    print_preformatted "$work/run.txt"
    if [[ -s $work/printed ]]; then
        echo '<h2 id="printed">The last lines that this run printed</h2>'
        print_preformatted "$work/printed"
    fi
    [[ -s $work/reference.svg ]] || return 0
    printf '<p id="reference"><a href="page.html#%s@0">' \
        "$(od -An -v -tx1 "$work/reference.raft" | tr -d ' \n' | sed 's/../%&/g')"
    echo "Step through the reference implementation's run</a></p>"
    print_diagram "$work/reference.svg"
}

print_summary() {
    local part
    [[ ! -s $work/printed ]] || printf '\nThe last lines that this run printed:\n%s\n' "$(<"$work/printed")"
    for part in first-difference waits failure; do
        [[ ! -s $work/$part ]] || { echo && cat "$work/$part"; }
    done
    printf '\nOpen %s in a browser to see this run as a diagram.\n' "$B/story.html"
    [[ -z $story ]] || echo "To print all of it: $B/raftsim --format text ${goes_on:+$goes_on }$story"
}

# Prints the last whole events that fit into 80 lines along with the summary, but at least
# three. An `expect` line does not count as one. The failure comes last, because a terminal
# shows the end of the text.
print_text() {
    print_note
    print_summary >"$work/summary"
    awk -v room=$((79 - $(wc -l <"$work/summary"))) '
        { line[NR] = $0 }
        END {
            for (i = first = NR; i > 0 && (events < 3 || NR - i < room); i--) {
                if (i == 1 || line[i] ~ /^ *[0-9]+  [a-z]/) {
                    first = i
                    events += line[i] !~ /^ *[0-9]+  expect /
                }
            }
            if (first > 1) print "The beginning of this run is left out."
            for (i = first; i > 0 && i <= NR; i++) print line[i]
        }' "$work/run.txt"
    cat "$work/summary"
}

draw_run() {
    if [[ -z $breaks ]]; then
        echo 'No simulated run fails, so there is nothing to draw. For the unit tests, run make grade.' \
            >"$B/story.txt"
        return
    fi
    record_run
    compare_runs >"$work/first-difference"
    {
        echo "The failure: $(describe_run)"
        sed '1s/^a/Your code has a/' "$work/memory-error"
        cat "$work/stack"
    } | printable >"$work/failure"
    # A run of thousands of events is of no use for comparison.
    if [[ -n $story ]] && (($(wc -l <"$story") <= 300)); then
        draw_reference
    fi >"$work/reference.svg"
    print_page >"$B/story.html"
    print_text >"$B/story.txt"
}
