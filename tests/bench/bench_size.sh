#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# bench_size.sh - measures a server's memory and disk use while all its keys are
# overwritten repeatedly, and when it restarts.
# Environment: BENCH_KEYS (100000), BENCH_VALUE_BYTES (1000).
set -euo pipefail
cd "$(dirname "$0")/../.."
# shellcheck source=tests/bench/lib.sh
. tests/bench/lib.sh

keys=${BENCH_KEYS:-100000}
timing_flags=(--election-timeout 1000)

# Records the highest peak memory use among the three servers.
record_peak_memory() { # label
    figure "memory of a server, $1" "$(for i in 1 2 3; do memory_of "$i" VmHWM; done |
        sort -n | tail -n 1)" MiB
}
write_all() { # label, writes per key
    load "$1" --connections 64 --warmup 0 --duration 3600 --keys "$keys" \
        --count $((keys * $2)) --value-bytes "${BENCH_VALUE_BYTES:-1000}"
}

start_fresh_cluster
write_all "each key once" 1
record_peak_memory "each key written once"
disk=$(largest_during write_all "four times more" 4)
figure "keys and values" "$(curl -fs "http://${http[1]}/metrics" |
    awk '$1 == "kv_bytes" { print $2 / 1048576 }')" MiB
record_peak_memory "at most"
figure "largest directory" "$(echo "$disk" | awk '{ print $1 / 1024 }')" MiB
for i in 1 2 3; do kill_node "$i"; done
for i in 1 2 3; do start_node "$i"; done
await_ready "$targets" >/dev/null
record_peak_memory "at most at a start"
finish size
