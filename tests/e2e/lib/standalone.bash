#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# shellcheck disable=SC2034,SC2154 # e2e.bash sets them, tests read them
#
# standalone.bash - functions for tests that start one-server clusters and change
# their membership. Source e2e.bash first.

# Short timeouts, because even a lone server elects itself only when its timer expires.
timing_flags=(--election-timeout 300-600 --heartbeat 50)

# Bootstraps a new one-server cluster on new ports, and waits until it is ready.
bootstrap_one_node_cluster() { # node
    prepare_node "$1"
    rm -rf "${directory[$1]}"
    start_with_flags "$1"
    wait_until 10 is_ready "$1" || fail "node $1 does not bootstrap a cluster"
}

# Asks a node to change the cluster's membership to exactly the given nodes.
change_membership() { # node to ask, the new members
    local node=$1
    shift
    request -XPUT "http://${http[node]}/cluster" -d "$(members_json "$@")"
}
# Checks that a linearizable read through the node eventually returns the value.
expect_key_value() { # node, key, value
    expect_eventual_body "$2 through node $1" "$3" \
        -L "http://${http[$1]}/key?key=$2&level=consistent"
}
