#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# merge_single_node.sh - tests adding a server that bootstrapped its own one-server
# cluster to another cluster. The server must switch only if no client has come to
# depend on its own cluster.
# shellcheck source-path=SCRIPTDIR source=lib/e2e.bash
. "$(dirname "$0")/lib/e2e.bash"
# shellcheck source-path=SCRIPTDIR source=lib/standalone.bash
. "$(dirname "$0")/lib/standalone.bash"

# ---- It goes --------------------------------------------------------------------

found_alone 1
ours=$(cluster_of 1)
request -XPOST "http://${http[1]}/key" -d '{"before":"1"}'
same "a write" "$status" 200

found_alone 2
[[ $(cluster_of 2) != "$ours" ]] || fail "two founders, one cluster"
request -XPOST "http://${http[2]}/cluster/snapshot"
same "a snapshot of nothing, where it was" "$status" 200
change 1 1 2
same "node 2 joins" "$status:$(cluster_of 2)" "200:$ours"
holds 2 before 1
otherwise=127.1:${raft[2]#*:}
for list in "$(members_of 1 2)" "$(members_of 1)"; do
    request -XPUT "http://${http[1]}/cluster" -d "${list%]*},{\"raft\":\"$otherwise\"}]}"
    same "node 2 by another address: $body" "$status" 502
    echo "$body" >>"$work/refused"
done
like "twice in the list" "$(<"$work/refused")" "*\"$otherwise is a server that the list names already: *"
like "instead of the one it has" "$(<"$work/refused")" \
    "*\"at $otherwise is a member that has another address: *"
kill_node 2
start_alone 2 # as before: what it has joined counts, not how it is started
wait_until 10 is_ready 2 || fail "node 2 does not come back"
same "node 2 after a restart" "$(cluster_of 2):$(member_count 2)" "$ours:2"
holds 2 before 1
change 1 1
same "node 2 leaves" "$status" 200
kill_node 2

# ---- It stays -------------------------------------------------------------------

found_alone 3
theirs=$(cluster_of 3)
request -XPOST "http://${http[3]}/key" -d '{"own":"3"}'
same "a write to node 3" "$status" 200
change 1 1 3
same "node 3 has taken a write" "$status" 502
like "and the answer says so" "$body" "*${raft[3]} has a cluster of its own and stays in it: *"
has_logged_refusals() { [ "$(grep -c 'declined to join' "${log[3]}")" -ge "$1" ]; }
# The reply can arrive before the log line is written, and a kill would lose the line.
wait_until 10 has_logged_refusals 1 || fail "node 3 does not log its refusal"
kill_node 3
start_alone 3
wait_until 10 is_ready 3 || fail "node 3 does not come back"
change 1 1 3
same "also after a restart" "$status" 502
# A joining server repeats its request every second, but the refusal is logged once.
lines_of_both() { cat "${log[1]}" "${log[3]}" | grep -cE 'peer |declined to join'; }
wait_until 10 has_logged_refusals 2 ||
    fail "node 3 does not log its refusal after a restart"
before=$(lines_of_both)
change 1 1 3
rest 1 # beyond any limit of lines a second
change 1 1 3
same "lines, when it is refused again" "$(lines_of_both)" "$before"
same "its cluster" "$(cluster_of 3)" "$theirs"
holds 3 own 3
same "our members" "$(member_count 1)" 1

# One that has let another one in, although nobody wrote: a blank one.
found_alone 4
fours=$(cluster_of 4)
start_blank 5
wait_until 10 is_up 5 || fail "node 5 is not up"
change 4 4 5
same "node 5 joins node 4" "$status:$(cluster_of 5)" "200:$fours"
change 1 1 4
same "node 4 has let one in" "$status" 502
change 1 1 5
same "node 5 is a member elsewhere" "$status" 502
same "neither was moved" "$(cluster_of 4):$(cluster_of 5)" "$fours:$fours"
for i in 4 5; do kill_node "$i"; done

# One that has asked another one in, which then did not come.
found_alone 4
change 4 4 3
same "node 3 does not come to node 4 either" "$status" 502
change 1 1 4
same "node 4 has asked one in" "$status" 502
kill_node 4
same "our members, still" "$(member_count 1)" 1

# Not whoever answers there: the one that is meant.
found_alone 6
sixes=$(cluster_of 6)
request -XPUT "http://${http[1]}/cluster" -d \
    "{\"members\":[{\"raft\":\"${raft[1]}\"},
        {\"raft\":\"${raft[6]}\",\"id\":\"0123456789abcdef\"}]}"
same "another one is meant" "$status:$(cluster_of 6)" "502:$sixes"
like "and it is said where" "$body" \
    "*another server than the one asked for answers at ${raft[6]}*"
request -XPUT "http://${http[1]}/cluster" -d \
    "{\"members\":[{\"raft\":\"${raft[1]}\"},{\"raft\":\"${raft[6]}\"},
        {\"raft\":\"${raft[3]}\"}]}"
same "one of two will not" "$status" 502
same "our members, after all" "$(member_count 1)" 1
for i in 3 6; do kill_node "$i"; done

# Not the one that answered first: another one stands there when all are known.
found_alone 9
place 10
aside request -XPUT "http://${http[1]}/cluster" -d "$(members_of 1 9 10)"
is_seen() { grep -q 'of another cluster' "${log[9]}"; }
wait_until 5 is_seen || fail "node 9 is not dialled"
kill_node 9
rm -r "${directory[9]}"
start_alone 9
wait_until 10 is_ready 9 || fail "node 9 does not come back"
nines=$(cluster_of 9)
start_alone 10
await_answer
same "another server stands there" "$status" 502
like "and the answer says so" "$body" "*is not the server it was before*"
same "it stays where it is" "$(cluster_of 9):$(member_count 1)" "$nines:1"
for i in 9 10; do kill_node "$i"; done

# ---- Two that want each other -------------------------------------------------

found_alone 7
found_alone 8
aside request -XPUT "http://${http[7]}/cluster" -d "$(members_of 7 8)"
change 8 7 8
await_answer
sevens=$(cluster_of 7) eights=$(cluster_of 8)
if [[ $sevens == "$eights" ]]; then
    change 7 7 8
    same "one cluster of both" "$status:$(member_count 8)" 200:2
else
    same "each its own" "$(member_count 7):$(member_count 8)" 1:1
fi
for i in 7 8; do kill_node "$i"; done

# ---- Its directory is moved away -----------------------------------------------

# What stands under the old name is another server, and it must not be that.
found_alone 2
mv "${directory[2]}" "$work/moved"
change 1 1 2
same "node 2 has lost its directory" "$status" 502
ends 2 74
like "and its log says so" "$(<"${log[2]}")" \
    "*the data directory was replaced while the server was running: put the original back and start again*"
rm -r "${directory[2]}"
mv "$work/moved" "${directory[2]}"
start_alone 2
wait_until 10 is_up 2 || fail "node 2 does not come back"
change 1 1 2
same "with its directory it joins" "$status:$(cluster_of 2)" "200:$ours"
change 1 1
same "and leaves" "$status" 200
kill_node 2

finish
