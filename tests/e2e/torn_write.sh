#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# torn_write.sh - tests a restart after a crash has left part of a record at the end of
# the log. The server must discard that record, and warn once. The warning must say that
# data may be lost, because an acknowledged record that was corrupted later would look
# the same.
# shellcheck source-path=SCRIPTDIR source=lib/e2e.bash
. "$(dirname "$0")/lib/e2e.bash"
# shellcheck source-path=SCRIPTDIR source=lib/standalone.bash
. "$(dirname "$0")/lib/standalone.bash"

start_again() {
    start_with_flags 1
    wait_until 10 is_ready 1 || fail "node 1 does not become ready again"
}

bootstrap_one_node_cluster 1
request "http://${http[1]}/key" -d '{"k":"v"}'
assert_equal "a write" "$status" 200
stop_node 1
# Simulate a crash in which only the last sector of a batch reached the disk.
printf torn | dd of="${directory[1]}/log-00000001" bs=1 seek=8192 conv=notrunc 2>/dev/null
start_again
expect_key_value 1 k v
warning='discarded an incomplete or corrupt record'
output=$(grep -F "$warning" "${log[1]}") || true
assert_matches "the warning" "$output" \
    '*level=warn*may be lost*next="check*" file=log-00000001 offset=[1-9]* bytes=[1-9]*'
offset=${output##*offset=}
assert_equal "the discarded bytes end after the four torn ones" \
    $((${offset%% *} + ${output##*bytes=})) 8196

stop_node 1
start_again
assert_equal "the warning is not repeated at the next start" "$(grep -cF "$warning" "${log[1]}")" 1
finish
