# mutants_lib.sh - functions for reading mutants, shared by mutants.sh and
# cmd/raftlab/handout/bug.sh. A mutant is a file tests/mutants/mNN-name.mut with lines of the
# form "field: text". docs/mutants.md describes the fields.
# shellcheck shell=sh

# Prints the path of each mutant, in the order of their numbers.
all_mutants() {
    printf '%s\n' tests/mutants/m[0-9][0-9]-*.mut tests/mutants/m[0-9][0-9][0-9]-*.mut
}

# Prints the paths of the mutants that plant bugs in the server rather than in the Raft
# core. Students never get these, so they have only the fields says, file, find, replace
# and killed-by.
server_mutants() {
    find tests/mutants/server -name '*.mut' | sort
}

# Prints a mutant's number, such as m11.
number_of() { # mutant
    basename "$1" | cut -d - -f 1
}

# Prints each line of a mutant's field, without the field's name.
field() { # mutant name
    awk -v name="$2: " 'index($0, name) == 1 {
        print substr($0, length(name) + 1)
    }' "$1"
}

# Prints the mutant's source file with the bug planted. Fails unless each line to be
# replaced occurs exactly once.
mutate() { # mutant
    awk -f tests/check/mutants_apply.awk "$1" "$(field "$1" file)"
}

# Prints the scenarios that expose the mutant, if there are any.
scenarios_of() { # mutant
    field "$1" shown-by | grep -v '^none: ' || true
}

# Prints the path of the mutant with a number such as 11, m11 or 011. Fails if there is
# no such mutant.
mutant_named() { # number
    digits=$(echo "$1" | sed 's/^[mM]//; s/^0*//')
    case $digits in
    '' | *[!0-9]* | ????*) return 1 ;;
    esac
    found=$(find tests/mutants -name "m$(printf '%02d' "$digits")-*.mut")
    [ -n "$found" ] && echo "$found"
}
