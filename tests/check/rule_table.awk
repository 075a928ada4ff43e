# rule_table.awk - for rule_table.sh. It reads raft/rules.h (through cmd/raftlab/rules.awk),
# the outputs of a run's programs, and then the tests' sources.

BEGIN { MAX_FAILURES = 10 }

FNR == 1 {
    program = program_of(FILENAME)
    gsub(/.*\/|\.output$/, "", program)
    if (FILENAME ~ /^tests\/core\/.*\.c$/) { # as run_tests.sh names it
        program = "core." program
    }
}

# A test counts as failed until its OK line appears, because a crash prints no verdict.
FILENAME ~ /\.output$/ {
    has_run[program] = 1
    if (/\[ RUN +\] /) {
        verdict[program, $NF] = "failed"
    } else if (/\[ +OK \] /) {
        verdict[program, $NF] = "passed"
    } else if (/\[  SKIPPED \] /) {
        delete verdict[program, $NF]
    }
    next
}

program in has_run && (name = name_of_test($0)) != "" && (tag = tested_rule(name, FILENAME)) != "" {
    total[row_of(tag)]++
    if (verdict[program, name] == "passed") {
        passed[row_of(tag)]++
    } else if (verdict[program, name] == "failed") {
        failed[row_of(tag)]++
        if (!(tag in failing_test)) {
            failing_test[tag] = step_name(name, FILENAME)
        }
    }
}

END {
    if (ENVIRON["TABLE_SHOWN"] == "") {
        print_table()
    }
    # The basic rules come first, because the tests of later ones depend on them.
    for (i = 1; i <= rule_count; i++) {
        if (all[i] in failing_test && ++failure_count <= MAX_FAILURES) {
            print "A test of " all[i] " fails. " says[all[i]]
            name = failing_test[all[i]]
            print "    make " (name == "" ? "test-rules TEST=" all[i] : "step TEST=" name)
        }
    }
    if (failure_count > MAX_FAILURES) {
        print "In all, tests of " failure_count " rules fail."
    }
}
