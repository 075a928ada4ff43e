#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# recover_as_root.sh - tests that root cannot leave files in a service's data directory
# that the service cannot open, and that the dry run prints a command that works. The user
# "nobody" stands for the service. It needs root.
# shellcheck source-path=SCRIPTDIR source=../lib/e2e.bash
. "$(dirname "$0")/../lib/e2e.bash"

start_cluster 3
expect_eventual_body "a write" true -XPUT "http://${http[leader]}/v1/kv/k" -d v
curl -sSf -m 60 -o "$work/backup" "http://${http[leader]}/cluster/backup"
for i in 1 2 3; do kill_node "$i"; done

# That user may be unable to enter the clone.
home=$(mktemp -d)
data="$home/the service's data"
chmod 755 "$home"
cp "$RAFTD" "$home/raftd"
mv "${directory[leader]}" "$data"
mkdir "$home/mount"
chown -R nobody "$data" "$home/mount"
PATH=$home:$PATH

run_raftd --restore "$work/backup" "$home/mount"
assert_matches "a restore by root" "$exit_code:$output" '78:*runuser -u nobody -- raftd*'
run_raftd --force-new-cluster --confirm-data-loss "$data"
assert_matches "a recovery by root" "$exit_code:$output" '78:*runuser -u nobody -- raftd*'

printed_command() { "$@" --force-new-cluster "$data" 2>/dev/null | tail -n 1 || true; }
command=$(printed_command raftd)
assert_equal "the dry run under runuser" "$(printed_command runuser -u nobody -- raftd)" "$command"
assert_matches "the printed command" "$(eval "$command")" '*Done.*'
assert_equal "root's files" "$(find "$data" "$home/mount" -user root)" ''

# In a container, root may serve from a directory that belongs to another user.
mounted=${directory[leader % 3 + 1]}
chown nobody "$mounted"
run_raftd --force-new-cluster --confirm-data-loss "$mounted"
assert_equal "a recovery of root's own files" "$exit_code" 0
rm -r "$home"
finish
