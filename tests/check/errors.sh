#!/bin/sh
# errors.sh - checks that the manual describes the server's HTTP errors correctly.
#
# docs/http-api.md must list exactly the codes of http/response/error_table.h, with their
# statuses and outcomes. docs/consistency.md tells clients to look for certain phrases
# in responses, and each of those must appear in test_http_errors.c.
set -eu

defined=$(sed -n 's/^ERROR([A-Z0-9_]*, "\([a-z0-9_]*\)", \([0-9]*\), \([A-Z_]*\),.*/\1 \2 \3/p' \
    http/response/error_table.h | awk '{ sub("_", "-", $3); print $1, $2, tolower($3) }' | sort -u)
listed=$(sed -n '/^### Error codes/,/^### [^E]/p' docs/http-api.md | tr -d '` ' |
    awk -F'|' '$3 ~ /^[0-9]/ { n = split($3, status, ",")
        for (i = 1; i <= n; i++) print $2, status[i], $4 }' | sort -u)
if [ -z "$defined" ] || [ "$defined" != "$listed" ]; then
    echo "check-docs: only one of http/response/error_table.h and docs/http-api.md has these errors:"
    printf '%s\n%s\n' "$defined" "$listed" | sort | uniq -u
    exit 1
fi

test=tests/unit/http/test_http_errors.c
phrases=$(tr -s ' \n' ' ' <docs/consistency.md | grep -oE '(contains|begins) "[^"]*"')
echo "$phrases" | while read -r _ phrase; do
    grep -qF "$phrase" $test || {
        echo "check-docs: docs/consistency.md quotes $phrase, which $test does not check"
        exit 1
    }
done
