# blank.awk - prints a source file as a student receives it, with the bodies of some
# functions removed. It needs the helpers in rules.awk. Usage:
#   awk -v functions='raft_on_request_vote() ...' -v rules=FILE \
#       -f rules.awk -f blank.awk raft/rules.h SOURCE
#
# The caller sets these variables:
# - `functions`: the functions to replace with stubs, for the student to fill in.
# - `given`: the functions to reduce to declarations. The student gets them precompiled.
# - `headers`: a list of header files. A stub without a comment of its own gets the
#   comment of its declaration there.
# - `rules`: an output file. The script appends the name of each Raft rule (such as
#   RV_2) that the student must implement.
#
# If the variable `compiled` lists functions, the script prints their full source
# instead, to be precompiled for the student. They are marked as weak symbols, so that
# the student's own definitions override them.

function is_in(list, name) { return index(" " list " ", " " name "() ") > 0 }

# Stores the comment above each function that a header declares in contract[].
function read_contracts(header,    line, comment)
{
    while ((getline line < header) > 0) {
        sub(/\r$/, "", line)
        if (line ~ /^(\/| )\*/) {
            comment = comment line "\n"
            continue
        }
        if (line ~ /^[a-z].*\(/) {
            contract[name_in(line)] = comment
        }
        comment = ""
    }
    close(header)
}

function name_in(signature)
{
    sub(/\(.*/, "", signature)
    sub(/.*[ *]/, "", signature)
    return signature
}

function print_stub(    i)
{
    print "{"
    if (tag_count == 0) {
        print "    /* Yours to write. */"
    } else {
        print "    /*\n     * Yours to write. Annotate each of these rules where you implement it:"
        for (i = 1; i <= tag_count; i++) {
            print "     * " (kind[tags[i]] == "GUARD" ? "rule_if(out, " tags[i] ", ...):" \
                                               : "rule(out, " tags[i] "):")
            wrap("     *     ", "     *     ", says[tags[i]])
        }
        print "     */"
    }
    if (head ~ /struct [a-z_]* [a-z]/) {
        match(head, /struct [a-z_]*/)
        print "    return (" substr(head, RSTART, RLENGTH) "){0};"
    } else if (head !~ /^void /) {
        print "    return 0;"
    }
}

function note_rules(line,    tag, is_mark)
{
    is_mark = line ~ /rule(_if)?\(|^ +(out, )?[A-Z]+_[0-9]/
    while (match(line, /[A-Z]+_[0-9]+[A-Z]?/)) {
        tag = substr(line, RSTART, RLENGTH)
        line = substr(line, RSTART + RLENGTH)
        if (tag in says) {
            print tag >> rules
            if (is_mark) {
                tags[++tag_count] = tag
            }
        }
    }
}

# Removes `static` from the function signature in `head`, so that other object files can
# call the function.
function open_head()
{
    sub(/^static /, "", head)
}

function begin_body(    is_ours)
{
    is_ours = is_in(functions, name)
    fate = "keep"
    if (compiled != "") {
        if (is_in(compiled, name)) {
            open_head()
            head = "__attribute__((weak)) " head
        } else if (is_ours || head !~ /^static /) {
            fate = "declare"
        }
    } else if (is_ours) {
        fate = "blank"
        tag_count = 0
        if (!has_comment) {
            printf "%s", contract[name]
        }
    } else if (is_in(given, name)) {
        fate = "declare"
    }
    if (fate != "keep") {
        is_cut[name "()"] = 1
        open_head()
    }
    print head (fate == "declare" ? ";" : "")
}

BEGIN {
    for (i = split(headers, header_list, " "); i > 0; i--) {
        read_contracts(header_list[i])
    }
}

{ sub(/[ \t\r]+$/, "") }
/\*\/$/ { comment_end = FNR }

# Treat an unindented line that contains "(" as the start of a function's signature.
head == "" && /^[a-z].*\(/ && !/;$/ {
    name = name_in($0)
    has_comment = comment_end == FNR - 1
    head = $0
    next
}
head != "" && !fate {
    if ($0 == "{") {
        begin_body()
    } else {
        head = head "\n" $0
        if (/;$/) {
            print head # a prototype: copy it unchanged
            head = ""
        }
        next
    }
}
fate && /^}/ {
    if (fate == "blank") {
        print_stub()
    }
    if (fate != "declare") {
        print
    }
    fate = head = ""
    next
}
fate == "blank" { note_rules($0) }
fate != "blank" && fate != "declare" { print }

# A function that went unnoticed would be handed out with its solution.
END {
    for (i = split(functions " " given, part, " "); i > 0 && compiled == ""; i--) {
        if (!(part[i] in is_cut)) {
            print "blank: " FILENAME " does not define all of these functions: " part[i] \
                " is missing, or its { and } are not alone on their lines." > "/dev/stderr"
            exit 1
        }
    }
}
