# sanitize.awk - reduces a sanitizer's report to the lines of the student's files.
#   awk -f sanitize.awk lab.txt REPORT
#
# For a memory error, the first line begins with "a memory error". For a crash, a failed
# assertion or an endless loop, it begins with "Your code stops". Otherwise it prints nothing.

function meaning_of(kind)
{
    if (kind == "heap-use-after-free") {
        return "memory is used after it was freed"
    }
    if (kind == "double-free") {
        return "memory is freed twice"
    }
    if (kind == "free") {
        return "a pointer is freed that was never allocated"
    }
    if (kind ~ /^stack-use-after-/) {
        return "a pointer to a local variable is used after that variable is gone"
    }
    if (kind ~ /buffer-(over|under)flow$|^negative-size-param$/) {
        return "an access goes outside its array"
    }
    return kind ~ /-param-overlap$/ ? "the source and the destination of a copy overlap" : ""
}

function print_source(file, number,    text)
{
    while (number > 0 && (getline text < file) > 0) {
        number--
    }
    close(file)
    gsub(/^[ \t]+|[\001-\037]/, "", text)
    print "      " text
}

function begin_stack(text)
{
    if (heading ~ /It happens/ && !shown && supplied != "") {
        print "  It happens in the supplied code, in " supplied "."
    }
    heading = text
    shown = 0
}

BEGIN { begin_stack("Your code stops at") }

FILENAME == "lab.txt" {
    if ($1 == "file") {
        name = $2
        sub(/.*\//, "", name)
        path[name] = $2
    }
    next
}

# UndefinedBehaviorSanitizer explains the abort whose stack follows.
sub(/.*: runtime error: /, "") { begin_stack("Your code stops (" $0 ") at") }

sub(/.*ERROR: AddressSanitizer: (attempting )?/, "") {
    sub(/:$/, "", $1)
    is_memory_error = meaning_of($1) != ""
    if (is_memory_error) {
        print "a memory error: " meaning_of($1) "."
    }
    begin_stack(is_memory_error ? "  It happens at" : "Your code stops (" $1 ") at")
}

/^freed by thread/ { begin_stack("  The memory was freed at"); is_freed = 1 }
/allocated by thread/ { begin_stack(is_freed && shown ? "" : "  The memory was allocated at") }
/is located in stack of thread/ { begin_stack("  The variable is local to the function at") }
/<== Memory access/ && match($0, /'[^']*'/) { print "  Its name is " substr($0, RSTART, RLENGTH) "." }

heading != "" && shown < 3 && sub(/.*#[0-9]+ 0x/, "") {
    name = $NF
    sub(/.*\//, "", name)
    if (split(name, part, ":") >= 2 && (part[1] in path)) {
        caller = is_memory_error ? "    called from" : "  called from"
        printf "%s %s:%d, in %s()\n", (shown++ ? caller : heading), path[part[1]], part[2], $3
        if (shown == 1 && heading !~ /local/) {
            print_source(path[part[1]], part[2] + 0)
        }
    } else if ($2 == "in" && $3 !~ /^_|^(mem[a-z]*|free)$/ && supplied_count++ < 3) {
        supplied = supplied (supplied == "" ? "" : ", called from ") $3 "()"
    }
}

END { begin_stack("") }
