#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# many_watchers.sh - tests a server with many blocking queries (reads that wait for a
# key to change), each of which occupies an HTTP worker. With enough workers, it must
# hold more than 1,024, and keep replicating although its new descriptors no longer fit
# in a plain fd_set. With too few workers, it must log one warning.
# shellcheck source-path=SCRIPTDIR source=../lib/e2e.bash
. "$(dirname "$0")/../lib/e2e.bash"

ulimit -S -n 2048
first_fd=300 # bash itself uses descriptor 255, to read this script

# Starts blocking queries on the keys watched/0, watched/1 and so on. Query n uses
# the descriptor first_fd + n.
start_watchers() { # address, count, index to wait for changes after
    local n fd
    for ((n = 0; n < $2; n++)); do
        fd=$((first_fd + n))
        eval "exec $fd<>/dev/tcp/${1/://}"
        printf 'GET /v1/kv/watched/%d?stale&index=%d HTTP/1.0\r\n\r\n' "$n" "$3" >&"$fd"
    done
}

stop_watchers() { # count
    local n
    for ((n = 0; n < $1; n++)); do eval "exec $((first_fd + n))>&-"; done
}

put() { # address, key
    curl -fsS -X PUT -d value "http://$1/v1/kv/$2" >/dev/null
}

warnings() { grep -c 'are being cut short' "${log[1]}" || true; }

# Two servers, so that each write needs the connections between them.
prepare_nodes 2
start_node 1 --http-workers 1400
start_node 2
wait_ready 20 || fail "the cluster does not become ready"
start_watchers "${http[1]}" 1100 2
kill_node 2
start_node 2
wait_ready 20 || fail "server 1 does not reconnect while it holds 1,100 connections"
put "${http[1]}" other
for n in 0 550 1099; do
    put "${http[1]}" "watched/$n"
    read -r answer <&$((first_fd + n))
    assert_matches "watcher $n waited for its own key" "$answer" 'HTTP/1.? 200 *'
done
assert_equal "no warning with enough workers" "$(warnings)" 0
kill_node 1
stop_watchers 1100

start_node 1 --http-workers 8
wait_ready 20 || fail "the cluster does not become ready again"
start_watchers "${http[1]}" 30 999999
put "${http[1]}" other # gets a worker only once the server has ended some queries early
stop_node 1 # this flushes the log
assert_equal "the warning is logged once" "$(warnings)" 1
finish
