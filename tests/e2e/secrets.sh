#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# secrets.sh - tests --secrets: authentication on the HTTP and Raft ports, reloading
# the file after an edit, and that no secret appears in a log or a response.
# shellcheck source-path=SCRIPTDIR source=lib/e2e.bash
. "$(dirname "$0")/lib/e2e.bash"

logs() { # text: is it in the log of each of these nodes?
    local i text=$1
    shift
    for i in "$@"; do grep -qF -- "$text" "${log[i]}" || return 1; done
}
soon() { # what, seconds, command
    wait_until "${@:2}" || fail "$1"
    passed=$((passed + 1))
}

# ---- A file that is wrong: no start, no directory ---------------------------------

refuses() { # pattern of what it says; the file comes from stdin
    cat >"$work/wrong"
    run_raftd --secrets "$work/wrong" -haddr "$host:0" -raddr 192.0.2.1:1 \
        "$work/none"
    same "exit code" "$code" 78
    like "what it says" "$said" "*\"cannot use the --secrets file\"*$work/wrong$1*\
next=\"fix the file, or generate a new one with raftd --new-secrets\"*"
    [[ ! -e $work/none ]] || fail "it made a directory"
}
refuses ", line 2: a key must have 32*" <<<$'# ours\nread a short'
refuses " has client access tokens but no TLS key, so anyone could pose as a server at \
the Raft address 192.0.2.1:1 and steal the tokens. Run raftd --new-secrets, and add its line that starts with ?\"link?\" to the file" \
    <<<"admin ops 0123456789abcdef"

# ---- Three with it -----------------------------------------------------------------

here=$(cd "$work" && pwd)
"$RAFTD" --new-secrets >"$here/secrets"
with_secrets "$here/secrets"
start_cluster 3
for i in 1 2 3; do
    request "http://${http[i]}/key" -d "{\"k$i\":\"1\"}"
    same "a write through node $i" "$status" 200
    same "its links" "$(shown "$i" /cluster link)" "sealed sealed"
done
same "members, with a file that can be read once" "$(
    "${RAFTD%/*}/raftctl" --server "${http[1]}" --secrets <(cat "$here/secrets") \
        status | grep -cE ' (Leader|Follower) '
)" 3
first=$authorization authorization=''
request "http://${http[1]}/key/k1"
same "without a token" "$status" 401
authorization=$first

# ---- Strangers at the raft port ----------------------------------------------------

stranger() { # what it says: it is hung up on
    exec 3<>"/dev/tcp/${raft[leader]/://}"
    printf '%b' "$1" >&3
    IFS= read -r -t 9 -u 3 -d '' _ || (($? <= 128)) || fail "'$1' is heard"
    exec 3>&-
}
stranger 'Raft, as without a key'
stranger '\026\003\001\000\005noise'
stranger 'GET / HTTP/1.1'
# Silent ones, more than there is room for, as long as the subshell lives.
status=$(
    for ((fd = 20; fd < 100; fd++)); do
        eval "exec $fd<>/dev/tcp/${raft[leader]/://}"
    done
    request "http://${http[follower]}/key" -d '{"crowd":"1"}'
    echo "$status"
)
same "a write beside 80 silent strangers" "$status" 200
soon "it is not said who was refused" 5 logs "the peer has no TLS key" "$leader"
soon "it is not said that there were too many" 5 logs "too many connections from non-members" "$leader"

# ---- Joining ----------------------------------------------------------------------

start_blank 4 -join "${http[1]}"
RAFTD_SECRETS='' start_blank 5 -join "${http[1]}"
sed 's/^link .*/link another-key-of-the-same-length-0000/' "$here/secrets" \
    >"$here/other"
RAFTD_SECRETS=$here/other start_blank 6 -join "${http[1]}"
soon "a server with the file is not let in" 10 is_ready 4
soon "a server without it is not told why" 10 logs \
    "why=\"that server responded with status 401: a token is required: start this server with the cluster's --secrets file" 5
soon "nor that it goes on asking" 10 logs "could not join the cluster yet; retrying every second" 5
soon "one with another key is not told why" 10 logs "no TLS key in common" 6
soon "nor is it said here" 10 logs \
    "addr=${raft[6]} id=0000000000000000 reason=\"no TLS key in common" "$leader"
place 7
peers=${http[5]},${raft[7]} start_node 7
soon "it is not asked whether that is an HTTP port" 10 logs \
    "reason=\"the peer does not use TLS. You may have given its HTTP address, not its Raft address" 7
for i in 5 6 7; do kill_node "$i"; done

# ---- The file is edited ------------------------------------------------------------

status_of() { # number, path, arguments of curl
    request "http://${http[$1]}$2" "${@:3}"
    echo "$status"
}
chmod o+r "$here/secrets"
echo "link open" >>"$here/secrets"
soon "it is not said who may read the file" 5 logs \
    "any user of this machine may read or change the --secrets file: run 'chmod o-rwx' on the file" 1 2 3 4
soon "it is not said that any server is let in" 5 logs \
    "the line 'link open' in the --secrets file lets servers connect without a key: delete that line once every server has a TLS key" \
    1 2 3 4
chmod o= "$here/secrets"
echo "admin me" >>"$here/secrets"
soon "a bad line is not named" 5 logs "secrets: reload failed, so the previous secrets stay in effect\" error=\"$here/secrets, line $(
    wc -l <"$here/secrets" | tr -d ' '
): expected a key for connections between servers ('link KEY')," 1 2 3 4
soon "nor what to do" 5 logs 'next="correct this error in the --secrets file; raftd reloads the file automatically"' 1 2 3 4
same "the old token" "$(status_of 2 /key/k1)" 200

"$RAFTD" --new-secrets >"$here/new"
echo "write app only-for-keys-of-the-app app/" >>"$here/new"
cat "$here/secrets" >"$here/old"
mv "$here/new" "$here/secrets"
soon "the new file is not read" 5 logs "reloaded the file\" links=1 tokens=2" 1 2 3 4
same "the old token, later" "$(status_of 2 /key/k1)" 401
with_secrets "$here/secrets"
are_sealed() { [[ $(shown "$leader" /cluster link) == "sealed sealed sealed" ]]; }
soon "the links do not get the new key" 5 are_sealed
soon "nobody leads with the new key" 10 all_ready # not all have got it at once
same "a write after all that" "$(status_of 4 /key -d '{"last":"1"}')" 200
app=$'Authorization: Bearer only-for-keys-of-the-app\r\n'
same "a key of the app" "$(authorization=$app && status_of 3 /key -d '{"app/a":"1"}')" 200
same "another key" "$(authorization=$app && status_of 3 /key -d '{"a":"1"}')" 403

# ---- No secret was shown -----------------------------------------------------------

for path in /cluster /cluster/why /raft/stats /metrics /readyz; do
    request "http://${http[1]}$path"
    same "GET $path" "$status" 200
    echo "$head$body" >>"$work/answers"
done
awk '$1 == "link" && $2 != "open" {print $2} /^(admin|write) .* / {print $3}' \
    "$here/secrets" "$here/old" "$here/other" >"$work/each"
(($(wc -l <"$work/each") >= 6)) || fail "there are more secrets than these"
! grep -F -f "$work/each" "$work"/*.log "$work/answers" ||
    fail "a log or an answer shows a secret"
passed=$((passed + 1))
finish
