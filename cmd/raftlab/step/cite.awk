# cite.awk - prints a rule's tag, its place in the paper, and what it says.
#   awk -v wanted=LDR_3 -f rules.awk -f cite.awk raft/rules.h cmd/raftsim/web/rules.txt

# The web UI lists the rules by the boxes of Figure 2, as in "Rules for leaders: Fig2:LDR.1=...".
place[wanted] ~ /^Fig2:/ && $0 ~ (" " place[wanted] "[-=]") {
    box = $0
    gsub(/^Rules for | *[(:].*/, "", box)
    box = ", " toupper(substr(box, 1, 1)) substr(box, 2)
}

END {
    # A rule that the paper lacks ends with a sentence that says so, in parentheses.
    has_place = says[wanted] !~ /[.][)]$/
    print wanted (has_place ? " (" place_in_words(place[wanted]) box ")" : "") ": " says[wanted]
}
