# sites.awk - prints FILE:LINE for each statement that implements a rule.
#   awk -v tag=AE_3 -f sites.awk SOURCE...
#
# The core passes the tag to rule() or rule_if(), and names a safety property in an
# assertion. The two short Rafts, and students' versions of them, name the rule in a comment
# in or before the statement. A mention within a sentence counts only if there is no other.

FNR == 1 { in_heading = 1; in_comment = depth = 0; pending = "" }
/#include/ { in_heading = 0 }

# Returns the line without its comments, which may span several lines.
function code_of(line,    code)
{
    while (in_comment ? match(line, /\*\//) : match(line, /\/[*\/]/)) {
        if (!in_comment) {
            code = code substr(line, 1, RSTART - 1)
        }
        if (substr(line, RSTART, 2) == "//") {
            return code
        }
        in_comment = !in_comment
        line = substr(line, RSTART + 2)
    }
    return in_comment ? code : code line
}

{ code = code_of($0) }

FILENAME !~ /\/(figure2|paper)\// {
    if (code ~ /(rule|rule_if|raft_assert_or) *\(/) {
        call_line = FNR
    }
    if ((code " ") ~ ("(^[ \t]*|, *|Fig3:)" tag "[ ,):]") && code !~ /rule_limit/) {
        print FILENAME ":" (call_line ? call_line : FNR)
    }
    if (code ~ /;/) {
        call_line = 0
    }
    next
}

!in_heading && !/Yours to write/ && (" " $0 " ") ~ ("[^A-Z]" tag "[^0-9A-Z]") {
    pending = $0 ~ (tag ":|/[*/] *" tag) ? "label" : "mention"
}
pending != "" && depth > 0 && code ~ /[a-z]/ {
    sites[pending] = sites[pending] FILENAME ":" FNR "\n"
    pending = ""
}
{ depth += gsub(/[{]/, "", code) }
code ~ /[}]/ {
    depth -= gsub(/[}]/, "", code)
    pending = depth > 0 ? pending : ""
}

END { printf "%s", ("label" in sites ? sites["label"] : sites["mention"]) }
