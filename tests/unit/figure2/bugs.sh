# bugs.sh - shell functions that read the planted bugs in bugs.txt. Source this
# file from the root of the source tree.
# shellcheck shell=sh

# Prints the name of each bug.
all_bugs() {
    awk '$1 == "==" { print $2 }' tests/unit/figure2/bugs.txt
}

# Prints the rule that a bug breaks, if bugs.txt names one, or "rules".
rule_of_bug() { # name
    awk -v name="$1" '$1 == "==" && $2 == name { print $3 }' tests/unit/figure2/bugs.txt
}

# Prints figure2.c with a bug in it. Fails if the bug no longer fits the file.
plant_bug() { # name
    awk -v name="$1" '/^== / { wanted = $2 == name } wanted' \
        tests/unit/figure2/bugs.txt |
        awk -f tests/check/mutants_apply.awk - raft/figure2/figure2.c
}
