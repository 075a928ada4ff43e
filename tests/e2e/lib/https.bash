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

# Signs $work/NAME.pem again, so that it expires at the given time.
set_expiry() { # name, seconds since 1970
    local end issuer
    end=$(date -u -d "@$2" +%y%m%d%H%M%SZ 2>/dev/null || date -u -r "$2" +%y%m%d%H%M%SZ)
    issuer=$(openssl x509 -in "$work/$1.pem" -noout -issuer -nameopt compat)
    issuer=${issuer##*=}
    printf '%s\n' '[ca]' default_ca=test '[test]' database=index new_certs_dir=. \
        rand_serial=yes default_md=sha256 copy_extensions=copy policy=names \
        '[names]' commonName=supplied >"$work/ca.cnf"
    (
        cd "$work" && : >index &&
            openssl x509 -x509toreq -copy_extensions copy -in "$1.pem" -signkey "$1.key" \
                -out request &&
            openssl ca -batch -notext -config ca.cnf -cert "$issuer.pem" \
                -keyfile "$issuer.key" -in request -startdate 200101000000Z -enddate "$end" \
                -out signed && mv signed "$1.pem"
    ) 2>"$work/said" || fail "openssl: $(<"$work/said")"
}

# Succeeds if the nodes use certificates that expire at the given time.
have_expiry() { # seconds since 1970, nodes
    local i
    for i in "${@:2}"; do
        request --insecure "http://${http[i]}/metrics"
        [[ $body == *"expiry_timestamp_seconds $1"* ]] || return 1
    done
}

is_past() { (($(date +%s) > $1)); } # seconds since 1970

# Makes the certificates of running nodes, $work/nodeN.pem, expire at the same moment, and
# waits for it. A server loads no expired certificate, so a slow one needs a longer life.
expire_certificates() { # nodes
    local i end life
    for life in 3 10 60; do
        end=$(($(date +%s) + life))
        for i; do set_expiry "node$i" "$end"; done
        wait_until $((life + 10)) is_past "$end" || fail "the clock stands still"
        ! have_expiry "$end" "$@" || return 0
    done
    fail "nodes $* do not load their short-lived certificates"
}

# Prints how often a leader has handed over because of its certificate.
count_handovers() { cat "${log[@]}" | grep -c 'to a server with a usable certificate' || true; }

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
