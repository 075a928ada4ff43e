#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# shellcheck disable=SC2034,SC2154 # it shares variables with cluster.bash
#
# certificates.bash - the certificates of a run over HTTPS, and the faults that replace
# and expire them. faults.bash says what a fault may assume.

certificate_faults=(renew_badly expire_leader rotate_authority expire_all)

issuer=ca spare_issuer=next-ca # rotate_authority swaps them

renew() { # server
    issue_certificate "node$1" "$issuer" "DNS:server$1,IP:$FAULTS_IPV6_PREFIX$1"
}

# Sets the authorities that the servers trust.
trust() { # names
    local name
    for name; do cat "$work/$name.pem"; done >"$work/trusted.new"
    mv "$work/trusted.new" "$work/trusted.pem"
}

# The clients trust both authorities throughout.
create_certificates() {
    local i
    issue_certificate "$issuer"
    issue_certificate "$spare_issuer"
    ca_file=$work/both.pem
    cat "$work/$issuer.pem" "$work/$spare_issuer.pem" >"$ca_file"
    trust "$issuer"
    for i in 1 2 3; do renew "$i"; done
}

count_in_log() { grep -c "$2" "${log[$1]}" || true; }          # server, pattern
has_more_in_log() { (($(count_in_log "$1" "$2") > $3)); }      # server, pattern, count

# Runs a command that changes files, and waits until each server has logged the pattern.
await_reaction() { # servers, pattern, command
    local i before=()
    for i in $1; do before[i]=$(count_in_log "$i" "$2"); done
    "${@:3}"
    for i in $1; do
        wait_until 30 has_more_in_log "$i" "$2" "${before[i]}" ||
            fail "server $i does not log '$2'"
    done
}

renew_and_wait() { await_reaction "$1" 'reloaded the certificates' renew "$1"; } # server

# Gives the leader a certificate for another name, and then one from an authority that
# the servers do not trust. It must keep the one that works.
renew_badly() {
    await_reaction "$leader" 'reload failed.*names lack' \
        issue_certificate "node$leader" "$issuer" DNS:elsewhere
    wait_until 10 is_up "$leader" || fail "server $leader uses a misnamed certificate"
    issuer=$spare_issuer await_reaction "$leader" 'reload failed.*local issuer' renew "$leader"
    renew_and_wait "$leader"
}

# Follows the manual's steps for replacing the certificate authority.
rotate_authority() {
    local i old=$issuer
    issuer=$spare_issuer spare_issuer=$old
    await_reaction '1 2 3' 'reloaded the certificates' trust "$old" "$issuer"
    for i in 1 2 3; do renew_and_wait "$i"; done
    await_reaction '1 2 3' 'reloaded the certificates' trust "$issuer"
}

# A follower forwards a transaction to the leader over HTTPS.
runs_transaction() { # server
    request -XPUT -d '[{"KV":{"Verb":"set","Key":"probe"}}]' "http://${http[$1]}/v1/txn"
    [[ $status == 200 ]]
}

expire_leader() {
    local i expired=$leader
    expire_certificates "$expired"
    sleep_about 1 # until the followers have closed their idle connections to it
    for i in "$follower" "$third"; do
        wait_until 30 runs_transaction "$i" ||
            fail "server $i fails after the leader's certificate has expired: $body"
    done
    renew_and_wait "$expired"
}

expire_all() {
    local i before
    expire_certificates 1 2 3
    before=$(count_handovers)
    sleep_about 7
    (($(count_handovers) == before)) ||
        fail "leadership moves although every certificate has expired"
    for i in 1 2 3; do renew_and_wait "$i"; done
}
