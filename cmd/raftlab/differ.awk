# differ.awk - compares two transcripts of a scenario: one from the student's Raft, and
# one from the reference implementation. Prints the first event at which they differ,
# and the last events of the student's run.
#
# To compare the student's simulator output with the correct output, run:
#   awk -v stops=ERROR -f rules.awk -f differ.awk raft/rules.h STUDENT REFERENCE
#
# - STUDENT is a file with the simulator's output for the student's Raft.
# - REFERENCE is a file with its output for the reference implementation.
# - ERROR is the error message if the student's Raft aborted, and otherwise empty.

# Records the number and name of a scenario's event, from a line such as "4 crash S2" in
# the simulator's output.
function note_event(    event)
{
    number = $1
    event = $0
    sub(/^ *[0-9]+ +/, "", event)
    name[number] = event
}

function note(which, text,    key)
{
    key = FILENAME SUBSEP number SUBSEP which
    lines[key] = lines[key] text "\n"
}

function has(all, line) { return index("\n" all, "\n" line "\n") > 0 }

# Prints up to three lines that are in `all` but not in `others`.
function print_others(head, all, others,    line, i, n, printed)
{
    n = split(all, line, "\n")
    for (i = 1; i < n && printed < 3; i++) {
        if (!has(others, line[i])) {
            wrap(head, "              ", line[i])
            head = "              "
            printed++
        }
    }
    if (!printed) {
        print head "(no corresponding output)"
    }
}

function print_both(which)
{
    if (stops != "" && at == last[ours]) {
        wrap("  yours       ", "              ", "aborts: " stops)
        print_others("  reference   ", lines[right, at, which], "")
        return
    }
    print_others("  yours       ", lines[ours, at, which], lines[right, at, which])
    print_others("  reference   ", lines[right, at, which], lines[ours, at, which])
}

FNR == 1 { number = 0 }
/^ *[0-9]+  [a-z]/ { note_event(); last[FILENAME] = number; next }
/^ {0,1} *$/ || /^====/ { which = ""; next }
/^     [^ ]/ {
    which = /^     in words / ? "words" : /^     (rules|why) / ? "" : "facts"
    sub(/^     (in words  )?/, "")
    if (which != "") {
        note(which, $0)
    }
    next
}
# A more deeply indented line continues the previous line.
which != "" && /^      +/ {
    sub(/^ +/, " ")
    key = FILENAME SUBSEP number SUBSEP which
    sub(/\n$/, "", lines[key])
    lines[key] = lines[key] $0 "\n"
}

END {
    ours = ARGV[2]
    right = ARGV[3]
    if (!(ours in last)) {
        exit # the student's run ended before its first event
    }
    for (at = 1; at <= last[ours]; at++) {
        if (lines[ours, at, "facts"] != lines[right, at, "facts"]) {
            break
        }
    }
    if (at > last[ours] && stops != "") {
        at = last[ours] # the student's run aborted here, while the reference continued
    }
    if (at > last[right]) {
        exit # the transcripts do not differ
    }
    print "\nThe first difference from the reference implementation is at event " at ", " name[at] ":"
    if (lines[ours, at, "words"] != lines[right, at, "words"]) {
        print_both("words")
    } else {
        print_both("facts")
    }
    at = at < last[ours] - 5 ? last[ours] - 5 : at + 1
    for (; at <= last[ours]; at++) {
        n = split(lines[ours, at, "words"], line, "\n")
        if (n > 1) {
            if (!told++) {
                print "\nHow your run ends:"
            }
            wrap("  event " at ", ", "    ", name[at])
        }
        for (i = n > 4 ? n - 3 : 1; i < n; i++) {
            wrap("    ", "    ", line[i])
        }
    }
    print ""
}
