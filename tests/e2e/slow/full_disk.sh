#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# full_disk.sh - tests three servers whose small file systems fill up, through client
# writes or an unrelated file. Reads and deletes must keep working, and writes must
# resume when there is space. Needs root, to mount the file systems in a private
# namespace.
set -euo pipefail
[[ ${1:-} == inside ]] || exec unshare --mount "$0" inside
# shellcheck source-path=SCRIPTDIR source=../lib/e2e.bash
. "$(dirname "$0")/../lib/e2e.bash"

prepare_nodes 3
for i in 1 2 3; do
    mkdir "${directory[i]}"
    mount -t tmpfs -o size=80m,mode=700 raftd "${directory[i]}"
    start_node "$i"
done
wait_ready 20 || fail "the cluster does not become ready"
find_leader || fail "there is no leader"
head -c 1000000 /dev/zero | tr '\0' v >"$work/value"

write() { # key
    status=$(curl -s -m 60 -o "$work/answer" -w '%{http_code}' -XPUT \
        --data-binary "@$work/value" "http://${http[leader]}/v1/kv/$1") || true
    body=$(<"$work/answer")
}
delete() { # key
    request -XDELETE "http://${http[leader]}/key/$1"
}
is_written() {
    write "$1"
    [[ $status == 200 ]]
}
assert_value() { # key, number of the node
    curl -s -f -m 60 -o "$work/read" "http://${http[$2]}/v1/kv/$1?raw" ||
        fail "node$2 cannot read $1"
    cmp -s "$work/value" "$work/read" || fail "node$2 has a different value for $1"
    passed=$((passed + 1))
}

# ---- Clients write until the disks are full ----------------------------------

count=0
# If the leader's disk fills first, the leader rejects writes for about a second, until
# the followers have reported their free space. So retry a rejected write once.
is_written_with_retry() { is_written "$1" || { sleep 2 && is_written "$1"; }; }
while is_written_with_retry "key$count"; do
    count=$((count + 1))
    ((count < 100)) || fail "100 MB were accepted on a disk of 80 MB"
done
# Like Consul, /v1 reports the failure with status 500.
assert_equal "status of the first write that does not fit" "$status" 500
assert_matches "the reason for the rejection" \
    "$body" "*no room on the disk of node*: nothing was done*"
((count > 20)) || fail "only $count MB on a disk of 80 MB"
echo "$count values of 1 MB on a disk of 80 MB"
assert_value key0 "$leader"
assert_matches "raftctl status" "$("$B/raftctl" --server "${http[leader]}" status)" \
    "*the disk is full: too little space*"
request "http://${http[leader]}/cluster/why"
assert_matches "GET /cluster/why" "$body" "*no room on the disk of node*"
# Delete three quarters of the keys. The log takes up to 32 MB, so half would sometimes
# not free enough.
for ((i = 0; i < count * 3 / 4; i++)); do
    delete "key$i"
    assert_equal "a key is deleted" "$status" 200
done
wait_until 20 is_written again || fail "writes still fail after most keys were deleted: $body"

# ---- A backup to a disk that is too small ------------------------------------

mkdir "$work/small"
mount -t tmpfs -o size=64k,mode=700 raftd "$work/small"
output=$("$B/raftctl" --server "${http[leader]}" backup "$work/small/backup" 2>&1) &&
    fail "a backup of megabytes succeeded on a 64 kB disk: $output"
assert_matches "the backup's error" "$output" "*No space left on device*"
assert_equal "files left by the failed backup" "$(ls "$work/small")" ""
umount "$work/small"

# ---- An unrelated file takes all the remaining space -------------------------

for i in 1 2 3; do
    ! dd if=/dev/zero of="${directory[i]}/../node$i/foreign" bs=64k 2>/dev/null ||
        fail "the disk of node$i does not fill up"
done
is_rejected() {
    write more
    [[ $status == 500 ]]
}
wait_until 20 is_rejected || fail "a write to a full disk is not rejected: $status $body"
assert_value again "$leader"
delete "key$((count - 1))"
assert_equal "a key is deleted on a full disk" "$status" 200
# On a full disk, raftctl cannot create the session that it normally uses for safe
# retries. It must delete without one.
run_raftctl() { "$B/raftctl" --server "${http[1]},${http[2]},${http[3]}" "$@"; }
run_raftctl delete "key$((count - 2))" || fail "raftctl delete on a full disk"
assert_equal "keys after raftctl delete" "$(run_raftctl list "key$((count - 2))" || echo failed)" ""
run_raftctl delete --recurse key || fail "raftctl delete --recurse on a full disk"
assert_equal "keys after raftctl delete --recurse" "$(run_raftctl list key || echo failed)" ""
for i in 1 2 3; do
    rm "${directory[i]}/foreign"
done
wait_until 20 is_written more || fail "writes still fail after space was freed: $body"

# ---- All servers are still running, and have the same data -------------------

for i in 1 2 3; do
    wait_until 10 caught_up "$i" || fail "node$i does not catch up"
    assert_value more "$i"
done
for i in 1 2 3; do
    is_running "${pid[i]}" || fail "node$i has exited"
    stop_node "$i"
    umount "${directory[i]}"
done

# ---- A server shuts down cleanly while a write waits for space ---------------

prepare_node 4
mkdir "${directory[4]}"
# A server normally keeps a "reserve" file, and deletes it to finish its writes when the
# disk fills up. On a disk this small, it creates none.
mount -t tmpfs -o size=24m,mode=700 raftd "${directory[4]}"
peers=${raft[4]} leader=4
start_node 4
wait_ready 20 || fail "node4 does not become ready"
! dd if=/dev/zero of="${directory[4]}/foreign" bs=64k 2>/dev/null ||
    fail "the disk of node4 does not fill up"
in_background write late # sent before the server notices that the disk is full
has_warned() { grep -q 'level=warn.*too little space is left' "${log[4]}"; }
wait_until 10 has_warned || fail "node4 does not warn that its disk is full"
stop_node 4
wait "$request_pid" || true

# ---- A group-writable volume, as Kubernetes' fsGroup creates -----------------

rm "${directory[4]}/foreign"
chmod -R g+rwX "${directory[4]}"
start_node 4
wait_ready 20 || fail "node4 does not start again"
assert_matches "node4's log" "$(<"${log[4]}")" "*the data directory was group-writable*"
stop_node 4
umount "${directory[4]}"

# ---- A quota, which the file system's free space does not reflect ------------

if ! grep -qw btrfs /proc/filesystems || ! command -v mkfs.btrfs >/dev/null; then
    echo "no btrfs on this machine: quotas are tested in tests/unit/storage/ alone"
    finish
    exit
fi
mkdir "$work/volume"
truncate -s 1G "$work/image"
mkfs.btrfs -q "$work/image" >/dev/null
mount -o loop "$work/image" "$work/volume"
btrfs quota enable "$work/volume"
btrfs subvolume create "$work/volume/node5" >/dev/null
btrfs qgroup limit 80M "$work/volume/node5"
prepare_node 5
directory[5]=$work/volume/node5/data
peers=${raft[5]} leader=5
start_node 5
wait_ready 20 || fail "node5 does not become ready"
fill_quota() {
    for ((count = 0; count < 100; count++)); do
        is_written "key$count" || break
    done
    assert_equal "status of the first write that does not fit" "$status" 500
    assert_matches "the reason for the rejection" \
        "$body" "*no room on the disk of node5*: nothing was done*"
}
fill_quota
echo "$count values of 1 MB with a quota of 80 MB"
((count > 20)) || fail "only $count MB with a quota of 80 MB"
! is_written more || fail "a write is accepted although the quota is exhausted"
assert_value key0 5
for ((i = 0; i < count; i++)); do
    delete "key$i"
    assert_equal "a key is deleted" "$status" 200
done
wait_until 40 is_written again || fail "writes still fail after all keys were deleted: $body"
fill_quota
# Lift the quota through the parent volume. Through the full subvolume, btrfs would
# reject even this change for lack of space.
btrfs qgroup limit none \
    "0/$(btrfs inspect-internal rootid "$work/volume/node5")" "$work/volume"
wait_until 40 is_written again || fail "writes still fail after the quota was lifted: $body"
stop_node 5
umount "$work/volume"
finish
