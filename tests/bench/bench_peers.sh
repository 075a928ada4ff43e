#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# bench_peers.sh - compares raftd with etcd and, if it is installed, Consul. Each
# system runs as three servers with fresh data, and one client, h2load, drives them
# all. The result is a set of tables and a chart; docs/benchmarks.md has the method.
#
# Environment, with defaults:
#   BENCH_SECONDS      5                duration of each load; 0: only the long one
#   BENCH_ROUNDS       5                how often the systems take turns
#   BENCH_CONNECTIONS  "1 16 64 256"    numbers of requests in flight
#   BENCH_DELAYS       "2 10"           milliseconds added to each fsync (slow disks)
#   BENCH_LONG_SECONDS 30               duration of the load for tail latency; 0: none
#   BENCH_BASELINE                      another raftd program to compare with
#   ETCD, CONSUL       etcd, consul     the programs
set -euo pipefail
cd "$(dirname "$0")/../.."

missing=''
command -v "${ETCD:=etcd}" >/dev/null || missing+=' etcd-server'
command -v h2load >/dev/null || missing+=' nghttp2-client'
command -v strace >/dev/null || missing+=' strace'
if [[ -n $missing ]]; then
    echo "bench-peers: programs are missing; to install them:" \
        "apt-get install$missing" >&2
    exit 1
fi
# shellcheck source=tests/bench/lib.sh
. tests/bench/lib.sh
# shellcheck source=tests/bench/systems.sh
. tests/bench/systems.sh

seconds=${BENCH_SECONDS:-5}
long_seconds=${BENCH_LONG_SECONDS:-30}
rounds=${BENCH_ROUNDS:-5}
read -ra in_flight_counts <<<"${BENCH_CONNECTIONS:-1 16 64 256}"
read -ra delays <<<"${BENCH_DELAYS-2 10}"
typical_in_flight=64 # for the loads that do not vary the requests in flight
watcher_count=1000
tracer=() # a command under which the servers start
ticks_per_second=$(getconf CLK_TCK)
ulimit -S -n 4096

systems=(raftd etcd)
if command -v "${CONSUL:=consul}" >/dev/null; then systems+=(consul); fi
if [[ -n ${BENCH_BASELINE:-} ]]; then systems+=(baseline); fi

# Appends a line for peers.awk.
record() { # scenario, operation, requests in flight, client, rate, further figures
    echo "$round $*" >>"$ROWS"
}

# Runs one h2load per address, dividing the requests in flight among them. Sets
# `succeeded` and `response_bytes`, and returns false if any request failed.
run_clients() { # client, write|read, requests in flight, address...
    local client=$1 operation=$2 in_flight=$3 clients=() arguments n=0 address
    shift 3
    rm -f "$work"/h2load.*
    for address; do
        set_h2load_arguments "$client" "$operation" $(((in_flight + n) / $#)) "$address"
        h2load --duration "$seconds" "${arguments[@]}" >"$work/h2load.$n" 2>&1 &
        clients+=($!)
        n=$((n + 1))
    done
    wait "${clients[@]}" || return 1
    awk '/^requests:/ { succeeded += $8; failed += $10 }
        /^status codes:/ { failed += $5 + $7 + $9 }
        /^traffic:/ { gsub(/[()]/, ""); bytes += $(NF - 1) }
        END { print succeeded + 0, bytes + 0; exit failed > 0 || succeeded == 0 }' \
        "$work"/h2load.* >"$work/totals" || return 1
    read -r succeeded response_bytes <"$work/totals"
}

# Succeeds once all three servers have applied the log up to an index.
await_index() { # index
    local _
    for _ in {1..100}; do
        (($(applied_indexes | sed -n 1p) < $1)) || return 0
        sleep 0.05
    done
    return 1
}

# Runs one load and records it. gRPC reports errors with HTTP status 200, so the status
# is not enough: writes count only if every server applied at least as many entries,
# and reads only if the responses are large enough to have held the value.
measure() { # scenario, write|read, requests in flight, address...
    local scenario=$1 operation=$2 in_flight=$3 client
    local first_index ticks succeeded response_bytes is_valid
    shift 3
    for client in $(clients_of_system); do
        first_index=$(applied_indexes | tail -n 1)
        ticks=$(ticks_of "${pid[@]}")
        is_valid=true
        run_clients "$client" "$operation" "$in_flight" "$@" || is_valid=false
        ticks=$(($(ticks_of "${pid[@]}") - ticks))
        if $is_valid && [[ $operation == write ]]; then
            await_index $((first_index + succeeded)) || is_valid=false
        elif $is_valid; then
            ((response_bytes >= succeeded * ${#value})) || is_valid=false
        fi
        if $is_valid; then
            record "$scenario" "$operation" "$in_flight" "$client" \
                $((succeeded / seconds)) \
                "$((ticks * 10000000 / ticks_per_second / succeeded))e-1"
        else
            say "load discarded: $client, $scenario, $operation, $in_flight in flight"
            errors=$((errors + 1))
        fi
    done
}

measure_without_watchers() {
    local operation in_flight
    start_system
    run_clients "$(clients_of_system | tail -n 1)" write 16 "$leader" ||
        fail "$system does not accept writes" # this also warms the servers up
    for operation in write read; do
        for in_flight in "${in_flight_counts[@]}"; do
            measure leader $operation "$in_flight" "$leader"
        done
        measure follower $operation $typical_in_flight "$follower"
        measure spread $operation $typical_in_flight "${http[@]}"
    done
    stop_nodes
}

# Holds a blocking query on each of the keys watched/1, watched/2 and so on. It then
# creates the file `watching`, and waits for the file `stop`. Fails if any query has
# returned by then.
hold_watchers() { # index to wait beyond
    local n first_fd=10
    for ((n = 1; n <= watcher_count; n++)); do
        eval "exec $((first_fd + n))<>/dev/tcp/${leader/://}"
        printf 'GET /v1/kv/watched/%d?index=%d HTTP/1.1\r\nHost: %s\r\n\r\n' \
            "$n" "$1" "$leader" >&$((first_fd + n))
    done
    : >"$work/watching"
    until [[ -e $work/stop ]]; do sleep 0.2; done
    for ((n = 1; n <= watcher_count; n++)); do
        ! read -r -t 0 -u $((first_fd + n)) || return 1
    done
}

# Measures writes before and after the watchers connect, and the CPU that the idle
# servers use while they wait.
measure_with_watchers() {
    local watchers ticks
    RAFTD_HTTP_WORKERS=1400 start_system
    curl -fsS -X PUT -d "$value" "http://$leader/v1/kv/watched/[1-$watcher_count]" \
        >/dev/null
    measure unwatched write $typical_in_flight "$leader"
    rm -f "$work/watching" "$work/stop"
    hold_watchers "$(applied_indexes | tail -n 1)" &
    watchers=$!
    until [[ -e $work/watching ]] || has_ended $watchers; do sleep 0.1; done
    sleep 1
    ticks=$(ticks_of "${pid[@]}")
    sleep 2
    ticks=$(($(ticks_of "${pid[@]}") - ticks))
    record watched idle $typical_in_flight "$system" 0 $((ticks * 50 / ticks_per_second))
    measure watched write $typical_in_flight "$leader"
    : >"$work/stop"
    wait $watchers || fail "$system ended a blocking query although its key is unchanged"
    stop_nodes
}

# strace delays the return of each fsync. With -D, the process that we start becomes
# the server. strace stops a thread at every system call until the thread has made a
# traced one, so the list includes the first calls of C and Go threads.
measure_with_slow_disk() { # milliseconds
    tracer=(strace -D -f --seccomp-bpf -qq -o /dev/null
        -e "trace=fsync,fdatasync,set_robust_list,sigaltstack"
        -e "inject=fsync,fdatasync:delay_exit=${1}ms")
    start_system
    tracer=()
    measure "slow-$1" write $typical_in_flight "$leader"
    stop_nodes
}

peak_memory_mib() { # process ID...
    local process
    for process; do cat "/proc/$process/status"; done |
        awk '/^VmHWM:/ && $2 > peak { peak = $2 } END { print peak / 1024 }'
}

# Writes for long enough that every server takes a snapshot with its default settings.
# Records the percentiles of the latency, and the peak memory of the largest server.
measure_tail_latency() {
    local client arguments first_index count
    client=$(clients_of_system | sed -n 1p)
    start_system
    first_index=$(applied_indexes | tail -n 1)
    set_h2load_arguments "$client" write $typical_in_flight "$leader"
    rm -f "$work/requests"
    h2load --duration "$long_seconds" --log-file "$work/requests" "${arguments[@]}" >/dev/null
    # Each line of the log is a start time, a status and a latency in microseconds.
    awk '$2 == 200 { print $3 / 1000 }' "$work/requests" | sort -n >"$work/latencies"
    count=$(wc -l <"$work/latencies")
    if ((count < $(wc -l <"$work/requests"))) || ! await_index $((first_index + count)); then
        say "load discarded: $system, long load: some writes failed"
        errors=$((errors + 1))
    elif ! all_have_a_snapshot; then
        say "load discarded: $system took no snapshot; raise BENCH_LONG_SECONDS"
        errors=$((errors + 1))
    else
        record long write $typical_in_flight "$client" $((count / long_seconds)) \
            "$(sed -n "$((count / 2))p" "$work/latencies")" \
            "$(sed -n "$((count * 99 / 100))p" "$work/latencies")" \
            "$(sed -n "$((count * 999 / 1000))p" "$work/latencies")" \
            "$(tail -n 1 "$work/latencies")" "$(peak_memory_mib "${pid[@]}")"
    fi
    stop_nodes
}

for ((round = 1; round <= rounds; round++)); do
    for system in "${systems[@]}"; do
        say "round $round of $rounds: $system"
        ((seconds == 0)) || measure_without_watchers
        # Consul looks for a snapshot to take only every 30 to 60 seconds.
        if [[ $system != consul ]] && ((long_seconds > 0)); then
            measure_tail_latency
        fi
        ((seconds > 0)) || continue
        if [[ $system == raftd || $system == consul ]]; then
            measure_with_watchers
        fi
        for delay in "${delays[@]}"; do
            [[ $system == baseline ]] || measure_with_slow_disk "$delay"
        done
    done
done
cp "$ROWS" "$BUILD/bench/peers.txt"
{
    for system in "${systems[@]}"; do echo "- $(version_of_system)"; done
    awk -v chart="$BUILD/bench/peers.svg" -f tests/bench/peers.awk "$ROWS"
} | tee "$BUILD/bench/peers.md"
say "saved in $BUILD/bench: peers.md, and every load in peers.txt"
((seconds == 0)) || say "the chart is $BUILD/bench/peers.svg"
((errors == 0)) || fail "$errors loads were discarded; see the messages above"
