# SPDX-License-Identifier: MIT
#
# mini.bash - adds servers of cmd/raftmini/ to the fixture in e2e.bash. Set $mini to the
# program. Node i is the server Si, whose files are in $work.
# shellcheck source-path=SCRIPTDIR source=e2e.bash
. "${BASH_SOURCE[0]%/*}/e2e.bash"

# Succeeds if another program listens on one of the ports from $1 to $1 + 12.
has_taken_port() {
    local p
    for ((p = $1; p <= $1 + 12; p++)); do
        ! { : <"/dev/tcp/$host/$p"; } 2>/dev/null || return 0
    done
    return 1
}

export NODES=3 HTTP_BASE=$((port + 1)) ELECTION_MS=250
while has_taken_port "$HTTP_BASE"; do HTTP_BASE=$((HTTP_BASE + 13)); done
for i in 1 2 3; do
    http[i]=$host:$((HTTP_BASE + i - 1)) log[i]=$work/S$i.said pid[i]=''
    : >"${log[i]}"
done

has_said() { grep -q -e "$2" "${log[$1]}"; } # node, regular expression

expect_said() { # node, regular expression
    wait_until 10 has_said "$@" || fail "S$1 does not say: $2"
    passed=$((passed + 1))
}

launch_mini() { # node
    : >"${log[$1]}"
    # shellcheck disable=SC2154 # the test sets it
    MINI_FILES=$work/S$1 "$mini" "$1" "$work" >>"${log[$1]}" 2>&1 &
    pid[$1]=$!
}

start_mini() { # nodes
    local i
    for i; do launch_mini "$i"; done
    for i; do expect_said "$i" 'starts as a follower'; done
}

kill_mini() { # nodes
    local i
    for i; do kill_node "$i"; done
}

write() { request -L "http://${http[$1]}/key" -d "$2"; } # node, body

is_read() { # node, key
    request -L "http://${http[$1]}/key/$2"
    [[ $status == 200 || $status == 404 ]]
}

# Reads until there is a result, and compares it.
expect_value() { # node, key, the value in JSON or "missing"
    wait_until 20 is_read "$1" "$2" || fail "a read of $2 at S$1: $status $body"
    [[ $status == 200 ]] || body="{\"$2\":missing}"
    assert_equal "the value of $2" "$body" "{\"$2\":$3}"
}

# ---- A whole cluster, as `make mini` runs it -------------------------------------

front='' # its process group

# Runs a command in a process group of its own, as a terminal does, and waits for three
# servers to start. Descriptor 4 is the keyboard, and the output goes to the log of node 1.
# Every process holds the output's pipe open, so $reader exits only when they all have.
start_make_mini() { # command
    local i
    [[ -p $work/keyboard ]] || mkfifo "$work/keyboard" "$work/screen"
    : >"${log[1]}"
    cat "$work/screen" >>"${log[1]}" &
    reader=$!
    set -m
    "$@" <"$work/keyboard" >"$work/screen" 2>&1 &
    front=$!
    set +m
    exec 4>"$work/keyboard"
    for i in 1 2 3; do expect_said 1 "S$i .*starts as a follower"; done
}

pid_of() { sed -n "s/^S$1 .*starts .*(pid \([0-9]*\).*/\1/p" "${log[1]}" | tail -n 1; } # node

# A terminal sends its signals to the whole group, and `kill` sends TERM to one process.
stop_make_mini() { # signal
    if [[ $1 == TERM ]]; then kill "$front"; else kill -"$1" -- "-$front"; fi
    wait_until 10 has_ended "$reader" 2>/dev/null || fail "some processes keep running after SIG$1"
    wait "$front" 2>/dev/null || true
    exec 4>&-
    front='' passed=$((passed + 1))
}

stop_all_processes() {
    local p
    exec 2>/dev/null
    for p in ${front:+"-$front"} $(jobs -rp); do
        kill -KILL -- "$p" || true
    done
    wait || true
}
