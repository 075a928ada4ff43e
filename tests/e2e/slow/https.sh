#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# https.sh - takes a running cluster from a TLS proxy to HTTPS with client certificates,
# one server at a time, as docs/operations.md describes. It needs openssl and stunnel.
# shellcheck source-path=SCRIPTDIR source=../lib/e2e.bash
. "$(dirname "$0")/../lib/e2e.bash"
# shellcheck source-path=SCRIPTDIR source=../lib/https.bash
. "$(dirname "$0")/../lib/https.bash"

# shellcheck disable=SC2086 # one word per variable name
unset ${!CONSUL_@} ${!RAFTCTL_@}

# Run the manual's commands, which create the CA and the servers' shared certificate.
# shellcheck disable=SC2016 # the backticks are Markdown
sed -n '/^## Bootstrap a cluster/,/```$/p' docs/operations.md |
    sed -e '1,/```sh/d' -e '$d' -e "s/10.0.0.1/$host/" >"$work/commands"
(cd "$work" && sh -e commands 2>said) || fail "the manual's commands: $(<"$work/said")"
issue_certificate client ca DNS:client
use_certificate node1
curl_flags=(--cacert "$work/ca.pem")
"$RAFTD" --new-secrets >"$work/secrets"
chmod 600 "$work/secrets"
use_secrets_file "$work/secrets"

restart_each() { # description, flags
    local i
    for i in 1 2 3; do
        stop_node $i
        start_node $i "${@:2}"
        write_through_every_node "$1, up to node $i"
    done
}

has_logged() { grep -q "$2" "${log[$1]}"; } # node, pattern

# ---- A server with unusable files does not start -----------------------------------
prepare_nodes 3
run_raftd -haddr "${http[1]}" -raddr "${raft[1]}" "${tls_flags[@]:0:2}" \
    --tls-key "$work/client.key" "$work/unused"
assert_matches "a mismatched key" \
    "$exit_code $output" '78 *client.key: the key does not match*node1.pem*'

# ---- raftctl through TLS proxies ---------------------------------------------------
start_cluster 3
write_through_every_node "plain HTTP"
printf '%s\n' 'foreground = yes' "cert = $work/node1.pem" "key = $work/node1.key" \
    >"$work/stunnel.conf"
proxy=()
for i in 1 2 3; do
    pick_free_port
    proxy[i]=$host:$port
    printf '%s\n' "[node$i]" "accept = ${proxy[i]}" "connect = ${http[i]}" >>"$work/stunnel.conf"
done
stunnel "$work/stunnel.conf" </dev/null >"$work/stunnel.log" 2>&1 &
export RAFTCTL_CA_FILE=$work/ca.pem
export RAFTCTL_SERVER=${proxy[follower]},${proxy[1]},${proxy[2]},${proxy[3]}
raftctl_with_retry put a 1
raftctl_with_retry status --check
raftctl_with_retry backup "$work/through-proxy.snap"
rejects_the_redirect() {
    rm -f "$work/refused.snap"
    find_leader && ! try_raftctl --server "${proxy[follower]}" backup "$work/refused.snap" &&
        [[ $output == *'follows no redirect from HTTPS to HTTP'* ]]
}
wait_until 10 rejects_the_redirect || fail "a redirect to http:// is not rejected: $output"

# ---- Switching to HTTPS ------------------------------------------------------
restart_each "both schemes" "${tls_flags[@]}" --allow-plain-http
scheme=https
restart_each "only HTTPS" "${tls_flags[@]}"
scheme=http request "http://${http[1]}/v1/kv/a"
assert_equal "plain HTTP" "$status $(response_header Raft-Error)" '400 https_required'

tls_flags+=(--tls-verify-clients)
curl_flags+=(--cert "$work/client.pem" --key "$work/client.key")
export RAFTCTL_CERT_FILE=$work/client.pem RAFTCTL_KEY_FILE=$work/client.key
restart_each "client certificates" "${tls_flags[@]}"
assert_equal "a probe without a client certificate" \
    "$(curl -s --cacert "$work/ca.pem" "https://${http[1]}/livez")" ok

# ---- Joining and raftctl -----------------------------------------------------------
find_leader || fail "there is no leader"
start_uninitialized 4 -join "${http[follower]}" "${tls_flags[@]}"
write_through_every_node "after a join"
RAFTCTL_SERVER=https://${http[4]}
raftctl_with_retry status --check
raftctl_with_retry backup "$work/direct.snap"
raftctl_with_retry lock locks/a echo held
assert_equal "a command under a lock" "$output" held

# ---- Reloading ---------------------------------------------------------------------
echo broken >"$work/node1.pem"
wait_until 10 has_logged 1 'reload failed.*node1.pem: the file has no certificate' ||
    fail "a broken certificate is not logged"
write_through_every_node "with a broken file"
issue_certificate node1 ca DNS:elsewhere
wait_until 10 has_logged 1 "reload failed.*node1.pem: .*names lack $host" ||
    fail "a certificate for another name is not refused"
write_through_every_node "with a renewal for another name"
issue_certificate node1 ca "IP:$host"
write_through_every_node "with a renewed certificate"

# ---- A single server has no peers that could reject a renewal ----------------------
issue_certificate node5 ca "IP:$host"
use_certificate node5
start_uninitialized 5 --bootstrap "${tls_flags[@]}"
wait_until 10 is_up 5 || fail "node 5 is not up"
issue_certificate node5 ca DNS:elsewhere
wait_until 10 has_logged 5 'reloaded the certificates' ||
    fail "a single server refuses a certificate for another name"

finish
