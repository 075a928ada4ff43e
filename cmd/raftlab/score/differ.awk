# differ.awk - compares two transcripts of a scenario: one from the student's Raft, and
# one from the reference implementation. Prints the first event at which they differ,
# with only the lines that the other transcript lacks. It compares messages and states,
# but no sentences or rules, because those depend on the student's rule() annotations.
#
#   awk -v stops=1 -f rules.awk -f differ.awk raft/rules.h STUDENT REFERENCE
#
# `stops` is set if the student's run ends in a crash or a violation. Its last event is then
# not compared, because the story shows that event only up to the failure.

BEGIN {
    ours = ARGV[2]
    right = ARGV[3]
    margin = sprintf("%14s", "")
}

function add(text)
{
    if (!((run, number, text) in has)) {
        has[run, number, text] = 1
        lines[run, number, ++line_count[run, number]] = text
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
function add_each(text,    before, after, ids, n, i)
{
    if (!match(text, /^[a-z ]+ (S[0-9]>)?S[0-9][,.]/)) {
        add(text)
        return
    }
    match(text, /S[0-9]((,|\.\.)S[0-9])+/)
    before = substr(text, 1, RSTART - 1)
    after = substr(text, RSTART + RLENGTH)
    n = expand(substr(text, RSTART, RLENGTH), ids)
    for (i = 1; i <= n; i++) {
        add(before ids[i] after)
    }
}

# Files the line in `pending`, now that its continuation lines have been read.
function end_line()
{
    gsub(/ +/, " ", pending)
    if (pending ~ /^S[0-9] /) {
        changed[run, number, substr(pending, 2, 1)] = pending
    } else if (pending != "" && pending !~ /^(in words|rules|why) /) {
        add_each(pending)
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
function only_in(one, other, most,    i, text, found, count)
{
    for (i = 1; i <= line_count[one, at] && count < most; i++) {
        text = lines[one, at, i]
        if (!((other, at, text) in has)) {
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
    for (id = 1; id <= 9; id++) {
        if (state_of(one, id) != state_of(other, id)) {
            return parts_only_in(one, other, id)
        }
    }
    return ""
}

function print_side(head, one, other,    text, line, n, i)
{
    text = only_in(one, other, 3) state_only_in(one, other)
    if (text == "") {
        text = "(lacks what is shown " (one == ours ? "below" : "above") ")\n"
    }
    n = split(text, line, "\n")
    for (i = 1; i < n; i++) {
        wrap(i == 1 ? head : margin, margin "  ", line[i])
    }
}

END {
    end_line()
    for (at = 1; at <= last[ours] - (stops ? 1 : 0) && at <= last[right]; at++) {
        if (only_in(ours, right, 1) state_only_in(ours, right) != "" ||
            only_in(right, ours, 1) state_only_in(right, ours) != "") {
            print "The first difference from the reference implementation shows at the end of event " at ", " name[at] ":"
            print_side("  yours       ", ours, right)
            print_side("  reference   ", right, ours)
            break
        }
    }
}
