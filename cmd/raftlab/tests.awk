# tests.awk - selects a lab's tests, and prints their lines for lab.txt.
#
# A lab gets these tests:
# - The tests that docs/labs.md names for the lab.
# - The tests of each Raft rule that the student implements.
# - The tests that catch a known bug in the functions that the student writes.
#
# The last two kinds exclude tests of topics that have not been taught yet. The variable
# `later` holds a pattern for the file names of those tests.
#
# Input files, in order:
# 1. raft/rules.h, which defines all Raft rules.
# 2. .rules, which names the lab's rules and any extra tests from docs/labs.md.
# 3. The source files that the student edits, with the solutions removed.
# 4. The known bugs in tests/mutants/.
# 5. The test files.

FILENAME == ".rules" { ours[$1] = 1; next }

# Find the tests that catch mistakes that the student could make, and collect them in
# killer[].
#
# Each .mut file describes a known bug: a correct source line ("find:"), and the tests
# that fail if that line is wrong ("killed-by:"). The student's files have the solutions
# removed. So if the line is missing there, the student must write it, and could
# introduce the bug.
FILENAME ~ /\.mut$/ {
    if ($1 == "file:") {
        file = $2
    } else if ($1 == "find:" && (file in is_file)) {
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
