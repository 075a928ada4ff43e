# differ.awk - compares two transcripts of a scenario: one from the student's Raft, and
# one from the reference implementation. Prints the first event at which they differ,
# with only the lines that the other transcript lacks, and then how the student's run ends.
#
#   awk -v stops=1 -f rules.awk -f differ.awk raft/rules.h STUDENT REFERENCE
#
# `stops` is set if a crash or a violation may have cut the student's last event short.

BEGIN {
    ours = ARGV[2]
    right = ARGV[3]
    margin = sprintf("%14s", "")
    MAX_SENTENCES = 32 # a transcript may have dropped some, if an event has this many
}

function add(group, text)
{
    if (!((run, number, group, text) in has)) {
        has[run, number, group, text] = 1
        lines[run, number, group, ++line_count[run, number, group]] = text
    }
}

# Fills in `ids` from a set of servers such as "S1,S3..S5", and returns their number.
function expand(servers, ids,    ranges, n, i, id, total)
{
    n = split(servers, ranges, ",")
    for (i = 1; i <= n; i++) {
        for (id = substr(ranges[i], 2, 1) + 0; id <= substr(ranges[i], length(ranges[i])) + 0; id++) {
            ids[++total] = "S" id
        }
    }
    return total
}

# A transcript merges equal lines about several servers. They are compared one by one.
function add_each(group, text,    before, after, ids, n, i)
{
    if (!match(text, /^[a-z ]+ (S[0-9]>)?S[0-9][,.]/)) {
        add(group, text)
        return
    }
    match(text, /S[0-9]((,|\.\.)S[0-9])+/)
    before = substr(text, 1, RSTART - 1)
    after = substr(text, RSTART + RLENGTH)
    n = expand(substr(text, RSTART, RLENGTH), ids)
    for (i = 1; i <= n; i++) {
        add(group, before ids[i] after)
    }
}

# Files the line in `pending`, now that its continuation lines have been read.
function end_line()
{
    gsub(/ +/, " ", pending)
    if (sub(/^in words /, "", pending)) {
        add("words", pending)
    } else if (pending ~ /^S[0-9] /) {
        changed[run, number, substr(pending, 2, 1)] = pending
        is_complete[run, number] = 1
    } else if (pending ~ /^(rules|why) /) {
        is_complete[run, number] = 1
    } else if (pending != "") {
        add_each("facts", pending)
    }
    pending = ""
}

/^      +[^ ]/ && pending != "" {
    pending = pending (pending ~ /^S[0-9] / ? "\n" : "") $0
    next
}
{ end_line() }
FNR == 1 { run = FILENAME; number = 0 }
/^ *[0-9]+  [a-z]/ {
    last[run] = number = $1 + 0
    sub(/^ *[0-9]+ +/, "")
    name[number] = $0
}
/^     [^ ]/ { pending = substr($0, 6) }

# Returns up to `most` lines of event `at` that one run has and the other lacks.
function only_in(one, other, group, most,    i, text, found, count)
{
    for (i = 1; i <= line_count[one, at, group] && count < most; i++) {
        text = lines[one, at, group, i]
        if (!((other, at, group, text) in has)) {
            found = found text "\n"
            count++
        }
    }
    return found
}

# A transcript shows a server's state only when it changes.
function state_of(one, id)
{
    if ((one, at, id) in changed) {
        state[one, id] = changed[one, at, id]
    }
    return state[one, id]
}

function is_cut_short() { return stops && at == last[ours] && !((ours, at) in is_complete) }

# Returns the lines of a server's state that one run has and the other lacks.
function parts_only_in(one, other, id,    parts, n, i, found)
{
    n = split(state_of(one, id), parts, "\n")
    for (i = 1; i <= n; i++) {
        if (!index("\n" state_of(other, id) "\n", "\n" parts[i] "\n")) {
            found = found (i > 1 ? "S" id : "") parts[i] "\n"
        }
    }
    return found
}

# The same, for the first server whose state differs after event `at`.
function state_only_in(one, other,    id)
{
    for (id = 1; id <= 9 && !is_cut_short(); id++) {
        if (state_of(one, id) != state_of(other, id)) {
            return parts_only_in(one, other, id)
        }
    }
    return ""
}

function differs_in(group)
{
    return only_in(ours, right, group, 1) != "" || only_in(right, ours, group, 1) != ""
}

function has_all_sentences(one) { return line_count[one, at, "words"] < MAX_SENTENCES }

function print_side(head, one, other,    in_words, text, line, n, i)
{
    in_words = has_all_sentences(one) && has_all_sentences(other) && differs_in("words")
    text = only_in(one, other, "words", in_words ? 3 : 0)
    text = text only_in(one, other, "facts", in_words ? 1 : 3) state_only_in(one, other)
    if (one == ours && is_cut_short()) {
        text = text "(stops during this event)\n"
    }
    if (text == "") {
        text = "(lacks what is shown " (one == ours ? "below" : "above") ")\n"
    }
    n = split(text, line, "\n")
    for (i = 1; i < n; i++) {
        wrap(i == 1 ? head : margin, margin "  ", line[i])
    }
}

function print_ending(    n, i, told)
{
    for (at = at < last[ours] - 5 ? last[ours] - 5 : at + 1; at <= last[ours]; at++) {
        n = line_count[ours, at, "words"]
        if (n > 0) {
            if (!told++) {
                print "\nHow your run ends:"
            }
            wrap("  event " at ", ", "    ", name[at])
        }
        for (i = n > 3 ? n - 2 : 1; i <= n; i++) {
            wrap("    ", "    ", lines[ours, at, "words", i])
        }
    }
}

END {
    end_line()
    for (at = 1; at <= last[ours] && at <= last[right]; at++) {
        if (differs_in("facts") || state_only_in(ours, right) != "" ||
            state_only_in(right, ours) != "") {
            print "\nThe first difference from the reference implementation is at event " at ", " name[at] ":"
            print_side("  yours       ", ours, right)
            print_side("  reference   ", right, ours)
            print_ending()
            break
        }
    }
}
