#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# drill.sh - runs both drills of "Rehearse a recovery" in docs/recovery.md, beside a cluster
# that is taking writes. That cluster must fail no write, and keep its members.
# shellcheck source-path=SCRIPTDIR source=lib/e2e.bash
. "$(dirname "$0")/lib/e2e.bash"

link_programs
[[ $work == /* ]] || work=$PWD/$work
"$RAFTD" --new-secrets >"$work/secrets"
use_secrets_file "$work/secrets"
timing_flags=(--election-timeout 5000-6000 --heartbeat 100) # an election would fail a write
start_cluster 3
servers=${http[1]},${http[2]},${http[3]}
members=$(get_json_field "$leader" /cluster raft)
expect_eventual_body "the first write" true -XPUT "http://${http[leader]}/v1/kv/k" -d real
raftctl --server "$servers" backup "$work/raftd.snap" >/dev/null
wait_until 10 caught_up "$follower" || fail "node $follower does not catch up"

# The drill's folder is made in $work, and its servers get the ports of nodes 4 to 6.
to_local=(-e 's:/var/tmp/::' -e 's:/var/backups:..:' -e "s:/var/lib/raftd/node2:../node$follower:")
for i in 1 2 3; do
    prepare_node $((i + 3))
    to_local+=(-e "s/127.0.0.1:818$i/${http[i + 3]}/g" -e "s/127.0.0.1:918$i/${raft[i + 3]}/g")
done
# shellcheck disable=SC2016 # the backticks are Markdown
sed -n '/^## Rehearse a recovery/,/^## /p' docs/recovery.md | sed "${to_local[@]}" |
    awk '/```$/ {on = 0} on {print block, $0} /```sh$/ {on = 1; block++}' >"$work/blocks"
block() { sed -n "s/^$1 *//p" "$work/blocks"; } # number

systemctl() { # verb, unit
    if [[ $1 == stop ]]; then
        stop_node "$follower"
    else
        RAFTD_SECRETS=$work/secrets RAFTD_HTTP_WORKERS=40 start_node "$follower"
    fi
}

write_until_told() { # prints the status of each write
    until [[ -e $work/enough ]]; do
        request -XPUT "http://${http[leader]}/v1/kv/load" -d 1
        echo "$status"
        sleep 0.05
    done
}

is_whole() { [[ $(raftctl status --check 2>&1 | grep -c '^copy[123] ') == 3 ]] && raftctl status --check >/dev/null; }

# Steps 3 and 4 get a shell of their own, whose jobs are only the drill's servers.
start_check_and_stop() (
    trap 'kill $(jobs -p) 2>/dev/null || true' EXIT
    export RAFTD_HTTP_WORKERS=10 RAFTD_ELECTION_TIMEOUT=1000-2000
    eval "$(block 4 | grep -v '^raftctl')"
    wait_until 20 is_whole || fail "the drill's cluster is not healthy: $(tail -n 5 log?)"
    raftctl get k >value
    eval "$(block 5)"
)

drill() { # the number of the block that makes the copy
    cd "$work"
    # The operator's shell may have the variables of a real server.
    export RAFTD_SECRETS=$work/secrets RAFTD_JOIN=$servers RAFTCTL_SERVER=$servers
    eval "$(block 1 && block "$1")" >/dev/null
    start_check_and_stop
    assert_equal "the value in the copy" "$(<value)" real
}

write_until_told >"$work/statuses" &
writer=$!
drill 2
drill 3
touch "$work/enough"
wait "$writer"
assert_equal "the statuses of the real cluster's writes" "$(sort -u "$work/statuses")" 200
wait_until 10 has_members "$follower" 3 || fail "node $follower does not return"
assert_equal "the real cluster's members" "$(get_json_field "$leader" /cluster raft)" "$members"
finish
