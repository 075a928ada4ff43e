# grade.awk - computes a lab's points, and prints them as a table or as JSON.
#
# The script reads raft/rules.h, lab.txt and docs/labs.md, and then the test results.
# Each result is a tab-separated line: rule, test name, verdict, program, failure
# message.
#
# Each rule of the Raft paper earns one point if its tests pass. Seven more points are
# for safety, liveness, passing the simulator's scenarios, and labeling each rule in the
# code with a rule() call.
#
# Variables that the caller sets:
# - stories: a file that lists the failed scenarios.
# - found: a file that lists other violations, such as those in randomized runs.
# - marks: a file that lists the missing rule() calls.
# - story: the scenario file that best shows a failure.
# - breaks: the message that describes that failure.
# - unsafe: a pattern that matches the messages of safety violations.
# - unwritten: the lab's functions that are still stubs.
# - json: if set, print one JSON object instead of the table.

function text(s)
{
    gsub(/\\/, "\\\\", s)
    gsub(/"/, "\\\"", s)
    gsub(/\n/, "\\n", s)
    gsub(/[\001-\037]/, " ", s)
    return "\"" s "\""
}

function contents(file,    line, all)
{
    while (file != "" && (getline line < file) > 0) {
        all = all line "\n"
    }
    return all
}

function add_row(tag, worth, sentence)
{
    row[++count] = tag
    of[tag] = worth
    says[tag] = sentence
    place[tag] = "-"
    tests[tag] = 1
    passed[tag] = !(tag in failed)
}

# Decides which points a failure message from the simulator costs the student. Every
# failure costs the point for passing all scenarios ("stories"). A safety violation also
# costs the safety points. An abort or a stalled cluster also costs the liveness points
# ("progress").
function judge(what,    row_name)
{
    if (what ~ unsafe) {
        failed["safety"] = "figure_3_holds"
        row_name = "safety"
    } else if (what ~ /still false after|did not|core: |[Cc]rash|cannot|Liveness/) {
        failed["progress"] = "the_cluster_goes_on"
        row_name = "progress"
    } else {
        row_name = "stories"
    }
    if (!(row_name in said)) {
        said[row_name] = what
    }
    if (!("stories" in said)) {
        said["stories"] = what
    }
    failed["stories"] = "all_stories_go_as_they_are_told"
}

function judge_all(file,    what)
{
    while ((getline what < file) > 0) {
        judge(what)
    }
}

BEGIN { FS = "\t" }

FILENAME == "lab.txt" {
    if ($0 ~ /^lab /) {
        lab = substr($0, 5)
    }
    next
}

# Read the groups of Raft rules that get a subtotal in the student's grade report. For
# example, the line "- points of the follower: AE_1 AE_2" puts the rules AE_1 and AE_2
# in the group "the follower". The report lists grouped rules first.
FILENAME == "docs/labs.md" {
    if (/^## /) {
        is_ours = $0 ~ "^## Lab " lab ":"
    } else if (is_ours && sub(/^- points of /, "")) {
        n = split($0, word, /:? /)
        for (i = 3; i <= n; i++) {
            part_of[in_parts[++in_part_count] = word[i]] = word[1] " " word[2]
        }
    }
    next
}

# Each test result starts with the Raft rule that the test checks, or "-" if there is
# none. A test without a rule gets its own row in the grade table.
$1 == "-" {
    $1 = $2
    place[$1] = "-"
    says[$1] = $2 "."
    gsub(/_/, " ", says[$1])
    all[++rule_count] = $1
}

{
    tests[$1]++
    if ($3 == "blocked") {
        blocked[$1, ++blocked_count[$1]] = $0
    } else if ($3 == "fails") {
        note_failure()
    } else {
        passed[$1]++
    }
}

function note_failure()
{
    failed[$1] = failed[$1] (failed[$1] == "" ? "" : " ") $2
    if (!($1 in said)) {
        said[$1] = $5
        program[$1] = $4
    }
}

# Adds a row for one rule of the paper to the grade table. The rule earns a point if all
# its tests pass, with one exception.
#
# A test is "blocked" if it failed during its setup, probably because of a bug in some
# other rule. If more than half of this rule's tests pass, the blocked ones are ignored.
# Otherwise they count as failures.
function add_rule(tag,    i)
{
    if (!(tag in tests) || (tag in of)) {
        return
    }
    if (2 * passed[tag] > tests[tag]) {
        tests[tag] -= blocked_count[tag]
    } else {
        for (i = 1; i <= blocked_count[tag]; i++) {
            $0 = blocked[tag, i]
            $1 = tag
            note_failure()
        }
    }
    row[++count] = tag
    of[tag] = 1
    points += point[tag] = passed[tag] == tests[tag]
    part_points[part_of[tag]] += point[tag]
    part_sum[part_of[tag]]++
}

# Awards the seven points that belong to no single Raft rule. They are for safety (3),
# liveness (2), passing the scenarios (1), and labeling each rule in the code with a
# rule() call (1). `first` is the first of these four rows in the grade table.
#
# A Raft that does nothing is trivially safe, but should not earn points for that. So
# the points become available gradually, as more rules pass their tests. All are
# available once half of the rules pass. A safety violation forfeits them all.
function score_last_rows(first,    left, i, tag)
{
    left = int((2 * 7 * points + first - 2) / (first - 1)) # the points available, rounded up
    for (i = first; i <= count; i++) {
        tag = row[i]
        point[tag] = !passed[tag] ? 0 : left < of[tag] ? left : of[tag]
        if ("safety" in failed) {
            point[tag] = 0
        }
        left -= point[tag]
        points += point[tag]
        if (passed[tag] && point[tag] < of[tag]) {
            said[tag] = "These points count " ("safety" in failed ? \
                "only if safety holds." : "in full once half of the rules pass.")
        }
    }
}

# Returns the main reason for lost points, as one line for the instructor's table.
function reason(    i, all)
{
    all = breaks
    for (i = 1; i <= count && all == ""; i++) {
        if (point[row[i]] < of[row[i]]) {
            all = (row[i] in program ? "Expected: " should_be(row[i]) ": " : "") said[row[i]]
        }
    }
    return points < sum && unwritten != "" ? "Not written yet: " unwritten "- " all : all
}

# Prints one row of the table as a JSON object.
function print_row(tag,    names)
{
    names = failed[tag]
    gsub(/ /, "\",\"", names)
    printf "{\"rule\":%s,\"place\":%s,\"points\":%d,\"of\":%d,\"tests\":%d,\"fail\":[%s]}", \
        text(tag), text(place[tag]), point[tag], of[tag], tests[tag], \
        names == "" ? "" : "\"" names "\""
}

# Describes the expected behavior for a failed rule. The text comes from the name of the
# first failed test. For example, fig2_rv2_free_vote_is_granted becomes "free vote is
# granted".
function should_be(tag,    words)
{
    words = failed[tag]
    sub(/ .*/, "", words)
    if (place[tag] != "-") {
        sub(/^[a-z0-9]*_[a-z0-9]*_/, "", words)
    }
    gsub(/_/, " ", words)
    return words
}

function print_failed(tag,    name)
{
    name = failed[tag]
    sub(/ .*/, "", name)
    wrap(sprintf("%27s", "") "Expected: ", sprintf("%29s", ""), should_be(tag) ".")
    if (said[tag] != "") {
        wrap(sprintf("%29s", ""), sprintf("%29s", ""), said[tag])
    }
    if (command == "") {
        command = "build/lab/" program[tag] " " name
    }
}

END {
    for (i = 1; i <= in_part_count; i++) {
        add_rule(in_parts[i])
    }
    for (i = 1; i <= rule_count; i++) {
        add_rule(all[i])
    }
    judge_all(stories)
    judge_all(found)
    if (breaks != "") {
        judge(breaks)
    }
    while ((getline mark < marks) > 0) {
        match(mark, /out, [A-Z_0-9]*/)
        # Students must label each Raft rule in their code with a rule() call. Deduct
        # nothing for a missing label if the rule has already failed its tests.
        if (!(substr(mark, RSTART + 5, RLENGTH - 5) in failed)) {
            failed["marks"] = "each_rule_is_named"
            said["marks"] = "A rule() annotation is missing or misplaced: " mark
            break
        }
    }
    add_row("safety", 3, "Safety (Figure 3): no committed entry is lost, and no " \
        "term has two leaders.")
    add_row("progress", 2, "Liveness: the cluster elects leaders, commits and responds.")
    add_row("stories", 1, "All scenarios run as expected.")
    add_row("marks", 1, "Each rule is annotated with rule() or rule_if().")
    score_last_rows(count - 3)
    for (i = 1; i <= count; i++) {
        sum += of[row[i]]
    }
    if (json) {
        printf "{\"lab\":%d,\"points\":%d,\"of\":%d,\"rules\":[", lab, points, sum
        for (i = 1; i <= count; i++) {
            printf "%s", (i > 1 ? "," : "")
            print_row(row[i])
        }
        printf "],\"breaks\":%s,\"story\":%s}\n", text(reason()), \
            text(contents(story))
        exit
    }
    print "Lab " lab "\n\nPoints Rule         Tests  Description"
    for (i = 1; i <= count; i++) {
        tag = row[i]
        wrap(sprintf("%d/%d    %-11s %3d/%-3d ", point[tag], of[tag], place[tag], \
            passed[tag], tests[tag]), sprintf("%27s", ""), says[tag])
        if (tag in program) {
            print_failed(tag)
        } else if (point[tag] < of[tag]) {
            wrap(sprintf("%27s", ""), sprintf("%29s", ""), said[tag])
        }
    }
    print "\n" points " of " sum " points"
    for (i = 1; i <= count; i++) {
        name = part_of[row[i]]
        if (name != "" && name != part_of[row[i + 1]]) {
            print "  the rules of " name ": " part_points[name] " of " part_sum[name]
        }
    }
    if (points < sum && unwritten != "") {
        print ""
        wrap("Not written yet: ", "  ", unwritten)
        print "Begin with " substr(unwritten, 1, index(unwritten, " ") - 1) "."
    }
    if (command != "") {
        print "\nTo run the first failing test: " command
    }
}
