#!/bin/sh
# compile_commands.sh - prints a compilation database, from which clangd learns which files
# to index. The flags are in .clangd. Sample solutions of the labs are left out, because they
# define Raft's functions again.
set -eu

json_escaped() { sed 's/[\\"]/\\&/g'; }

for folder in raft kv net http cmd tests; do
    [ ! -d $folder ] || find $folder -name '*.c' ! -path '*/solutions/*' ! -path '*/labs/*'
done | json_escaped | TOP=$(pwd | json_escaped) awk '
    {
        printf "%s{\"directory\": \"%s\", \"file\": \"%s\", \"arguments\": [\"cc\", \"%s\"]}\n",
            (NR == 1 ? "[" : ","), ENVIRON["TOP"], $0, $0
    }
    END { print "]" }'
