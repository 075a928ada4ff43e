#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# merge_single_node_crash.sh - kills a server while it switches from its own cluster
# to another one. It must restart in one of the two, and the join request must be
# repeatable.
# shellcheck source-path=SCRIPTDIR source=lib/e2e.bash
. "$(dirname "$0")/lib/e2e.bash"
# shellcheck source-path=SCRIPTDIR source=lib/standalone.bash
. "$(dirname "$0")/lib/standalone.bash"

bootstrap_one_node_cluster 1
ours=$(cluster_id_of 1)
request -XPOST "http://${http[1]}/key" -d '{"before":"1"}'
assert_equal "a write" "$status" 200

# The delays only vary the step at which the kill lands. The checks must hold at every
# step, so the result does not depend on the machine's speed.
for ms in 000 010 020 040 080; do
    bootstrap_one_node_cluster 2
    own=$(cluster_id_of 2)
    in_background request -XPUT "http://${http[1]}/cluster" -d "$(members_json 1 2)"
    sleep "0.$ms"
    kill_node 2
    start_with_flags 2
    wait_until 10 is_up 2 || fail "killed after $ms ms: node 2 does not restart"
    request "http://${http[2]}/cluster"
    [[ $body == *"\"cluster\":\"$own\""* || $body == *"\"cluster\":\"$ours\""* ]] ||
        fail "killed after $ms ms: node 2 is in neither cluster: $status $body"
    wait_for_response
    [[ $status != 000 ]] || fail "killed after $ms ms: the request got no response"
    join_succeeds() { change_membership 1 1 2 && [[ $status == 200 ]]; }
    wait_until 20 join_succeeds || fail "killed after $ms ms: node 2 cannot join: $body"
    assert_equal "killed after $ms ms" "$(cluster_id_of 2):$(member_count 2)" "$ours:2"
    expect_key_value 2 before 1
    change_membership 1 1
    assert_equal "node 2 leaves again" "$status" 200
    kill_node 2
done

finish
