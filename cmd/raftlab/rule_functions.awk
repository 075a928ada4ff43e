# rule_functions.awk - finds the functions of a lab that take part in each Raft rule: those
# that name its tag, and their direct callers and callees. Prints "RULE<tab>NAME()" for each.
#   awk -f rule_functions.awk lab.txt SOURCE...

FILENAME == "lab.txt" {
    if ($1 == "ours") {
        gsub(/[()]/, "")
        our_count = split(substr($0, 6), ours, " ")
    }
    next
}

FNR == 1 || /^}/ { name = "" }

/^[a-z].*\(/ {
    name = $0
    sub(/ *\(.*/, "", name)
    sub(/.*[ *]/, "", name)
    next
}

# The lines of a body are indented further than those of a comment between functions.
name != "" && /^(  |\t)/ {
    rest = $0
    while (match(rest, /[A-Z]+_[0-9]+[A-Z]?|[a-z_0-9]+\(/)) {
        word = substr(rest, RSTART, RLENGTH)
        rest = substr(rest, RSTART + RLENGTH)
        if (sub(/\($/, "", word)) {
            calls[name, word] = 1
        } else {
            site_tag[++site_count] = word
            site_function[site_count] = name
        }
    }
}

END {
    for (i = 1; i <= our_count; i++) {
        for (k = 1; k <= site_count; k++) {
            site = site_function[k]
            takes_part = ours[i] == site || ((ours[i], site) in calls) || ((site, ours[i]) in calls)
            if (takes_part && !printed[site_tag[k], i]++) {
                print site_tag[k] "\t" ours[i] "()"
            }
        }
    }
}
