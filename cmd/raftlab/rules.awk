# rules.awk - shared by the other awk scripts. It parses the rule table in raft/rules.h,
# which must be the first input file, and provides line wrapping.

FILENAME == "raft/rules.h" {
    if (/^  X\(/) {
        split($0, part, /"/)
        tag = part[1]
        gsub(/^  X\(|,.*/, "", tag)
        all[++rule_count] = tag
        place[tag] = part[2]
        says[tag] = part[4]
        kind[tag] = part[3]
        gsub(/[ ,]/, "", kind[tag])
        prefix[tag] = tolower(part[2]) # the prefix of test names: Fig2:AE.5 gives fig2_ae5
        gsub(/\./, "", prefix[tag])
        sub(/:/, "_", prefix[tag])
        tag_of[prefix[tag]] = tag
    }
    next
}

# Returns the tag of the Raft rule that a test checks. The first two words of the test's
# name identify the rule. For example, "fig2_ae5" means Figure 2, AppendEntries, step 5,
# whose tag is AE_5.
function rule_of(test)
{
    match(test, /^[a-z0-9]*_[a-z0-9]*/)
    return tag_of[substr(test, 1, RLENGTH)]
}

# Returns the figure or section of a place: "Section 5.4.1" for Sec541 and for Sec541:UP.1.
function place_in_words(where)
{
    sub(/:.*/, "", where)
    if (sub(/^Sec/, "", where)) {
        gsub(/[0-9]/, ".&", where)
        return "Section " substr(where, 2)
    }
    return where ~ /^Fig/ ? "Figure " substr(where, 4) : "Dissertation, section " substr(where, 2)
}

# Prints text wrapped at 80 columns. The first line starts with head, the others with margin.
function wrap(head, margin, text,    words, count, i, line)
{
    count = split(text, words, " ")
    line = head words[1]
    for (i = 2; i <= count; i++) {
        if (length(line " " words[i]) > 80) {
            print line
            line = margin words[i]
        } else {
            line = line " " words[i]
        }
    }
    print line
}
