#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# replace_members.sh - replaces all three members in one request while eight clients
# write, and checks that no acknowledged write is lost.
# shellcheck source-path=SCRIPTDIR source=lib/e2e.bash
. "$(dirname "$0")/lib/e2e.bash"
# shellcheck source-path=SCRIPTDIR source=lib/writers.bash
. "$(dirname "$0")/lib/writers.bash"

start_cluster 3
for i in 4 5 6; do start_uninitialized "$i"; done
for i in 4 5 6; do wait_until 10 is_up "$i" || fail "node $i is not up"; done
old=${http[1]},${http[2]},${http[3]}
new=${http[4]},${http[5]},${http[6]}
start_writers --targets "$old,$new" --verify-targets "$new"
wait_for_writes 1 100

request -XPUT "http://${http[2]}/cluster" -d "$(members_json 4 5 6)"
assert_equal "replacing all three members" "$status" 200
for i in 1 2 3; do
    kill_node "$i"
done
wait_for_writes 4 100
stop_and_verify_writers
echo "$(writers_stat operations) writes, $(writers_stat gap_ms) ms in the longest gap between two"
finish
