#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# secrets_rotation.sh - enables TLS between the servers in two different ways and then
# rotates the key, while clients write. Every acknowledged write must be readable
# afterwards.
# shellcheck source-path=SCRIPTDIR source=lib/e2e.bash
. "$(dirname "$0")/lib/e2e.bash"
# shellcheck source=lib/writers.bash
. "$(dirname "$0")/lib/writers.bash"

first="first-key-of-the-links-0123456789"
second="second-key-of-the-links-0123456789"

write_links() { # node, key...; each server has its own secrets file
    printf 'link %s\n' "${@:2}" >"$work/new"
    mv "$work/new" "$work/secrets$1"
}
restart_with() { # node, key...
    write_links "$@"
    stop_node "$1"
    start_node "$1" --secrets "$work/secrets$1"
}
expect_links() { # expected "link" fields of /cluster, nodes
    local i
    # shellcheck disable=SC2317 # wait_until calls it
    links_are() { [[ $(get_json_field "$1" /cluster link) == "$2" ]]; }
    for i in "${@:2}"; do
        wait_until 10 links_are "$i" "$1" ||
            fail "node $i's links: $(get_json_field "$i" /cluster link)"
        passed=$((passed + 1))
    done
}
have_reloaded() { # summary in the log line, nodes
    local i
    for i in "${@:2}"; do
        grep -q "secrets: reloaded the file\" $1 " "${log[i]}" || return 1
    done
}
start_writing_to() { # nodes
    local i targets=''
    for i in "$@"; do targets+=${targets:+,}${http[i]}; done
    start_writers --connections 2 --targets "$targets"
    wait_for_writes "$1" 20
}

# ---- Enable TLS by a rolling restart, during which plaintext is still accepted ---

# A "link" line of the secrets file holds a TLS key, or "open" to accept plaintext.
start_cluster 3
start_writing_to 1 2 3
for i in 1 2 3; do
    restart_with "$i" "$first" open
    wait_ready 10 || fail "not ready with a key on node $i"
done
wait_for_writes 1 20
stop_and_verify_writers

# ---- Rotate the key on two servers, which shuts out the third ------------------

find_leader || fail "no leader"
third=$((6 - leader - follower))
term=$(stat_of "$leader" term)
start_writing_to "$leader" "$follower"
write_links "$third" open
for i in $leader $follower; do write_links "$i" "$second" "$first" open; done
wait_until 5 have_reloaded links=3 "$leader" "$follower" ||
    fail "the file with both keys is not loaded"
for i in $leader $follower; do write_links "$i" "$second"; done
wait_until 5 have_reloaded links=1 "$leader" "$follower" ||
    fail "the file with only the new key is not loaded"
expect_links sealed "$leader" "$follower" # each has one connection left, to the other
# shellcheck disable=SC2317 # wait_until calls it
shows_key_mismatch() { [[ $(get_json_field "$leader" /cluster away) == "no TLS key in common"* ]]; }
wait_until 5 shows_key_mismatch || fail "/cluster: $(get_json_field "$leader" /cluster away)"
reports_missing_key() {
    request "http://${http[third]}/readyz"
    [[ $body == *"2 needed; ${raft[leader]}: the peer requires a TLS key"* ||
        $body == *"2 needed; ${raft[follower]}: the peer requires a TLS key"* ]]
}
wait_until 10 reports_missing_key || fail "/readyz without a key in common: $body"
wait_for_writes "$leader" 20
stop_and_verify_writers
assert_equal "errors while the key changed" "$(writers_stat errors)" 0
assert_equal "the term is unchanged" "$(stat_of "$leader" term)" "$term"

# ---- Return to plaintext, then restart each server with TLS only ---------------

for i in $leader $follower; do write_links "$i" open; done
expect_links "open open" 1 2 3
readings() { grep -c 'secrets: reloaded the file' "${log[third]}" || true; }
readings=$(readings)
send_signal HUP "${pid[third]}" # SIGHUP reloads even an unchanged file
has_reloaded_again() { (($(readings) == readings + 1)); }
wait_until 5 has_reloaded_again || fail "SIGHUP: the file is not read again"
start_writing_to 1 2 3
# During this restart, servers with the key cannot talk to those without it.
for i in 1 2 3; do restart_with "$i" "$first"; done
expect_links "sealed sealed" 1 2 3
wait_for_writes 1 20
stop_and_verify_writers

# ---- A partly copied file is not loaded ----------------------------------------

printf 'link %s\nlink open' "$first" >"$work/secrets1"
reload_has_failed() { grep -q "reload failed.*newline" "${log[1]}"; }
wait_until 5 reload_has_failed || fail "the partial file is not rejected"
check_passes() { "${RAFTD%/*}/raftctl" --server "${http[2]}" status --check >"$work/said" 2>&1; }
check_blames_node_1() { ! check_passes && grep -q '^node1 .*secrets file' "$work/said"; }
wait_until 10 check_blames_node_1 || fail "the check does not name node 1: $(<"$work/said")"
wait_until 5 is_ready 1 || fail "a failed reload makes node 1 unready"
echo >>"$work/secrets1"
wait_until 5 have_reloaded links=2 1 || fail "the completed file is not loaded"
wait_until 10 check_passes || fail "the check still fails: $(<"$work/said")"

# ---- Nor is one that ends before its tokens ------------------------------------

printf 'link %s\nadmin ops 0123456789abcdef\n' "$first" >"$work/secrets1"
wait_until 5 grep -q "reloaded the file.* tokens=1" "${log[1]}" || fail "the token is not loaded"
printf 'link %s\n' "$first" >"$work/secrets1"
wait_until 5 grep -q "reload failed.*no tokens left" "${log[1]}" || fail "the tokens are turned off"

# ---- An edit that keeps the size is noticed, even in the second of a reload ------

write_tokens() { # first word of the second token's line
    printf 'link %s\nadmin ops 0123456789abcdef\n%s app 0123456789ghijkl\n' "$first" "$1" \
        >"$work/secrets1"
}
# shellcheck disable=SC2317 # wait_until calls it
has_tokens() { grep 'reloaded the file' "${log[1]}" | tail -n 1 | grep -q "tokens=$1"; }
write_tokens read
send_signal HUP "${pid[1]}"
wait_until 5 has_tokens 2 || fail "the second token is not loaded"
write_tokens '#ead'
wait_until 10 has_tokens 1 || fail "the second token is not revoked"
finish
