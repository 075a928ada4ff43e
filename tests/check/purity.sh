#!/bin/sh
# purity.sh - checks that the Raft core does no I/O and has no global state. core.o is
# the whole core linked into one object. It may call only the mem* functions,
# raft_realloc(), raft_free() and raft_panic(), and may have no writable data.
#   purity.sh core.o
set -eu

core=$1
allowed='^(mem(cpy|move|set|cmp|chr)|raft_realloc|raft_free|raft_panic)$'
status=0

undefined=$(nm -u "$core")
symbols=$(objdump -t "$core")
if ! echo "$undefined" | grep -q ' raft_panic$' ||
    ! echo "$symbols" | grep -q '\.text.* raft_step$'; then
    echo "purity: nm and objdump do not show the core's symbols in $core"
    exit 1
fi

# _GLOBAL_OFFSET_TABLE_ is the linker's name for a table, not a call.
foreign=$(echo "$undefined" | awk '{print $NF}' |
    grep -Ev "$allowed" | grep -v '^_GLOBAL_OFFSET_TABLE_$' || true)
if [ -n "$foreign" ]; then
    echo "purity: the core calls forbidden functions:"
    for name in $foreign; do
        echo "  $name"
    done
    status=1
fi

# .data.rel.ro holds constant tables of pointers, and is read-only once loaded.
writable=$(echo "$symbols" | awk '
    $1 ~ /^[0-9a-f]+$/ && NF >= 5 {
        section = $(NF - 2); size = $(NF - 1)
        if (section ~ /^(\.data|\.bss|\.tdata|\.tbss|\*COM\*)/ &&
            section !~ /^\.data\.rel\.ro/ && size !~ /^0+$/) {
            print $NF " in " section
        }
    }')
if [ -n "$writable" ]; then
    echo "purity: the core has writable data:"
    echo "$writable" | sed 's/^/  /'
    status=1
fi

[ "$status" -ne 0 ] || echo "purity: the core is pure"
exit "$status"
