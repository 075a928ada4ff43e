#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# startup_errors.sh - tests the conditions under which raftd refuses to start. Each
# must produce the right exit code, and one clear line that says what is wrong and
# where.
# shellcheck source-path=SCRIPTDIR source=lib/e2e.bash
. "$(dirname "$0")/lib/e2e.bash"

# ---- The command line: 64 ------------------------------------------------------
refuses() { # pattern of what it says, arguments
    local pattern=$1
    shift
    run_raftd "$@"
    same "raftd $*: exit code" "$code" 64
    like "raftd $*: what it says" "$said" "*$pattern*"
    [[ ! -e $work/none ]] || fail "raftd $*: made a directory"
}
refuses "--flavour" --flavour sweet "$work/none"
refuses "-haddr" -haddr 8080 "$work/none"
refuses "-raddr" -raddr localhost:99999 "$work/none"
refuses "--http-advertise" -haddr 0.0.0.0:0 "$work/none"
refuses "--raft-advertise" -raddr 0.0.0.0:0 "$work/none"
refuses "-bootstrap" -bootstrap --peers localhost:8080 "$work/none"
refuses "listed twice" --peers localhost:8080,127.0.0.1:8080 "$work/none"
refuses "is not in the list" --peers localhost:1,localhost:2 "$work/none"
refuses "election-timeout" --election-timeout 300-150 "$work/none"
refuses "heartbeat" --heartbeat 100 --election-timeout 150 "$work/none"
refuses "level" --default-level fresh "$work/none"
refuses "usage" "$work/none" "$work/more"
run_raftd --help
same "--help" "$code" 0
like "--help lists the options" "$said" "*-peers*-election-timeout*"
like "--help says what goes together" "$said" "*20 to 600000*at most*half of*"
same "--help: lines too long" "$(awk 'length > 79' <<<"$said")" ""
run_raftd --version
same "--version" "$code" 0

# ---- Where nothing can be written: 74 ---------------------------------------------
code=0
said=$("$RAFTD" --new-secrets 2>&1 1</dev/null) || code=$?
same "new secrets for nobody" "$code:$said" "74:raftd: --new-secrets: Bad file descriptor"

# ---- Descriptors that clients could use up: 78 -----------------------------------
few=0
said=$(ulimit -n 200 && "$RAFTD" --http-workers 300 -haddr "$host:0" "$work/none" 2>&1) || few=$?
same "too few descriptors: exit code" "$few" 78
same "too few descriptors: what it says" "$said" "raftd: the limit of 200 file descriptors is too low for\
 300 HTTP workers plus 160 descriptors for the server itself; raise the limit (ulimit -Hn) or lower --http-workers"

# ---- A cluster of one, to get in the way -----------------------------------------
use_nodes 1
start_alone() { # directory, further arguments
    "$RAFTD" -id alone -haddr "$host:0" -raddr "$host:0" "${timing[@]}" \
        "${@:2}" "$1" </dev/null 2>>"${log[1]}" &
    pid[1]=$!
}
served() {
    http[1]=$(sed -n 's/.*msg="server started" http=\([^ ]*\).*/\1/p' "${log[1]}" |
        tail -n 1)
    raft[1]=$(sed -n 's/.*msg="server started".* raft=\([^ ]*\).*/\1/p' "${log[1]}" |
        tail -n 1)
    [[ -n ${http[1]} ]] && is_ready 1
}
echo text >"$work/file"
NOTIFY_SOCKET=$work/nobody start_alone "$work/one" --trace "$work/file" \
    --election-timeout 150-300 --heartbeat 50
wait_until 10 served || fail "a cluster of one does not come up"
like "it goes on without a trace" "$(<"${log[1]}")" \
    "*\"stopped writing the --trace recording because of an error; the server keeps running\" error=\"$work/file: Not a directory\"*"
tells_of_systemd() { grep -q 'msg="cannot notify systemd that the server is ready"' "${log[1]}"; }
wait_until 10 tells_of_systemd || fail "nobody is told that systemd is not"
request "http://${http[1]}/key" -d '{"a":"1"}'
same "a cluster of one takes a write" "$status" 200

# ---- Taken: 69 ----------------------------------------------------------------------
run_raftd -haddr "${http[1]}" -raddr "$host:0" "$work/two"
same "HTTP port in use: exit code" "$code" 69
taken='*"a port is in use"*next="stop the process that uses the port, or choose another port"*'
like "HTTP port in use: names it" "$said" "*${http[1]##*:}*"
like "HTTP port in use: what to do" "$said" "$taken"
run_raftd -haddr "$host:0" -raddr "${raft[1]}" "$work/two"
same "raft port in use: exit code" "$code" 69
like "raft port in use: names it" "$said" "*${raft[1]##*:}*"
like "raft port in use: what to do" "$said" "$taken"
run_raftd -haddr "$host:0" -raddr "$host:0" "$work/one"
same "directory in use: exit code" "$code" 69
like "directory in use: names it" "$said" "*\"the directory is in use\"*$work/one*\
next=\"stop the other process or choose another data directory\"*"

run_raftd --force-new-cluster "$work/one"
same "directory in use, forced: exit code" "$code" 69
same "directory in use, forced" "$said" \
    "raftd: $work/one: the directory is in use by another process"
run_raftd -haddr 192.0.2.1:80 --http-advertise "$host:80" -raddr "$host:0" \
    "$work/two"
same "no address of this machine: exit code" "$code" 78
like "no address of this machine: names it" "$said" "*\"can't listen\"*192.0.2.1:80: *\
next=\"give an address of this machine, and a free port that this user is allowed to bind\"*"

# ---- No directory: 74 ------------------------------------------------------------------
run_raftd -haddr "$host:0" -raddr "$host:0" "$work/file"
same "a directory that is a file: exit code" "$code" 74
like "a directory that is a file: names it" "$said" "*\"can't use the directory\"*$work/file*\
next=\"check the data directory's path, permissions, free space and free inodes\"*"
ln -s one "$work/link"
run_raftd -haddr "$host:0" -raddr "$host:0" "$work/link"
same "a link to a directory: exit code" "$code" 74
like "a link to a directory: says so" "$said" "*is a symbolic link: give the*"

# ---- Garbage on both ports ----------------------------------------------------------------
throw() { # address, file: its bytes; the other side may hang up
    (exec 5<>"/dev/tcp/${1/://}" && cat "$2" >&5) 2>/dev/null || true
}
head -c 100000 /dev/urandom >"$work/garbage"
head -c 100000 /dev/zero >"$work/zeros"
printf 'GET / HTTP/1.1\r\nHost: x\r\n\r\n' >"$work/text"
for bytes in garbage zeros text; do
    throw "${raft[1]}" "$work/$bytes"
    throw "${http[1]}" "$work/$bytes"
done
request "http://${http[1]}/key/a?level=consistent"
same "it serves on after garbage" "$status:$body" '200:{"a":"1"}'
same "garbage as a body" "$(curl -s -m 60 -o "$work/answer" -w '%{http_code}' \
    "http://${http[1]}/key" -d "@$work/garbage")" 400

# ---- Another cluster's member answers at a peer's address -------------------------------------
stop_node 1
same "a cluster of one ends" "$code" 0
start_alone "$work/one"
served_again() { (($(grep -c 'msg="server started"' "${log[1]}") == 2)) && served; }
wait_until 10 served_again || fail "the cluster of one does not come back"
request "http://${http[1]}/key/a?level=consistent"
same "it kept its data" "$status:$body" '200:{"a":"1"}'
same "lines on flags that nobody gave" \
    "$(grep -c 'the server stays in that cluster' "${log[1]}" || true)" 0
place 2
peers=${raft[2]},${raft[1]} start_node 2
noticed() { grep -q 'a cluster. To add this server to the existing cluster' "${log[2]}"; }
wait_until 10 noticed || fail "a stranger founds beside another cluster"
! grep -q 'msg="bootstrapped' "${log[2]}" || fail "a stranger founded"
passed=$((passed + 1))
kill_node 1

# ---- Damaged: 76 -------------------------------------------------------------------------------
file=$(find "$work/one" -type f -size +4k | sort | head -n 1)
[[ -n $file ]] || fail "no log file in $work/one: $(ls -l "$work/one")"
cp "$file" "$work/copy"
printf 'XXXX' | dd of="$file" bs=1 seek=20 conv=notrunc 2>/dev/null
run_raftd -haddr "$host:0" -raddr "$host:0" "$work/one"
same "a damaged log: exit code" "$code" 76
like "a damaged log: names the file" "$said" \
    "*\"the data directory is corrupt\"*$(basename "$file")*"
like "a damaged log: names the offset" "$said" "*offset*"
like "a damaged log: an older copy is no way out" "$said" \
    "*next=*empty this server's data directory*never use an older copy*docs/membership.md*Otherwise*only voter*force-new-cluster*"
cp "$work/copy" "$file"
start_alone "$work/one" --election-timeout 150-300 --heartbeat 50
served_thrice() { (($(grep -c 'msg="server started"' "${log[1]}") == 3)) && served; }
wait_until 10 served_thrice || fail "the repaired directory does not serve"
request "http://${http[1]}/key/a?level=consistent"
same "repaired, everything is there" "$status:$body" '200:{"a":"1"}'

# ---- A damaged snapshot, where the log has all of it ---------------------------------------------
request -XPOST "http://${http[1]}/cluster/snapshot"
same "a snapshot" "$status" 200
stop_node 1
file=$(echo "$work/one"/snapshot-*)
printf 'XXXX' | dd of="$file" bs=1 seek=20 conv=notrunc 2>/dev/null
start_alone "$work/one"
is_set_aside() {
    grep -q 'msg="a corrupt snapshot was set aside: no data is lost, because the log still has every entry that the snapshot covered"' "${log[1]}"
}
wait_until 10 is_set_aside || fail "nothing is said of a damaged snapshot"

finish
