# predictions.awk - checks the "Predict:" questions of the scenarios.
#   awk -f predictions.awk tests/scenarios/*.raft
#
# Slides have the buttons Yes and No. Their question must fit those, a later caption must
# start with the answer, and neither answer may be right more than 60% of the time.
#
# Any other scenario has buttons with values of the first field that its next `expect`
# line checks (cmd/raftsim/recording/quiz.h). Its question must ask for that field.
#
# A question must be followed by an event, and not by a heading, which could give the answer.

BEGIN {
    SLIDES = "/(intro|without)-[^/]*$"
    ASKS_FOR_VALUE = "(^| )(what|which|who|whom|how) "
    # A question mentions a field by its name, except for these.
    wording["members"] = "configuration"
    wording["in_flight"] = "messages"
}

function complain(text) {
    print "predictions: " text
    failed = 1
}

function check_answered() {
    if (question != "") complain(place ": nothing answers \"" question "\"")
    question = ""
}

function check_slide(answer) {
    if (question ~ ASKS_FOR_VALUE) {
        complain(place ": the buttons are Yes and No, but it asks \"" question "\"")
    }
    count[answer]++
    question = ""
}

function check_quiz(condition,    server, field, word) {
    server = substr(condition, 1, 2)
    match(condition, /[.][a-z_]+/)
    field = substr(condition, RSTART + 1, RLENGTH - 1)
    word = (field in wording) ? wording[field] : field
    if (field == "key") {
        match(condition, /\[[^]]*/)
        word = " " substr(condition, RSTART + 1, RLENGTH - 1) " "
    }
    if (question !~ ASKS_FOR_VALUE || !index(question, server) || !index(question, word)) {
        complain(place ": the buttons are values of " server "." field ", but it asks \"" \
            question "\"")
    }
    question = ""
}

FNR == 1 { check_answered() }
{ sub(/^with: +/, "") }

$1 == "say" && /Predict:/ {
    check_answered()
    place = FILENAME ":" FNR
    question = substr($0, index($0, "Predict:"))
    has_event = 0
    next
}
question == "" { next }
$1 == "say" && question !~ /[?]/ {
    sub(/^say +/, "")
    question = question " " $0
    next
}
!has_event && ($1 == "mark" || $1 == "expect") {
    complain(place ": `" $1 "` comes before the event that \"" question "\" is about")
}
NF > 0 && $1 != "say" && $1 !~ /^#/ { has_event = 1 }
FILENAME ~ SLIDES && /^say +(Yes|No)[.]/ { check_slide($2) }
FILENAME !~ SLIDES && $1 == "expect" { check_quiz($2) }

END {
    check_answered()
    yes = count["Yes."] + 0
    no = count["No."] + 0
    if (2 * yes > 3 * no || 2 * no > 3 * yes) {
        complain("the slides answer Yes " yes " times and No " no " times; reword some questions")
    }
    exit failed
}
