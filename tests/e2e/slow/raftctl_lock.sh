#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# shellcheck disable=SC2016 # expanded by the inner shells
# shellcheck disable=SC2317 # the cases are called by name
#
# raftctl_lock.sh [CASE] - tests of raftctl lock that wait for real timeouts.
# Without an argument, all cases run in parallel, each with its own server.

if (($# == 0)); then
    cases=(outage try_in_outage lingering long_suspension crash rotation
        revocation)
    running=()
    for name in "${cases[@]}"; do
        "$0" "$name" &
        running+=($!)
    done
    failed=0
    for child in "${running[@]}"; do
        wait "$child" || failed=1
    done
    exit $failed
fi

# shellcheck source-path=SCRIPTDIR source=../lib/e2e.bash
. "$(dirname "$0")/../lib/e2e.bash"
# shellcheck source-path=SCRIPTDIR source=../lib/lock.bash
. "$(dirname "$0")/../lib/lock.bash"

start_server() {
    start_cluster 1
    export RAFTCTL_SERVER=${http[1]}
}

start_server_with_tokens() {
    (umask 077 && "$RAFTD" --new-secrets >"$absolute_work/secrets")
    use_secrets_file "$absolute_work/secrets"
    start_server
}

# Adds a new admin token, deletes the old one, and waits until the server
# rejects the old one.
rotate_token() {
    local old
    old=$(grep ^admin "$absolute_work/secrets")
    "$RAFTD" --new-secrets | grep ^admin >>"$absolute_work/secrets"
    cp "$absolute_work/secrets" "$absolute_work/both"
    (umask 077 && grep -v "$old" "$absolute_work/both" >"$absolute_work/new")
    mv "$absolute_work/new" "$absolute_work/secrets"
    wait_until 10 rejects_token
    use_secrets_file "$absolute_work/secrets"
}

rejects_token() {
    request "http://${http[1]}/v1/kv/k"
    [[ $status == 403 ]]
}

# The only server goes down, so the holder loses the lock. A second client is waiting
# for the lock. It must outlast both the outage and the loss of its own session, and
# then run its command.
case_outage() {
    local standby session
    start_server
    start_lock_holder k : --ttl 10
    raftctl lock k touch "$absolute_work/took-over" 2>"$absolute_work/standby" &
    standby=$!
    wait_until 10 has_waiter
    kill_node 1
    expect_job_exit "no server answers" 76
    assert_matches "the reason" "$(<"$absolute_work/said")" \
        'raftctl: k: the lock is lost: raftctl could not renew the lock in time: no server*'
    wait_until 10 grep -q 'still waiting' "$absolute_work/standby" ||
        fail "the standby does not report that it is waiting: $(<"$absolute_work/standby")"
    start_node 1
    wait_ready 20
    for session in $(get_json_field 1 /v1/session/list ID); do
        request -XPUT "http://${http[1]}/v1/session/destroy/$session"
    done
    wait_for_exit $standby || fail "the standby does not take over"
    assert_equal "the standby's exit status" "$exit_code" 0
    [[ -e $absolute_work/took-over ]] || fail "the standby's command did not run"
}

# One of three servers is up: it responds, but there is no leader.
case_try_in_outage() {
    prepare_nodes 3
    start_node 1
    wait_until 10 is_up 1
    export RAFTCTL_SERVER=${http[1]}
    expect_raftctl '3:*' lock --try k echo never
    expect_raftctl '75:*still waiting*' lock --timeout 20 k echo never
}

# The job exits, but leaves behind a process that ignores SIGTERM.
case_lingering() {
    start_server
    # `expect_raftctl` reads the output until every writer has closed it, so it returns only once
    # raftctl has killed the background sleep.
    expect_raftctl '4:*still running: terminating them' \
        lock k bash -c 'set -m; trap "" TERM; sleep 200 & exit 4'
    expect_raftctl 0:free lock --try k echo free
}

case_long_suspension() {
    local ticks
    start_server
    start_ticking_holder k --ttl 10
    suspend_holder
    raftctl lock k true # succeeds when the holder's session has expired
    ticks=$(<"$absolute_work/ticks")
    resume_holder
    wait_for_exit "$holder_pid" || fail "raftctl keeps running"
    assert_matches "a long suspension" "$exit_code:$(<"$absolute_work/said")" \
        '76:*the lock is lost: raftctl was suspended*'
    assert_equal "the job does not resume" "$(<"$absolute_work/ticks")" "$ticks"
}

# When a holder crashes, its session expires. That must free the lock, and must keep any
# value that was written to the lock's key.
case_crash() {
    start_server
    start_lock_holder written 'raftctl put written data' --ttl 10
    { send_signal KILL "$holder_pid" && expect_job_exit "raftctl is killed" 137; } 2>/dev/null
    start_lock_holder k : --ttl 10
    { send_signal KILL "$holder_pid" && expect_job_exit "raftctl is killed" 137; } 2>/dev/null
    expect_raftctl 0:free lock --timeout 5m k echo free
    expect_raftctl 0:data get written
}

# A holder, a waiting client and a watch all survive the rotation of their token.
case_rotation() {
    local standby
    start_server_with_tokens
    start_lock_holder k : --ttl 10
    raftctl lock k true &
    standby=$!
    raftctl put watched before
    raftctl watch watched >"$absolute_work/watch" &
    wait_until 10 has_waiter
    wait_until 10 grep -q before "$absolute_work/watch"
    rotate_token
    sleep 8 # longer than the lock lasts without a renewal
    # This client's copy of the file has both tokens, with the old one first.
    expect_raftctl 0: --secrets "$absolute_work/both" put watched after
    wait_until 10 grep -q after "$absolute_work/watch" || fail "the watch missed a change"
    raftctl put watched last
    wait_until 10 grep -q last "$absolute_work/watch" || fail "the watch missed a change"
    send_signal TERM "$holder_pid"
    expect_job_exit "the job survives the rotation" 143
    wait_for_exit $standby || fail "the standby does not take over"
    assert_equal "the standby's exit status" "$exit_code" 0
}

# The holder's copy of the secrets file never gets the new token.
case_revocation() {
    start_server_with_tokens
    cp "$absolute_work/secrets" "$absolute_work/stale"
    start_lock_holder k : --ttl 10 --secrets "$absolute_work/stale"
    rotate_token
    expect_job_exit "the token is revoked" 76
    assert_matches "the reason" "$(<"$absolute_work/said")" '*the lock is lost: *403*'
}

"case_$1"
finish >"$work/verdict"
echo "$1: $(<"$work/verdict")"
