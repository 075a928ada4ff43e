#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# clients.sh - runs real Consul clients against the /v1 routes of three servers: on
# the leader, on a follower, and while leaders are killed. `make clients` installs the
# required packages first.
# shellcheck source-path=SCRIPTDIR source=../lib/e2e.bash
. "$(dirname "$0")/../lib/e2e.bash"
absolute_work=$(cd "$(dirname "$0")" && pwd)

# v1 NODE METHOD PATH [BODY]: sends a request, and sets $status and $body.
v1() {
    request "-X$2" -d "${4:-}" "http://${http[$1]}/v1/$3"
}

# new_session NODE [BODY]: creates a session, and sets $session to its ID.
new_session() {
    v1 "$1" PUT session/create "${2:-}"
    session=$(all_matches '"ID":"([^"]*)"' "$body")
}

# Like v1, but succeeds only on status 200. It also tolerates 500, which a server sends
# after waiting two seconds for a leader. Any other status fails the test.
v1_succeeds() {
    v1 "$@"
    assert_matches "$2 $3 without a leader: $body" "$status" '[25]00'
    [[ $status == 200 ]]
}

start_cluster 3

# ---- A session and a blocking query survive the leader's death -----------------
new_session "$leader" '{"TTL":"10s","Behavior":"delete"}'
expiring=$session
v1 "$leader" PUT "kv/expiring?acquire=$expiring"
assert_equal "acquiring a lock" "$body" true
v1 "$follower" GET kv/held
in_background v1 "$follower" GET "kv/held?wait=15s&index=$(response_header x-consul-index)"
start_time=$SECONDS # the next leader restarts every session's TTL
kill_node "$leader"
wait_until 10 v1_succeeds "$follower" PUT kv/held x || fail "no leader was elected"
wait_for_response
assert_equal "the blocking query after its key was written: $body" "$status" 200
start_node "$leader"
wait_ready 20 || fail "the old leader did not become ready again"
find_leader || fail "no leader was elected"

# ---- A follower gives the same responses as the leader -------------------------

# responses_of NODE: sends each request of the file `requests`, whose lines have the
# form STATUS METHOD PATH [BODY], and prints the responses.
responses_of() {
    local expected method path sent a
    new_session "$1"
    a=$session
    new_session "$1"
    while read -r expected method path sent; do
        path=${path//SESSION_A/$a} path=${path/t0/t$1}
        v1 "$1" "$method" "${path//SESSION_B/$session}" "$sent"
        assert_equal "node$1: $method $path: $body" "$status" "$expected"
        echo "$method $path $body"
    done <"$absolute_work/requests" >"$work/lines"
    # Mask the session IDs, and the numbers in keys, indexes and server names.
    sed -E 's/[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/ID/g; s/[0-9]+/N/g' \
        "$work/lines"
}
responses_of "$leader" >"$work/leader"
responses_of "$follower" >"$work/follower"
diff "$work/leader" "$work/follower" || fail "the follower's responses differ"

for i in "$leader" "$follower"; do
    for client in "/usr/bin/python3 $absolute_work/with_python.py" \
        "node $absolute_work/with_npm.js"; do
        $client "${http[i]#*:}" </dev/null >"$work/output" 2>&1 ||
            fail "$client at node$i: $(cat "$work/output")"
        passed=$((passed + 1))
    done
done

# ---- An idempotent write takes effect once, on /key and /store too -------------
new_session "$follower"
number=0
# write_first NODE ROUTE: writes "first", with the current sequence number.
write_first() {
    request -L -H "Idempotency-Key: $session:$number" \
        -d '{"key":"once","value":"first"}' "http://${http[$1]}$2"
    assert_equal "$2, sequence number $number: $body" "$status" 200
}
for route in /key /store; do
    number=$((number + 1))
    write_first "$leader" "$route"
    v1 "$leader" PUT kv/once second
    write_first "$follower" "$route"
    v1 "$follower" GET 'kv/once?raw'
    assert_equal "$route: the value after a repeated write" "$body" second
done

# ---- A lock delay ends, and a session that is not renewed expires ---------------
new_session "$leader"
other=$session
new_session "$leader" '{"LockDelay":"2s"}'
# When a lock holder's session ends, nobody can acquire the lock for its LockDelay.
v1 "$leader" PUT "kv/late?acquire=$session"
destroyed=$SECONDS
v1 "$leader" PUT "session/destroy/$session"
expect_eventual_body "acquiring a lock after its delay" true \
    -XPUT -d '' "http://${http[follower]}/v1/kv/late?acquire=$other"
((SECONDS - destroyed >= 2)) || fail "the lock was acquired during its delay"
key_is_deleted() {
    v1 "$follower" GET kv/expiring
    [[ $status == 404 ]]
}
wait_until 30 key_is_deleted || fail "the session did not expire: $body"
# A session expires after twice its TTL of 10 s.
((SECONDS - start_time >= 19)) || fail "the session expired after only $((SECONDS - start_time)) s"
v1 "$leader" GET "session/info/$expiring"
assert_equal "the expired session's info" "$body" '[]'

# ---- All clients keep working while leaders are killed -------------------------
clients=()

# start_client NAME COMMAND...: starts a client, which prints its progress to NAME.done.
start_client() {
    local name=$1
    shift
    : >"$work/$name.done" # the client may be slow to start
    "$@" "${http[@]#*:}" </dev/null >>"$work/$name.done" 2>>"$work/$name.err" &
    clients+=($!)
}
all_made_progress() {
    local i file
    for i in "${clients[@]}"; do
        is_running "$i" || fail "a client has exited: $(tail -n 5 "$work"/*.err)"
    done
    for file in "$work"/*.done; do
        [[ -s $file ]] || return 1
    done
}
# Waits until every client has made new progress.
await_clients() {
    local file
    for file in "$work"/*.done; do
        : >"$file"
    done
    wait_until 20 all_made_progress || fail "a client hangs: $(wc -c "$work"/*.done)"
}
start_client load /usr/bin/python3 "$absolute_work/load.py"
load=$!
start_client python /usr/bin/python3 "$absolute_work/with_python.py"
python=$!
start_client npm node "$absolute_work/with_npm.js"
npm=$!
for _ in 1 2 3; do
    await_clients
    find_leader || fail "no leader was elected"
    kill_node "$leader"
    await_clients
    start_node "$leader"
    wait_ready 20 || fail "node$leader did not become ready again"
done
await_clients
kill_child "$python"
kill_child "$npm"
send_signal TERM "$load" # load.py now checks its results
wait_for_exit "$load" || fail "load.py did not exit on SIGTERM"
assert_equal "exit code of load.py: $(tail -n 5 "$work/load.err")" "$exit_code" 0
cat "$work/load.err"

# All servers must have the same keys, indexes and locks.
find_leader || fail "no leader was elected"
for i in 1 2 3; do
    wait_until 10 caught_up "$i" || fail "node$i did not catch up"
    v1 "$i" GET 'kv/?recurse&stale'
    echo "$body" >"$work/map$i"
    cmp "$work/map1" "$work/map$i" || fail "node1 and node$i differ"
done

# ---- Without a quorum, only stale reads succeed ----------------------------------
kill_node "$leader"
kill_node "$follower"
last=$((6 - leader - follower))
for what in 'PUT kv/once third' 'GET kv/once' "PUT session/renew/$other"; do
    start_time=$SECONDS
    # shellcheck disable=SC2086 # split into arguments
    v1 "$last" $what
    assert_equal "$what without a majority: $body" "$status" 500
    ((SECONDS > start_time)) || fail "$what failed without waiting for a leader"
done
v1 "$last" GET 'kv/once?stale&raw'
assert_equal "a stale read" "$body" second
finish
