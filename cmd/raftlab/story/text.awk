# text.awk - formats the records of text.h for a terminal. The failure comes last, where
# it stays on the screen.

BEGIN { FS = "\t"; WIDTH = 80; EFFECT = "       " }

# Breaks text into lines at its spaces. The first line starts with `label`, and the others
# with `margin`.
function wrapped(label, margin, text,    words, count, i, line, lines) {
    gsub(/ -> /, "->", text)
    count = split(text, words, " ")
    line = label words[1]
    for (i = 2; i <= count; i++) {
        if (length(line " " words[i]) > WIDTH) {
            lines = lines line "\n"
            line = margin words[i]
        } else {
            line = line " " words[i]
        }
    }
    return lines line "\n"
}

function server(label,    i, fields, entries) {
    for (i = 3; i <= NF; i++) {
        if (sub(/^entry /, "", $i)) {
            entries = entries " " $i
        } else {
            fields = fields " " $i
        }
    }
    return wrapped("  " label ": ", "      ", fields) \
        (entries == "" ? "" : wrapped("      log: ", "           ", entries))
}

function print_part(title, lines) {
    if (lines != "") {
        printf "\n%s%s", title, lines
    }
}

$1 == "rule" { rules = rules wrapped("  ", "      ", $2) }
$1 == "about" || $1 == "caption" { events = events (events == "" ? "" : "\n") wrapped("", "", $2) }
$1 == "event" {
    text = ($3 > 0 ? "S" $3 " " : "") $5
    if ($4 > 0) {
        sub(/:/, " (event " $4 "):", text)
    }
    events = events "\n" wrapped(sprintf("%3d. ", $2), "     ", text)
    ran = ""
    number = $2
}
$1 == "mistake" {
    events = events wrapped(EFFECT, EFFECT "    ", "=> LIKELY MISTAKE: " $2)
    mistake = wrapped("  ", "  ", "The likely mistake is in event " number ": " $2)
}
$1 == "effect" {
    events = events wrapped(EFFECT, EFFECT "    ", $2)
    is_idle = $2 ~ /^changes no variable/
}
# The functions that ran are always listed for the last event. Each list also appears once
# per part where the mistake may be an omission: if nothing changed, or after the caption of
# a stall.
$1 == "caption" {
    has_caption = 1
    split("", is_listed)
}
$1 == "ran" && $2 ~ /,/ {
    ran = wrapped(EFFECT "ran: ", EFFECT "    ", $2)
    if ((is_idle || has_caption) && !is_listed[$2]++) {
        events = events ran
        ran = ""
    }
}
$1 == "printed" { events = events EFFECT "| " $2 "\n" }
$1 == "state" { states[$2] = server("S" $2) }
$1 == "correct" { states[$2] = states[$2] server("S" $2 " in the core, which is correct") }
$1 == "stall" { stall = stall wrapped("  - ", "    ", $2) }
$1 == "failure" || $1 == "detail" { failure = failure wrapped("  ", "  ", $2) }

END {
    for (id = 1; id <= 9; id++) {
        servers = servers states[id]
    }
    print_part("", events ran)
    print_part("The servers at the end:\n", servers)
    print_part("Rule tests that fail:\n", rules)
    print_part("Why the run above fails:\n", failure mistake)
    print_part("Who waits for whom:\n", stall)
}
