# shellcheck shell=bash
# SPDX-License-Identifier: MIT
# shellcheck disable=SC2034,SC2154 # it shares variables with lib.sh and bench_peers.sh
#
# systems.sh - how bench_peers.sh starts, queries and loads each system. The variable
# `system` selects one: raftd, etcd, consul, or baseline (another build of raftd).

value=$(printf 'v%.0s' {1..64})
printf %s "$value" >"$work/value"
# etcd's PutRequest and RangeRequest for the key "bench", as gRPC messages: a
# compression flag, a length of four bytes, and the protobuf fields. A RangeRequest is
# linearizable unless it says otherwise.
printf '\0\0\0\0\x49\x0a\x05bench\x12\x40%s' "$value" >"$work/grpc-write"
printf '\0\0\0\0\x07\x0a\x05bench' >"$work/grpc-read"
# Consul skips part of the work for a write that changes nothing, so the flags vary.
printf '/v1/kv/bench?flags=%d\n' {1..997} >"$work/write-paths"

start_etcd() { # node
    local members="e1=http://${raft[1]},e2=http://${raft[2]},e3=http://${raft[3]}"
    exec "${tracer[@]}" "$ETCD" --name "e$1" --data-dir "${directory[$1]}" \
        --listen-client-urls "http://${http[$1]}" \
        --advertise-client-urls "http://${http[$1]}" \
        --listen-peer-urls "http://${raft[$1]}" \
        --initial-advertise-peer-urls "http://${raft[$1]}" \
        --initial-cluster "$members" --logger zap --log-level error
}

# A raft_multiplier of 1 is what Consul's documentation recommends for production.
start_consul() { # node
    cat >"$work/consul$1.json" <<END
{
  "server": true, "bootstrap_expect": 3, "node_name": "c$1", "log_level": "err",
  "data_dir": "${directory[$1]}", "bind_addr": "$host", "client_addr": "$host",
  "disable_update_check": true, "disable_anonymous_signature": true,
  "disable_coordinates": true,
  "performance": {"raft_multiplier": 1},
  "limits": {"http_max_conns_per_client": 2000},
  "retry_join": ["$host:${gossip_port[1]}"], "retry_interval": "200ms",
  "ports": {"http": ${http[$1]#*:}, "server": ${raft[$1]#*:},
            "serf_lan": ${gossip_port[$1]}, "serf_wan": -1, "dns": -1, "grpc": -1}
}
END
    CHECKPOINT_DISABLE=1 exec "${tracer[@]}" "$CONSUL" agent -config-file "$work/consul$1.json"
}

raftd_program() {
    if [[ $system == baseline ]]; then echo "$BENCH_BASELINE"; else echo "$RAFTD"; fi
}

start_raftd() { # node
    exec "${tracer[@]}" "$(raftd_program)" -id "node$1" -haddr "${http[$1]}" \
        -raddr "${raft[$1]}" --peers "$peers" "${directory[$1]}"
}

# Prints one server's status, which is JSON without spaces.
status_of() { # node
    case $system in
    etcd) curl -fs -m 3 -d '{}' "http://${http[$1]}/v3/maintenance/status" ;;
    consul) curl -fs -m 3 "http://${http[$1]}/v1/agent/self" ;;
    *) curl -fs -m 3 "http://${http[$1]}/raft/stats" ;;
    esac | tr -d ' \n'
}

is_leader() { # node
    local status etcd_ids='"member_id":"([0-9]+)".*"leader":"([0-9]+)"'
    status=$(status_of "$1") || return 1
    if [[ $system == etcd ]]; then
        [[ $status =~ $etcd_ids && ${BASH_REMATCH[1]} == "${BASH_REMATCH[2]}" ]]
    else
        [[ $status == *'"state":"Leader"'* ]]
    fi
}

# Prints how far each server has applied the log, in ascending order. For etcd this is
# the revision, which rises by one with each write.
applied_indexes() {
    local node
    for node in 1 2 3; do status_of $node; done |
        grep -oE '"(applied_index|revision)":"?[0-9]+' | grep -oE '[0-9]+$' | sort -n
}

all_have_a_snapshot() {
    local node pattern='snapshot-*'
    [[ $system != etcd ]] || pattern='member/snap/*.snap'
    for node in 1 2 3; do
        compgen -G "${directory[node]}/$pattern" >/dev/null || return 1
    done
}

# Starts three servers with fresh data, and sets the addresses `leader` and `follower`.
start_system() {
    local node _ gossip_port=()
    choose_addresses
    for node in 1 2 3; do
        pick_free_port
        gossip_port[node]=$port
    done
    for node in 1 2 3; do
        "start_${system/baseline/raftd}" $node </dev/null >"${log[node]}" 2>&1 &
        pid[node]=$!
    done
    for _ in {1..300}; do
        for node in 1 2 3; do
            is_leader $node || continue
            leader=${http[node]}
            follower=${http[node % 3 + 1]}
            sleep 1 # until the followers know the leader, too
            return
        done
        sleep 0.1
    done
    fail "$system did not elect a leader"
}

version_of_system() {
    case $system in
    etcd) "$ETCD" --version ;;
    consul) CHECKPOINT_DISABLE=1 "$CONSUL" version ;;
    *) "$(raftd_program)" --version ;;
    esac | sed -n 1p
}

# Prints the ways in which clients use the system. gRPC clients can multiplex all calls
# over one connection, or each have their own, and either may be faster.
clients_of_system() {
    if [[ $system == etcd ]]; then
        printf '%s\n' etcd-multiplexed etcd-separate
    else
        echo "$system"
    fi
}

# Sets the array `arguments`.
set_h2load_arguments() { # client, write|read, requests in flight, address
    local method=Range
    [[ $2 == read ]] || method=Put
    local grpc=(-H 'content-type: application/grpc' -H 'te: trailers'
        --data "$work/grpc-$2" "http://$4/etcdserverpb.KV/$method")

    case $1.$2 in
    etcd-multiplexed.*) arguments=(--clients 1 --max-concurrent-streams "$3" "${grpc[@]}") ;;
    etcd-separate.*) arguments=(--clients "$3" "${grpc[@]}") ;;
    *.read) arguments=(--h1 --clients "$3" "http://$4/v1/kv/bench?consistent") ;;
    *.write)
        arguments=(--h1 --clients "$3" -H ':method: PUT' --data "$work/value"
            --base-uri "http://$4" --input-file "$work/write-paths")
        ;;
    esac
}
