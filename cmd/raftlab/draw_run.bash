# draw_run.bash - shows a student the failing run that grade.sh has chosen, as the page
# $B/story.html and the text $B/story.txt. grade.sh sources this file, and sets the
# variables that describe the run. Batch grading calls none of these functions.
#
# shellcheck shell=bash disable=SC2154

# After a crash, repeats the run with AddressSanitizer, and prints the calls in the
# student's files that led to it. Prints nothing if the sanitizer does not work here.
locate_crash() {
    local run=(--check ${goes_on:+"$goes_on"} "$story")
    [[ $class =~ crash|timeout ]] || return 0
    MAKEFLAGS='' "${MAKE:-make}" -s B="$B" CC="${CC:-cc}" "$work/raftsim-asan" >/dev/null 2>&1 ||
        return 0
    # After a crash, the saved scenario of a random run can be incomplete or missing.
    [[ -z $failed_seed ]] ||
        run=(--random --seeds "$failed_seed" "${random_options[@]}" --directory "$B")
    ASAN_OPTIONS=detect_leaks=0:handle_segv=2 play "$work/raftsim-asan" "${run[@]}" \
        2>&1 >/dev/null | tail -c 200000 | awk '
        FILENAME == "lab.txt" {
            if ($1 == "file") { name = $2; sub(/.*\//, "", name); path[name] = $2 }
            next
        }
        sub(/.*ERROR: AddressSanitizer: /, "") { kind = " (" $1 ")" }
        /#0 0x/ { stacks++ } # later stacks say where the memory was allocated
        stacks == 1 && /#[0-9]+ 0x/ && shown < 4 {
            name = $NF
            sub(/.*\//, "", name)
            if (split(name, part, ":") < 2 || !(part[1] in path)) next
            sub(/.*#[0-9]+ 0x/, "")
            printf "%s %s:%d, in %s()\n", shown++ ? "  called from" : "Your code stops" kind " at",
                path[part[1]], part[2], $3
        }' lab.txt -
}

# A transcript shows a server's state only when it changes, so the end of a stall has none.
print_last_states() {
    printf '\nThe last state of each server:\n'
    awk '
        /^     S[0-9] .* term=/ { state[server = $1] = $0; next }
        /^      / && server != "" { state[server] = state[server] "\n" $0; next }
        { server = "" }
        END { for (i = 1; i <= 9; i++) if (("S" i) in state) print state["S" i] }' "$work/transcript"
}

# Plays the run on the student's Raft. Leaves its diagram, the end of its transcript and
# the end of the student's own output in $work.
record_run() {
    : >"$work/transcript"
    : >"$work/run.svg"
    {
        [[ -z $story ]] || play_for 5 "$work/draw-run" "$work/transcript" "$work/run.svg" \
            ${goes_on:+"$goes_on"} "$story" 2>&1
    } | tail -c 4000 | tail -n 40 | tr '\000-\010\013-\037\177' '[?*]' >"$work/printed"
    if (($(wc -l <"$work/transcript") > 300)); then
        echo "(This is the end of the run. All of it is in $work/transcript.)"
        tail -n 300 "$work/transcript" | sed '1,/^$/d'
        print_last_states
    else
        cat "$work/transcript"
    fi >"$work/run.txt"
}

# Prints the reference implementation's diagram. A random run was recorded on the
# student's Raft, so the reference may be unable to follow it. It then ends at that line.
draw_reference() {
    local line
    line=$(play "$right" --check "$story" 2>&1 | sed -n "s|^$story:\([0-9]*\):.*|\1|p")
    {
        echo 'title The reference implementation'
        sed "${line:+$line,\$d;}/^title /d" "$story"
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
    if [[ -s $work/transcript ]] && ! grep -q '^  1  ' "$work/transcript"; then
        echo 'A server fails as it starts, before the first event.'
    elif [[ $story == tests/* ]]; then
        echo "The scenario's commentary describes a correct Raft."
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
header { display: flex; flex-wrap: wrap; gap: 8px 32px; }
header pre:first-child { flex: 1 1 30em; color: #a8071a; }
nav { margin: 8px 0; }
nav a { margin-right: 20px; }
svg { display: block; max-width: 100%; height: auto; }
svg > text.fails { display: none; } /* the header has this message in full */
</style>
<header>
END
    print_preformatted "$work/failure"
    sed '/./,$!d' "$work/difference" | sed '/^$/,$d' >"$work/first-difference"
    print_preformatted "$work/first-difference"
    echo '</header><nav>'
    ! grep -q 'class="number fails"' "$work/run.svg" || echo '<a href="#fails">The failing event</a>'
    echo '<a href="#text">Your run as text</a>'
    [[ ! -s $work/printed ]] || echo '<a href="#printed">Your output</a>'
    [[ ! -s $work/reference.svg ]] || echo '<a href="#reference">The reference implementation</a>'
    print_note
    echo '</nav>'
    print_diagram "$work/run.svg" | sed 's/class="number fails"/id="fails" &/'
    echo '<h2 id="text">Your run as text</h2>'
    print_preformatted "$work/run.txt"
    if [[ -s $work/printed ]]; then
        echo '<h2 id="printed">The end of your output</h2>'
        print_preformatted "$work/printed"
    fi
    [[ -s $work/reference.svg ]] || return 0
    printf '<p id="reference"><a href="page.html#%s@0">' \
        "$(od -An -v -tx1 "$work/reference.raft" | tr -d ' \n' | sed 's/../%&/g')"
    echo "Step through the reference implementation's run</a></p>"
    print_diagram "$work/reference.svg"
}

# The failure comes last, because a terminal shows the end of the text.
print_text() {
    print_note
    cat "$work/run.txt"
    [[ ! -s $work/printed ]] || printf '\nThe end of your output:\n%s\n' "$(<"$work/printed")"
    cat "$work/difference" "$work/failure"
    printf '\nOpen %s in a browser to see this run as a diagram.\n' "$B/story.html"
}

draw_run() {
    if [[ -z $breaks ]]; then
        echo 'No simulated run fails, so there is nothing to draw.' |
            cat - "$work/failure" >"$B/story.txt"
        return
    fi
    record_run
    # A run of thousands of events is of no use for comparison.
    if [[ -n $story ]] && (($(wc -l <"$story") <= 300)); then
        draw_reference
    fi >"$work/reference.svg"
    print_page >"$B/story.html"
    print_text >"$B/story.txt"
}
