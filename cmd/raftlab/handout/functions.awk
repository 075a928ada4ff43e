# functions.awk - reads docs/labs.md, and prints the functions to write in each lab. Each
# line has a lab number, a file and its functions: "1 raft/election.c: win_with_majority() ...".
#
# A function that went unnoticed would be handed out with its solution. So the script
# fails on a list in any other form than one line per file.

{ sub(/[ \t\r]+$/, "") }
/^## Lab [0-9]+:/ { lab = $3 + 0 }

/^#/ || (follows_blank && /^[^ \t]/) { in_list = 0 }
/^[ \t]*([-*+]|[0-9]+[.)])[ \t]+[`*]*[a-z_0-9\/]*\.c[`*]*( ?:|$| `)/ { in_list = 1 }
{ follows_blank = NF == 0 }

in_list && NF {
    if ($0 !~ /^- `?[a-z_\/]*\.c`?: /) {
        print FILENAME ":" FNR ": list the functions of each file on one line, as in" \
            " \"- `raft/log.c`: `first()`, `second()`\"" > "/dev/stderr"
        exit 1
    }
    gsub(/[`,]/, "")
    print lab, substr($0, 3)
}
