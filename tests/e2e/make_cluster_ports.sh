#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# make_cluster_ports.sh - tests two local clusters that want the same ports, as those of
# two students on a shared machine do.
# shellcheck source-path=SCRIPTDIR source=lib/e2e.bash
. "$(dirname "$0")/lib/e2e.bash"

link_programs
export RAFTD NODES=2
unset HTTP_BASE RAFT_BASE ALSO_BASE
first=$((port + 1)) second=$((port + 21))

cluster() { # owner, subcommand, optional first HTTP port; sets $exit_code and $output
    exit_code=0
    output=$(CLUSTER_DIR=$work/$1 HTTP_BASE=${3:-} RAFT_BASE=${3:+$(($3 + 10))} \
        bash cmd/raftd/cluster.sh "$2" 2>&1) || exit_code=$?
}
expect() { # pattern for "exit code:output", arguments of cluster
    cluster "${@:2}"
    assert_matches "${*:2}" "$exit_code:$output" "$1"
}
stop_all_processes() {
    [[ ! -e $work/hidden.pid ]] || mv "$work/hidden.pid" "$work/ann/node1.pid"
    cluster ann down
    cluster bob down
    cluster copy down
}
write_owner() { expect_eventual_body "a write" true -XPUT -d "$2" "http://$host:$1/v1/kv/owner"; }
expect_owner() { # first HTTP port, owner
    expect_eventual_body "node1" "$2" -L "http://$host:$1/key?key=owner"
    expect_eventual_body "node2" "$2" -L "http://$host:$(($1 + 1))/key?key=owner"
}

# ---- Ann takes the ports just after Bob has found them free --------------------
cat >"$work/late-raftd" <<'END'
#!/usr/bin/env bash
: >"$0.waits"
until [[ -e $0.go ]]; do sleep 0.05; done
exec raftd "$@"
END
chmod +x "$work/late-raftd"
RAFTD=$work/late-raftd expect "1:cluster: port $first of node1 is in use*
  make cluster-up CLUSTER_DIR=*bob NODES=2 HTTP_BASE=* RAFT_BASE=*" bob up "$first" &
bob=$!
wait_until 10 test -e "$work/late-raftd.waits" || fail "Bob starts no server"
expect '0:*' ann up "$first"
: >"$work/late-raftd.go"
wait "$bob"
[[ ! -e $work/bob/node2.log ]] || fail "Bob started node2 before node1 had its ports"
write_owner "$first" ann

# ---- A running cluster does not start a second time, on any ports --------------
mkdir -p "$work/copy/node1"
cp "$work/ann/shape" "$work/copy"
cp "$work/ann/node1/identity" "$work/copy/node1"
refusal="1:cluster: port $first of node1 is in use*stop that server first"
expect "$refusal" copy up
expect "$refusal" copy up "$second"
expect '1:*node1 is already running*' ann/ up "$second" # another spelling of the directory

# ---- The status shows a server without a pid file only if it is one's own ------
mv "$work/ann/node1.pid" "$work/hidden.pid"
expect '0:*node1 * - [LFC]*node2*' ann status
mv "$work/hidden.pid" "$work/ann/node1.pid"
expect '0:*' ann down
expect '0:*' bob up "$first"
write_owner "$first" bob
expect "0:*node1 * - down *node2 * - down *another cluster*$host:$first *" ann status

# ---- A cluster moves to other ports with its data, and remembers them ----------
expect "1:cluster: port $first of node1 is in use*
  make cluster CLUSTER_DIR=*ann NODES=2 HTTP_BASE=*" ann run
# The suggested ports may be reserved for another test. `make laptops` uses them.
expect "0:*curl -L http://$host:$second/key *" ann up "$second"
expect_owner "$second" ann
expect_owner "$first" bob
expect '0:*' ann down
expect "0:*curl -L http://$host:$second/key *" ann up
expect_owner "$second" ann
finish
