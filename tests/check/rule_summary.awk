# rule_summary.awk - for the two summaries of the rules' tests, rule_tests.awk and
# rule_table.awk. It needs cmd/raftlab/rules.awk.

# Returns the tag of the rule that a test in `file` checks, or "". The tests of the two short
# Rafts start with the bare tag, as in ae3_.
function tested_rule(name, file,    rule)
{
    if (file !~ /\/(figure2|paper)\//) {
        return rule_of(name)
    }
    rule = toupper(substr(name, 1, index(name, "_") - 1))
    sub(/[0-9]/, "_&", rule)
    return rule in place ? rule : ""
}

# Returns the name that `make step` takes. It knows the tests of Raft itself. For the others,
# it opens the rule. A sweep gets "", because a debugger would stop in its first case, and not
# in the failing one.
function step_name(name, file,    path)
{
    if (file ~ /test_sweep\.c$/) {
        return ""
    }
    split(file, path, "/")
    if (path[3] ~ /^(figure2|paper)$/) {
        return path[3] "/" name
    }
    return file ~ /\/(core|kv)\// ? name : tested_rule(name, file)
}

# ---- The table by section of the paper ---------------------------------------------------

BEGIN {
    add_row("Figure 2: state", "PS")
    add_row("  AppendEntries", "AE")
    add_row("  RequestVote", "RV")
    add_row("  all servers, followers", "ALL FLW")
    add_row("  candidates", "CND")
    add_row("  leaders", "LDR")
    add_row("Figure 3: safety", "ES LAO LM LC SMS")
    add_row("5.2 Leader election", "RT")
    add_row("5.3 Log replication", "BT")
    add_row("5.4 Safety", "UP CM")
    add_row("6 Membership changes", "MB")
    add_row("7 Log compaction", "SN")
    add_row("  Figure 13", "IS")
    add_row("8 Client interaction", "CL")
    add_row("Dissertation: chapter 3", "LE VF TR")
    add_row("  other extensions", "") # takes every other family
}

function add_row(title, families,    names, i)
{
    titles[++row_count] = title
    for (i = split(families, names, " "); i > 0; i--) {
        row_of_family[names[i]] = row_count
    }
}

function family_of(rule) # AE for AE_3
{
    sub(/_.*/, "", rule)
    return rule
}

function row_of(rule)
{
    return family_of(rule) in row_of_family ? row_of_family[family_of(rule)] : row_count
}

function remark_on(row,    not_run)
{
    not_run = total[row] - passed[row] - failed[row] # after a crash
    return (failed[row] ? "  FAIL" : "") (not_run ? "  " not_run " not run" : "")
}

# Lists the tags of a row, with each family as a range such as AE_1..5.
function tags_in(row,    i, family, text)
{
    for (i = 1; i <= rule_count; i++) {
        family = family_of(all[i])
        if (row_of(all[i]) != row) {
            continue
        } else if (family != family_of(all[i - 1])) {
            text = text " " all[i]
        } else if (family != family_of(all[i + 1])) {
            text = text ".." substr(all[i], length(family) + 2)
        }
    }
    return substr(text, 2)
}

# Prints the counts in total[], passed[] and failed[], whose index is a row. If `all_passing`
# tests have passed, a last row counts those of them that are named after no rule.
function print_table(all_passing,    row, in_rows)
{
    printf "\n%-26s %-28s %s\n", "The paper", "Rules (make step TEST=AE_3)", "Tests passed"
    for (row = 1; row <= row_count; row++) {
        printf "%-26s %-28s %3d of %d%s\n", titles[row], tags_in(row), passed[row], total[row],
            remark_on(row)
        in_rows += total[row]
    }
    if (all_passing > in_rows) {
        printf "%-55s %3d of %d\n", "Other tests, such as edge cases and random runs",
            all_passing - in_rows, all_passing - in_rows
    }
    print ""
}
