#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# certificates.sh - checks what a cluster does when its HTTPS certificates are wrong or
# expire, and what a server sends in the handshake. It needs openssl.
# shellcheck source-path=SCRIPTDIR source=../lib/e2e.bash
. "$(dirname "$0")/../lib/e2e.bash"
# shellcheck source-path=SCRIPTDIR source=../lib/https.bash
. "$(dirname "$0")/../lib/https.bash"

scheme=https curl_flags=(--insecure --cert "$work/client.pem" --key "$work/client.key")
has_logged() { grep -q "$2" "${log[$1]}"; } # node, pattern
is_not_ready() { ! is_ready "$1"; }
leads() { try_find_leader && [[ $leader == "$1" ]]; }

issue_certificate ca
issue_certificate client ca DNS:client
prepare_nodes 3
for i in 1 2 3; do
    issue_certificate "node$i" ca DNS:elsewhere
    use_certificate "node$i"
    start_node $i "${tls_flags[@]}" --tls-verify-clients
done

# ---- Servers whose certificates lack their addresses start, and warn ---------------
wait_ready 20 || fail "the cluster does not become ready"
assert_matches "the log at startup" "$(<"${log[1]}")" \
    "*level=warn*will reject*node1.pem*lack $host,*server started*https=on tokens=off*"

# ---- The handshake -----------------------------------------------------------------
handshake() { # further arguments of s_client
    printf 'GET /livez HTTP/1.0\r\n\r\n' |
        openssl s_client -ign_eof -tls1_3 -connect "${http[1]}" "$@" 2>&1 || true
}
assert_matches "the request for a client certificate" "$(handshake -sess_out "$work/session")" \
    '*Acceptable client certificate CA names?CN*ca?*'
[[ -s $work/session ]] || fail "no ticket acknowledges the end of the handshake"
assert_matches "an attempt to resume the session" "$(handshake -sess_in "$work/session")" \
    '*New, TLSv1.3*200 OK*'

# ---- Leadership moves to the only usable certificate -------------------------------
find_leader || fail "there is no leader"
good=$follower
issue_certificate "node$good" ca "IP:$host"
wait_until 30 leads "$good" || fail "node $good does not take over"
write_through_every_node "with one usable certificate"

# ---- The leader's certificate expires ----------------------------------------------
for i in 1 2 3; do
    issue_certificate "node$i" ca "IP:$host"
    wait_until 10 has_logged $i 'usable again' || fail "node $i does not load its renewal"
done
find_leader || fail "there is no leader"
expired=$leader
expire_certificates "$expired"
wait_until 30 is_not_ready "$expired" || fail "node $expired stays ready"
expect_eventual_body "a write after the expiry" true \
    -XPUT --data-binary "@$work/large" "http://${http[expired % 3 + 1]}/v1/kv/large"
explains_expiry() {
    request "http://${http[expired]}/readyz"
    [[ $status == 503 && $body == *"node$expired.pem: the certificate expired on"* ]]
}
wait_until 10 explains_expiry || fail "/readyz says: $status $body"
issue_certificate "node$expired" ca "IP:$host"
write_through_every_node "after the renewal"

# ---- With every certificate expired, leadership stays put --------------------------
expire_certificates 1 2 3
before=$(count_handovers)
((before > 0)) || fail "the earlier handovers were not counted"
# A leader that is going to hand over does so after at most 4 seconds.
wait_until 10 is_past $(($(date +%s) + 4))
assert_equal "handovers between expired servers" "$(count_handovers)" "$before"
wait_ready 20 || fail "the servers are not ready, although none is better"

finish
