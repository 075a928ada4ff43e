#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# terraform.sh - tests Terraform's `consul` and `http` state backends against three
# servers that require a token. Two users share the state: Ann has the token in her
# Terraform configuration, and Bob has it in his environment. Terraform downloads no
# provider, and contacts no other host.
command -v terraform >/dev/null || {
    echo "terraform: not on PATH; this test needs it (1.4 or newer)" >&2
    exit 1
}
# shellcheck source-path=SCRIPTDIR source=../lib/e2e.bash
. "$(dirname "$0")/../lib/e2e.bash"

# shellcheck disable=SC2086 # split into variable names
unset ${!TF_@} ${!CONSUL_@}
absolute_work=$(cd "$work" && pwd)
export CHECKPOINT_DISABLE=1 HOME=$absolute_work TF_INPUT=0 TF_CLI_ARGS=-no-color
token=only-for-keys-of-terraform

# ---- Terraform -----------------------------------------------------------------

# settings_of_BACKEND ADDRESS [TOKEN]: prints the body of a backend block.
settings_of_consul() {
    cat <<END
    address = "$1"
    path    = "tf/consul"
    ${2:+access_token = \"$2\"}
END
}

settings_of_http() {
    cat <<END
    address        = "http://$1/v1/kv/tf/state?raw"
    update_method  = "PUT"
    lock_address   = "http://$1/v1/kv/tf/lock"
    unlock_address = "http://$1/v1/kv/tf/lock"
    username       = "terraform"
    ${2:+password = \"$2\"}
END
}

# configure USER TOKEN: writes a Terraform configuration that copies the file `text`
# into the state. TOKEN may be empty. To pause an apply, create the FIFO `gate` and hold
# it open. The apply then deletes the FIFO, to show that it has paused, and waits until
# the FIFO is closed.
configure() {
    mkdir -p "$absolute_work/$backend/$1"
    cat >"$absolute_work/$backend/$1/main.tf" <<END
terraform {
  backend "$backend" {
$("settings_of_$backend" "${http[server]}" "$2")
  }
}
resource "terraform_data" "step" {
  triggers_replace = filemd5("text")
  provisioner "local-exec" {
    command = "if [ -p gate ]; then { rm gate; cat; } <gate; fi"
  }
}
output "text" {
  value      = file("text")
  sensitive  = true
  depends_on = [terraform_data.step]
}
END
}

# exec_terraform USER ARGUMENT...: replaces the shell, so run it in the background.
exec_terraform() {
    cd "$absolute_work/$backend/$1"
    [[ $1 != bob ]] || export CONSUL_HTTP_TOKEN=$token TF_HTTP_PASSWORD=$token
    exec terraform "${@:2}" </dev/null >terraform.log 2>&1 7>&-
}

# await_terraform USER PID: sets $exit_code to the exit status, and $output to the last lines.
await_terraform() {
    wait_until 60 has_ended "$2" || fail "$backend: $1's terraform hangs"
    exit_code=0
    wait "$2" || exit_code=$?
    output=$(tail -n 40 "$absolute_work/$backend/$1/terraform.log" | cut -c 1-200)
}

# run USER ARGUMENT...: runs Terraform, and sets $exit_code and $output.
run() {
    exec_terraform "$@" &
    await_terraform "$1" $!
}

# Like run, but fails the test unless Terraform succeeds.
succeeds() {
    run "$@"
    assert_equal "$backend: $*: $output" "$exit_code" 0
}

# check_state_is_shared USER: checks that the other user reads this user's text.
check_state_is_shared() {
    local other=ann
    [[ $1 != ann ]] || other=bob
    succeeds "$other" output -raw text
    cmp "$absolute_work/$backend/$other/terraform.log" "$absolute_work/$backend/$1/text" ||
        fail "$backend: $other cannot read what $1 has applied"
}

# bob_applies TEXT
bob_applies() {
    printf %s "$1" >"$absolute_work/$backend/bob/text"
    succeeds bob apply -auto-approve
    check_state_is_shared bob
}

# Checks that Bob cannot lock the state, and sets $lock to the ID of Ann's lock.
bob_is_locked_out() {
    run bob apply -auto-approve
    assert_matches "$backend: a second apply" "$exit_code: $output" \
        '1: *Error acquiring the state lock*Operation: *Apply*Who: *@*'
    lock=$(all_matches ' ID: +([0-9a-f-]+)' "$output")
    assert_matches "$backend: the lock's ID in: $output" "$lock" '????????-*'
}

# With the `consul` backend, a lock stays unavailable for 5 seconds after its holder's
# session ends. Terraform then fails at once, even with -lock-timeout, so the caller
# must retry.
bob_gets_the_lock() {
    run bob plan
    [[ $exit_code == 0 ]]
}

ann_has_paused() {
    is_running "$ann" || fail "$backend: $(cat "$absolute_work/$backend/ann/terraform.log")"
    [[ ! -p $absolute_work/$backend/ann/gate ]]
}

# ann_starts_apply TEXT: starts an apply, sets $ann to its PID, and returns once it has
# paused while holding the state lock.
ann_starts_apply() {
    printf %s "$1" >"$absolute_work/$backend/ann/text"
    mkfifo "$absolute_work/$backend/ann/gate"
    exec 7<>"$absolute_work/$backend/ann/gate"
    exec_terraform ann apply -auto-approve &
    ann=$!
    wait_until 60 ann_has_paused || fail "$backend: the apply did not start"
}

ann_finishes_apply() {
    exec 7>&-
    await_terraform ann "$ann"
    assert_equal "$backend: the apply that waited: $output" "$exit_code" 0
    check_state_is_shared ann
}

# ---- The tests -----------------------------------------------------------------

"$RAFTD" --new-secrets >"$absolute_work/secrets"
echo "write terraform $token tf/" >>"$absolute_work/secrets"
use_secrets_file "$absolute_work/secrets"
start_cluster 3

for backend in consul http; do
    find_leader || fail "no leader was elected"
    server=$follower
    configure ann "$token"
    configure bob ''
    configure nobody ''
    succeeds ann init
    succeeds bob init
    run nobody init
    assert_matches "$backend: init without a token" "$exit_code: $output" '1: *@(403|invalid auth)*'
    bob_applies first

    echo "$backend: two applies at once"
    ann_starts_apply second
    bob_is_locked_out
    ann_finishes_apply

    echo "$backend: the leader dies in the middle of an apply"
    ann_starts_apply third
    find_leader || fail "no leader was elected"
    while [[ $leader == "$server" ]]; do # do not kill Terraform's server
        request -XPOST "http://${http[leader]}/cluster/transfer" \
            -d "{\"to\":\"node$follower\"}"
        assert_equal "a transfer: $body" "$status" 200
        find_leader || fail "no leader was elected"
    done
    killed=$leader
    kill_node "$killed"
    # The `consul` backend does not retry its write, so wait for the new leader.
    wait_ready 20 || fail "no leader was elected"
    find_leader || fail "no leader was elected"
    ann_finishes_apply
    start_node "$killed"
    wait_ready 20 || fail "node$killed did not become ready again"

    echo "$backend: an apply is killed, then force-unlock"
    ann_starts_apply fourth
    bob_is_locked_out
    kill_child "$ann"
    exec 7>&-
    # With `consul`, Ann's session may have expired by now, which frees the lock.
    [[ $backend == consul ]] || bob_is_locked_out
    succeeds bob force-unlock -force "$lock"
    request "http://${http[server]}/v1/kv/tf/?keys"
    [[ $status == 200 && $body != *lock* ]] || fail "a lock remains: $body"
    wait_until 10 bob_gets_the_lock || fail "$backend: after force-unlock: $output"
    bob_applies fifth

    # `consul` splits a large state into chunks; `http` stores it in one value.
    sizes=600000
    [[ $backend != consul ]] || sizes+=' 9000000'
    for bytes in $sizes; do
        echo "$backend: a state of $bytes bytes"
        bob_applies "$(head -c $((bytes * 3 / 4)) /dev/urandom | base64)"
    done
    bob_applies 'small again'
done
finish
