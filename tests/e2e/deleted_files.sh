#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# deleted_files.sh - deletes the files of running servers. A server rebuilds deleted
# files from memory. If its whole directory is gone, it stops acknowledging writes, but
# still serves backups.
# shellcheck source-path=SCRIPTDIR source=lib/e2e.bash
. "$(dirname "$0")/lib/e2e.bash"

body_matches() { # node, path, pattern
    request "http://${http[$1]}$2"
    # shellcheck disable=SC2053 # $3 is a pattern
    [[ $body == $3 ]]
}
has_logged() { grep -q "$2" "${log[$1]}"; } # node, text
put_succeeds() { # node, key
    request -XPUT -d v "http://${http[$1]}/v1/kv/$2"
    [[ $status == 200 ]]
}
reports_missing_directory() { body_matches "$1" /readyz '*the data directory is gone*'; }
delete_directory() { # node
    send_signal STOP "${pid[$1]}" # so that it cannot recreate a file while rm runs
    rm -r "${directory[$1]}"
    send_signal CONT "${pid[$1]}"
    wait_until 10 reports_missing_directory "$1" || fail "node $1 does not notice: $body"
}
# Requests time out early here, so those that must succeed are repeated.
backup_succeeds() { # node
    status=$(curl -s -m 60 -o "$work/backup" -w '%{http_code}' \
        "http://${http[$1]}/cluster/backup") && [[ $status == 200 ]]
}
back_up() { # node
    wait_until 2 backup_succeeds "$1" || fail "backup from node $1: $status"
    passed=$((passed + 1))
}

timing_flags=(--election-timeout 300-600 --heartbeat 50 --request-timeout 1000)
start_cluster 3 --lab
wait_until 10 put_succeeds "$leader" first || fail "no write: $body"

# ---- A follower's log files are deleted ----------------------------------------

rm "${directory[follower]}"/log-*
wait_until 10 has_logged "$follower" 'the damage has been repaired' ||
    fail "the log is not repaired"
has_logged "$follower" 'level=error.*a file is damaged.*log-00000001' ||
    fail "the damaged file is not named"
wait_until 10 body_matches "$follower" /metrics \
    '*raftd_disk_damage_total 1*raftd_disk_damaged 0*' ||
    fail "the metrics do not show the repair"

# ---- The leader's directory is deleted -----------------------------------------

# The leader also cannot reach one follower. The other follower can, and so the two
# of them are a healthy majority.
find_leader
first=$leader
cut_link() { # from node, to node
    request -XPUT -d "{\"cut\":[\"node$2\"]}" "http://${http[$1]}/lab"
    assert_equal "cutting the link" "$status" 200
}
cut_link "$first" "$follower"
cut_link "$follower" "$first"
# This transfer times out. By then, the leader knows that the follower is silent.
request -d "{\"to\":\"node$follower\"}" "http://${http[first]}/cluster/transfer"
assert_matches "a transfer over the cut link" "$status" '5??'
delete_directory "$first"
assert_equal "/readyz" "$status" 503
body_matches "$first" /cluster/why '*the data directory is gone*' || fail "/cluster/why: $body"
body_matches "$first" /metrics '*raftd_disk_damaged 1*' || fail "the metric is not set"
has_new_leader() { try_find_leader && ((leader != first)); }
wait_until 10 has_new_leader || fail "node $first remains leader"
wait_until 10 put_succeeds "$leader" second || fail "no write with two healthy servers: $body"

# ---- A second directory is deleted, and the cluster is restored from a backup ---

find_leader
last=$leader
wait_until 10 responds_200 "$last" /v1/kv/second || fail "the write cannot be read"
# The node numbers add up to 6, so this kills the third node.
kill_node $((6 - first - last))
request -XPUT -d v "http://${http[last]}/v1/kv/unsafe"
assert_matches "a write that only the leader's disk has" "$status" '5??'
delete_directory "$last"
kill_node "$first"
has_no_leader() { body_matches "$1" /metrics '*raft_has_leader 0*'; }
wait_until 10 has_no_leader "$last" || fail "node $last remains leader"
back_up "$last"
back_up "$last"
stop_node "$last"

peers=${raft[last]}
run_raftd --restore "$work/backup" -raddr "${raft[last]}" "${directory[last]}"
assert_equal "exit code of the restore" "$exit_code" 0
start_node "$last"
wait_until 10 is_ready "$last" || fail "the restored server does not become ready"
wait_until 2 body_matches "$last" '/v1/kv/?keys' '*first*second*' || fail "the backup holds $body"

# ---- The directory of a one-server cluster is deleted --------------------------

wait_until 10 put_succeeds "$last" third || fail "no write after the restore: $body"
delete_directory "$last"
write_is_decided() { put_succeeds "$last" unsafe || [[ $body == *'data directory is gone'* ]]; }
wait_until 2 write_is_decided || true
assert_matches "a write" "$status $body" '5?? *data directory is gone*'
back_up "$last"
grep -q third "$work/backup" || fail "the backup lacks the last write"
finish
