#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# robustness.sh - checks that three real servers keep the manual's promises to clients,
# while one fault after another is injected. docs/testing.md describes the test.
#
#   robustness.sh [SECONDS]          all workloads, faults and checks
#   robustness.sh linear [SECONDS]   only the linearizability of small reads and writes
#
# A run injects every fault once. It then picks faults at random until SECONDS have passed.
# SEED determines all random choices, but the servers' timing still varies between runs.
# Environment: SEED, FAULTS (the names of the faults to inject), NETWORK (see below),
# RAFTD, B. With MODES=mixed, a server with --lab gets --paper at random whenever it starts.

# With NETWORK=https-ipv6, the script restarts itself in a new network namespace, in
# which network.bash builds the network.
case ${NETWORK:=loopback} in
loopback | own-namespace) ;;
https-ipv6) NETWORK=own-namespace exec unshare --map-root-user --net "$0" "$@" ;;
*) echo "robustness: NETWORK must be loopback or https-ipv6" >&2 && exit 2 ;;
esac
# shellcheck source-path=SCRIPTDIR
. "$(dirname "$0")/../lib/e2e.bash"
. "$(dirname "$0")/cluster.bash"
. "$(dirname "$0")/faults.bash"
. "$(dirname "$0")/checks.bash"
[[ $NETWORK == loopback ]] || . "$(dirname "$0")/network.bash"

workloads=(registers transactions) faults=("${basic_faults[@]}")
if [[ ${1:-} == linear ]]; then
    shift
else
    workloads+=(large-values idempotent-writes watchers locks session-ends)
    faults+=("${more_faults[@]}")
    [[ $NETWORK == loopback ]] || faults+=("${certificate_faults[@]}")
fi
if [[ ${MODES:-} == mixed ]]; then # slow and hung disks may stop the paper's Raft
    read -r -a faults <<<"$(printf '%s\n' "${faults[@]}" | grep -vxE 'hang_disk|slow_disks' | xargs)"
fi
[[ -z ${FAULTS:-} ]] || read -r -a faults <<<"$FAULTS"
until=$((SECONDS + ${1:-0}))

SEED=${SEED:-$RANDOM}
RANDOM=$SEED
echo "robustness: SEED=$SEED"

# Prints the requests that contradict each other, for each key that the report names.
explain_history() {
    local line value pattern='key ([0-9]+).* values? ([0-9]+)( and ([0-9]+))?'
    while read -r line; do
        [[ $line == *Linearizable:* && $line =~ $pattern ]] || continue
        for value in "${BASH_REMATCH[2]}" ${BASH_REMATCH[4]}; do
            echo "k${BASH_REMATCH[1]}=$value: its write, and the first and last reads of it"
            grep -aF " k${BASH_REMATCH[1]}=$value:" "$work/requests" >"$work/value" || true
            grep -av ': read;' "$work/value" || true
            grep -a ': read;' "$work/value" | sort -n | sed -n '1p;$p' | uniq || true
        done
    done <"$work/report"
}

has_enough() { tell enough && ((answer == 1)); }

prepare_servers
[[ $NETWORK == loopback ]] || create_network
start_clients
for i in 1 2 3; do start "$i"; done
await_cluster
for workload in "${workloads[@]}"; do tell start "$workload"; done

for ((count = 0; count < ${#faults[@]} || SECONDS < until; count++)); do
    fault=${faults[count < ${#faults[@]} ? count : RANDOM % ${#faults[@]}]}
    tell say "$fault (leader $leader, follower $follower, any $any)"
    "$fault"
    await_cluster
    tell settle
    check_memory
done

wait_until 20 has_enough || true # on failure, the report names the counts that are too low
[[ $NETWORK == loopback ]] || { check_poller && check_capture; }
end_clients
explain_history
echo "$count faults, $(cat "${log[@]}" | grep -c 'became leader') leaders," \
    "$(cat "${log[@]}" | grep -c 'installed a snapshot') snapshots installed," \
    "at most $peak_mib MiB of memory"
((judged_loads + excused_loads == 0)) ||
    echo "$judged_loads loads without an election, $excused_loads excused by a stall"
if ((exit_code != 0)); then
    echo "robustness: FAILED with SEED=$SEED"
    exit 1
fi
