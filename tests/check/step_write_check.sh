#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# step_write_check.sh - checks `make step-write` in each installed debugger. Both kinds of
# write must reach the stops of "Debug the leader" (docs/tour.md) in order, and nothing may
# outlive the debugger. Part of `make step-check`.
# Environment: RAFTD (built for debugging), B (the build directory).
# shellcheck source-path=SCRIPTDIR source=../e2e/lib/e2e.bash
. "$(dirname "$0")/../e2e/lib/e2e.bash"

stops=$(sed -n '/^### Debug the leader/,/^##/s/^| .\([a-z_]*\)().*/\1/p' docs/tour.md)
[[ $stops ]] || fail "Debug the leader: the text lists no stops"
# step_write.sh keeps the server's data beside the program.
cp "$RAFTD" "$work/raftd"
mkfifo "$work/keyboard"

# Starts a session in its own process group, as a terminal does. The debugger runs the
# commands, and then reads from descriptor 7. The server must ignore the user's settings.
start_session() { # method, commands
    local command option=-ex arguments=(-nx -iex 'set width 0')
    [[ $DEBUGGER == gdb ]] || option=-o arguments=(-x)
    for command in "${@:2}"; do
        arguments+=("$option" "$command")
    done
    : >"$work/session"
    set -m
    METHOD=$1 RAFTD_SECRETS=$work/missing SHELL=/bin/false PYTHONHOME=/nonexistent \
        sh cmd/raftlab/step_write.sh "$work/raftd" \
        "${arguments[@]}" <"$work/keyboard" >>"$work/session" 2>&1 &
    session=$!
    set +m
    exec 7>"$work/keyboard"
}

await_output() { # pattern
    wait_until 15 grep -q "$1" "$work/session" ||
        fail "$DEBUGGER does not print $1: $(<"$work/session")"
}

# The data is deleted only after the debugger, the server and curl have ended.
data_is_deleted() { ! compgen -G "$work/step-write.*" >/dev/null; }

assert_nothing_is_left() { # how the session ended
    exec 7>&-
    wait_until 5 data_is_deleted || fail "$DEBUGGER: the server or its data outlives $1"
    wait "$session" || true
}

follow_write() { # method, the route's handler
    local stop commands=()
    for stop in $2 $stops; do
        commands+=("tbreak $stop" continue)
    done
    start_session "$1" "${commands[@]}" 'tbreak end_request' continue
    await_output 'curl received status 200'
    assert_nothing_is_left 'the end of its input'
    assert_equal "$DEBUGGER's stops for $1" \
        "$(sed -n -e 's/.*[Bb]reakpoint [0-9.]*, \([a-z_]*\) (.*/\1/p' \
            -e 's/.*frame #0: .* raftd.\([a-z_]*\)(.*/\1/p' "$work/session" | uniq)" \
        "$(printf '%s\n' begin_request "$2" "$stops" end_request)"
    echo "step: Debug the leader: $DEBUGGER follows a $1 in the order of the text"
}

# Presses Ctrl-C at the first breakpoint, while curl still waits, and kills the debugger.
interrupt_and_kill() {
    start_session POST
    await_output 'begin_request *(connection='
    ! data_is_deleted || fail "the server's data is not in $work"
    kill -INT -- "-$session"
    kill -KILL "$session"
    wait "$session" 2>/dev/null || true
    assert_nothing_is_left 'Ctrl-C and SIGKILL'
    echo "step: Debug the leader: a killed $DEBUGGER leaves nothing behind"
}

export DEBUGGER
for DEBUGGER in gdb lldb; do
    command -v "$DEBUGGER" >/dev/null || continue
    follow_write POST key_post
    follow_write PUT consul_kv_put
    interrupt_and_kill
done
