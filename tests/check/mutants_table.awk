# mutants_table.awk - prints the table for docs/mutants.md. Its arguments are the file
# of search results, followed by the mutants. Each search result is a line of the form
# "mNN random|explore RESULT".

function result_of(search) {
    return (number, search) in searched ? searched[number, search] : "not run"
}

function finish() {
    if (number == "") {
        return
    }
    printf "| %s | %s | %s | %s | %s | %s |\n", \
        number, says, place, (scenarios == "" ? "–" : scenarios), \
        result_of("random"), result_of("explore")
}

BEGIN {
    print "| # | Planted bug | Section of the paper | Scenarios |" \
        " Randomized simulation | Model checking |"
    print "|---|---|---|---|---|---|"
}

FILENAME == ARGV[1] {
    what = $0
    sub(/^[^ ]+ +[^ ]+ +/, "", what)
    searched[$1, $2] = what
    next
}

FNR == 1 {
    finish()
    number = FILENAME
    sub(/.*\//, "", number)
    sub(/-.*/, "", number)
    says = place = scenarios = ""
}

/^says: / { says = substr($0, 7) }
/^place: / { place = substr($0, 8) }

/^shown-by: / && $2 != "none:" {
    for (i = 2; i <= NF; i++) {
        scenarios = scenarios (scenarios == "" ? "" : " ") "`" $i "`"
    }
}

END { finish() }
