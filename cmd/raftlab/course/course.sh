#!/bin/sh
# course.sh - prints an HTML page for the instructor.
#
# The output has a section for each week of the eight-week course in docs/teaching.md. A
# section holds the lecture's scenarios, exam questions, and the solutions of the exercises.
#
# Save the generated page next to page.html, the browser simulator, so that its links
# work. $B is the build directory.
set -eu
export LC_ALL=C

: "${B:=build}"
# shellcheck source=tests/check/mutants_lib.sh
. tests/check/mutants_lib.sh

lists=$(awk -f cmd/raftlab/handout/functions.awk docs/labs.md)

escape() { sed 's/&/\&amp;/g; s/</\&lt;/g; s/>/\&gt;/g'; }

# Prints a lab's solution as HTML text: each of its functions with the comment above it.
solution() { # lab
    echo "$lists" | sed -n "s/^$1 //p" | while IFS=: read -r file functions; do
        echo "/* ---- $file ---- */"
        awk -v functions="$functions " '
            /^\/\*/ { above = "" }
            /^[a-z].*\(/ {
                name = $0
                sub(/\(.*/, "", name)
                sub(/.*[ *]/, "", name)
                is_ours = index(functions, " " name "() ") > 0
                if (is_ours) printf "\n%s", above
            }
            is_ours { print; is_ours = !/^}/; above = ""; next }
            /^$|^}/ { above = ""; next }
            { above = above $0 "\n" }' "$file"
    done | escape
}

cat <<'END'
<!DOCTYPE html>
<html lang="en">
<meta charset="utf-8">
<title>A course on Raft: instructor's page</title>
<style>
body { max-width: 50em; margin: 2em auto; padding: 0 1em; font: 1em/1.5 sans-serif; }
pre { overflow-x: auto; padding: .5em; border: 1px solid #8888; }
summary { cursor: pointer; }
</style>
<h1>A course on Raft: instructor's page</h1>
<p>Each exam question shows the servers' states. <code>log</code> lists the term of each entry:
<code>n</code> marks a no-op and <code>c</code> a configuration, and <code>(3)</code> means that a
snapshot has replaced the first three entries. A leader also has its matchIndex (<code>match</code>)
and nextIndex (<code>next</code>) for each server, and its waiting <code>reads</code>.</p>
END
weeks() { sed -n '/^## An eight-week/,$p' docs/teaching.md | grep -E '^\| [1-9] \|'; }
weeks | while IFS='|' read -r _ week sections _ play lab bugs _; do
    week=$(echo "$week" | tr -d ' ')
    lab=$(echo "$lab" | tr -cd '0-9')
    # shellcheck disable=SC2016 # the backquotes are Markdown, not command substitution
    stories=$(echo "$play" | sed 's/[^`]*`\([^`]*\)`.*/\1/')
    for bug in $(echo "$bugs" | tr -d ,); do
        stories="$stories $(scenarios_of "$(mutant_named "$bug")")"
    done
    echo "<h2>Week $week</h2><p>Sections $(echo "$sections" | escape)</p><h3>Lecture</h3><ul>"
    # Remove duplicates from the list of scenario names.
    #
    # shellcheck disable=SC2086 # the list must be split into words
    stories=$(printf '%s\n' $stories | awk '!seen[$0]++')
    for story in $stories; do
        echo "<li><a href=\"page.html?lecture#$story\">$(sed -n 's/^title *//p' \
            "tests/scenarios/$story.raft" | escape)</a>"
    done
    echo "</ul><h3>Exam</h3>"
    for story in $stories; do
        "$B/raftsim" "tests/scenarios/$story.raft" >"$B/course.txt"
        escape <"$B/course.txt" | awk -f cmd/raftlab/course/exam.awk
    done
    # A lab can last several weeks of the course. Print its solution only once, under
    # its last week.
    [ -z "$lab" ] || weeks | cut -d '|' -f 2,6 | sed "1,/^ $week/d" | grep -q "| $lab" || {
        echo "<h3>Solutions</h3><details><summary>Lab $lab</summary><pre>"
        solution "$lab"
        echo "</pre></details>"
    }
    for bug in $(echo "$bugs" | tr -d ,); do
        mutant=$(mutant_named "$bug")
        echo "<details><summary>Bug $bug: $(field "$mutant" says | escape)</summary>"
        echo "<p>$(field "$mutant" answer | escape)</p></details>"
    done
done
