# shellcheck shell=bash
# SPDX-License-Identifier: MIT
# shellcheck disable=SC2034,SC2154 # the variables are shared with e2e.bash and the tests
#
# https.bash - certificates and requests for tests of HTTPS and IPv6. Source it after
# e2e.bash. It needs the openssl program.

[[ $work == /* ]] || work=$PWD/$work
scheme=http    # request() puts this scheme in place of "http" in each URL
curl_flags=()  # further arguments for each request

# Creates the certificate $work/NAME.pem and its key, $work/NAME.key. If no issuer is
# given, the certificate is a self-signed CA.
issue_certificate() { # name, issuer, subject alternative names
    local issuer=(-addext keyUsage=keyCertSign)
    [[ $# == 1 ]] || issuer=(-CA "$work/$2.pem" -CAkey "$work/$2.key"
        -addext basicConstraints=CA:false -addext "subjectAltName=$3")
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30 \
        -subj "/CN=$1" "${issuer[@]}" -keyout "$work/$1.key" -out "$work/$1.pem" \
        2>"$work/said" || fail "openssl: $(<"$work/said")"
}

# Sets ${tls_flags[@]} to the raftd flags for serving the certificate NAME and trusting
# $work/ca.pem.
use_certificate() { # name
    tls_flags=(--tls-cert "$work/$1.pem" --tls-key "$work/$1.key" --tls-ca "$work/ca.pem")
}

# Replaces request() of e2e.bash, which speaks only plain HTTP over IPv4.
request() { # arguments of curl
    local answer
    answer=$(curl -gsi -m $((60 * PATIENCE)) -H Expect: "${curl_flags[@]}" \
        ${authorization:+-H "${authorization%$'\r\n'}"} "${@/#http:/$scheme:}") || answer=''
    while [[ $answer == 'HTTP/1.1 307'*$'\r\n\r\nHTTP/1.1 '* ]]; do # skip followed redirects
        answer=${answer#*$'\r\n\r\n'}
    done
    status=${answer:9:3} status=${status:-000}
    headers=${answer%%$'\r\n\r'*} headers=${headers//$'\r'/}
    body=${answer#*$'\r\n\r'} body=${body#$'\n'}
}

# Moves a node's two addresses to ::1.
move_to_ipv6() { # node
    http[$1]="[::1]:${http[$1]##*:}" raft[$1]="[::1]:${raft[$1]##*:}"
}

# Writes a value through every running node. The value is so large that a follower
# forwards it to the leader over HTTP, rather than over the Raft connection.
write_through_every_node() { # description
    local i
    [[ -e $work/large ]] || head -c 100000 /dev/urandom >"$work/large"
    wait_ready 20 || fail "$1: the cluster does not become ready"
    for i in "${!pid[@]}"; do
        [[ -z ${pid[i]} ]] || expect_eventual_body "$1: a write at node $i" true \
            -XPUT --data-binary "@$work/large" "http://${http[i]}/v1/kv/large"
    done
}

# Runs raftctl, and sets $output to its output. Retries until it succeeds, because an
# election can make any one attempt fail.
raftctl_with_retry() { # arguments
    wait_until 10 try_raftctl "$@" || fail "raftctl $*: $output"
    passed=$((passed + 1))
}
try_raftctl() { output=$("${RAFTD%/*}/raftctl" "$@" 2>&1); }
