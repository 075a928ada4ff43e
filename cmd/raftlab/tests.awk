# tests.awk - selects a lab's tests, and prints their lines for lab.txt.
#
# A lab gets these tests:
# - The tests that docs/labs.md names for the lab.
# - The tests of each Raft rule that the student implements.
# - The tests that catch a known bug in the functions that the student writes.
#
# Tests of topics that have not been taught yet are left out, unless docs/labs.md names
# them. The variable `later` is a pattern that matches their file names.
#
# Input files, in order:
# - raft/rules.h, which defines a tag (such as RV_2) for each rule of the Raft paper.
# - The file ".rules", which lists the rule tags and test names chosen for this lab.
# - The source files that the student edits, with the solutions removed.
# - The descriptions of known bugs, in tests/mutants/.
# - The test files.

FILENAME == ".rules" { ours[$1] = 1; next }

# Each .mut file describes a known bug, and names the tests that catch it. If the
# student could introduce that bug, add those tests to killer[].
FILENAME ~ /\.mut$/ {
    if ($1 == "file:") {
        file = $2
    } else if ($1 == "find:" && (file in is_file)) {
        # "find:" quotes the source line that the bug changes. If that line was removed
        # from the student's file, the student must write it and could get it wrong.
        line = file "\n" substr($0, 7)
        can_be_made = !(line in there)
    } else if ($1 == "killed-by:" && can_be_made) {
        for (i = 3; i <= NF; i++) {
            killer[$i] = 1
        }
    }
    if (FNR == 1) {
        can_be_made = 0
    }
    next
}

FILENAME !~ /^tests\// { is_file[FILENAME] = 1; there[FILENAME "\n" $0] = 1; next }

# Skip a test that is marked "Not in labs". Such a test demands one behavior where the
# paper allows several, so a correct solution could fail it.
/^# Not in labs:/ { delete test[FILENAME, FNR - 1] }

name_of_test($0) != "" {
    name = name_of_test($0)
    tag = rule_of(name)
    if ((name in ours) ||
        (FILENAME !~ later && ((tag in ours) || (name in killer)))) {
        order[++count] = FILENAME SUBSEP FNR
        test[FILENAME, FNR] = (tag == "" ? "-" : tag) " " program_of(FILENAME) " " name
    }
}

END {
    for (i = 1; i <= count; i++) {
        if (order[i] in test) {
            print "test", test[order[i]]
        }
    }
}
