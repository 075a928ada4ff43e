#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# shellcheck disable=SC2034,SC2154 # it shares variables with cluster.bash
#
# network.bash - runs robustness.sh over HTTPS, on a network that has only IPv6. Each
# server has a network namespace, and a link to a bridge in the test's own namespace,
# where the clients run. All of it disappears with the test's processes.
# shellcheck source-path=SCRIPTDIR
. "$(dirname "$0")/../lib/https.bash"
. "$(dirname "$0")/certificates.bash"

export FAULTS_IPV6_PREFIX=fd00:7af7:: # followed by the server's number

has_own_namespace() { # pid
    [[ $(readlink "/proc/$1/ns/net") != "$(readlink /proc/$$/ns/net)" ]]
}

# `nodad` skips duplicate address detection, during which an address is unusable.
create_namespace() { # server
    unshare --net sleep infinity &
    namespace_of[$1]=$!
    wait_until 10 has_own_namespace $! || fail "no network namespace for server $1"
    ip link add "link$1" type veth peer name eth0 netns $!
    ip link set "link$1" master switch up
    nsenter --net --target $! sh -ec "ip link set lo up
        ip address add $FAULTS_IPV6_PREFIX$1/64 dev eth0 nodad
        ip link set eth0 up"
}

# Call this after prepare_servers.
create_network() {
    local i kept=()
    [[ -z $(ip address show up) ]] || fail "this network namespace is not empty"
    ip link set lo up
    ip link add switch type bridge mcast_snooping 0
    ip address add "${FAULTS_IPV6_PREFIX}ff/64" dev switch nodad
    ip link set switch up
    for i in 1 2 3; do
        create_namespace "$i"
        http[i]="[$FAULTS_IPV6_PREFIX$i]:${http[i]##*:}"
    done
    create_certificates
    scheme=https curl_flags=(--cacert "$ca_file")

    # This run needs --secrets, which cannot be combined with --lab. So drop the one
    # fault that needs --lab.
    mode=secrets
    for i in "${faults[@]}"; do
        [[ $i == use_fault_injection ]] || kept+=("$i")
    done
    faults=("${kept[@]}")

    python3 "$(dirname "$0")/capture.py" link1 link2 link3 >"$work/capture" &
    capture=$!
    wait_until 10 test -s "$work/capture" || fail "the capture does not start"
}

# The relay falls back to poll() if it cannot use epoll, and would then escape the
# network faults.
check_poller() {
    local i
    for i in 1 2 3; do
        [[ -n $(find "/proc/${pid[i]}/fd" -lname '*eventpoll*' 2>/dev/null) ]] ||
            fail "server $i does not use epoll"
    done
}

check_capture() {
    send_signal TERM "$capture"
    wait "$capture" || tell violation tokens "the links did not carry only encrypted IPv6"
    cat "$work/capture"
}
