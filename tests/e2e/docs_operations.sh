#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# docs_operations.sh - runs every indented command in the operators' pages, in order,
# against real servers. The pages' addresses become ports on 127.0.0.1, and /etc/raftd
# becomes a temporary folder. `systemctl` is a shell function that runs the command
# from the packaged unit file. A fenced block that names a language is not run.
#
# It then checks that the pages list every flag, metric, alert, warning and error.
# shellcheck source-path=SCRIPTDIR source=lib/e2e.bash
. "$(dirname "$0")/lib/e2e.bash"
# shellcheck source-path=SCRIPTDIR source=lib/docs.bash
. "$(dirname "$0")/lib/docs.bash"

documents=$(dirname "$0")/../../docs
PATH=${RAFTD%/*}:$PATH
export RAFTD_ELECTION_TIMEOUT=1000-2000 # as timing in e2e.bash
[[ $work == /* ]] || work=$PWD/$work
mkdir -p "$work/etc" "$work/lib" "$work/backups"
place_here=(-e "s:/etc/(raftd|cron.d|prometheus):$work/etc:g"
    -e "s:/var/lib/raftd:$work/lib:g" -e "s:/var/backups:$work/backups:g"
    -e 's:/usr/bin/::g')
for i in 1 2 3 4; do
    place "$i"
    place_here+=(-e "s/10[.]0[.]0[.]$i:8081/${http[i]}/g"
        -e "s/10[.]0[.]0[.]$i:9081/${raft[i]}/g")
done
# The text inside a numbered step is indented by three more spaces, which are removed.
# shellcheck disable=SC2016 # the backticks are Markdown
cat "$documents"/{operations,monitoring,membership,recovery}.md |
    sed -E "${place_here[@]}" -e 's/^   (    )?([^ ])/\1\2/' -e '/^```[a-z]/,/^```$/d' \
        >"$work/page"
sed -E "${place_here[@]}" -e '/^EnvironmentFile=/s/=/=. /' -e '/^ExecStart=/s/=/=exec /' \
    -ne 's/^(Environment|EnvironmentFile|ExecStart)=//p' \
    "$documents/../cmd/packaging/debian/raftd@.service" >"$work/unit"
unit=$(<"$work/unit") # each machine has its own copy of the secrets
# shellcheck disable=SC2016 # run_unit expands it
own='[[ -z ${RAFTD_SECRETS:-} ]] || RAFTD_SECRETS+=.%i'
unit=${unit/exec /$own; exec }

# ---- What the machine has -------------------------------------------------------

run_unit() { # number: in a process of its own
    mkdir -p "$work/lib/node$1"
    unset RAFTD_SECRETS # who types has it, the service has not
    set -a
    eval "${unit//%i/node$1}"
}
copy_secrets() { # number
    cp -p "$work/etc/secrets" "$work/etc/copy"
    mv "$work/etc/copy" "$work/etc/secrets.node$1"
}
start_unit() { # number
    ! is_running "${pid[$1]}" || return 0
    copy_secrets "$1"
    run_unit "$1" </dev/null >>"${log[$1]}" 2>&1 &
    pid[$1]=$!
    wait_until 10 is_up "$1" || fail "node $1 does not start"
}
stop_unit() { # number
    ! is_running "${pid[$1]}" || stop_node "$1"
    pid[$1]=''
}
is_member() { # number: once, as the one that it replaces is listed, too
    [[ $(raftctl status 2>&1 | awk "/^node$1 / {print \$2}") =~ ^(Lead|Follow)er$ ]]
}
await_member() { # number
    wait_until 20 is_member "$1" || fail "node $1 is not let in"
}
systemctl() { # verb, perhaps --now, unit
    local i=${!#}
    i=${i#raftd@node}
    case $1:$i in
    start:[1-4] | enable:[1-4]) start_unit "$i" ;;
    stop:[1-4]) stop_unit "$i" ;;
    disable:[1-4]) # that machine has started again
        start_unit "$i"
        await_member "$i"
        stop_unit "$i"
        ;;
    restart:[1-4])
        stop_unit "$i"
        start_unit "$i"
        wait_ready 20
        ;;
    *) fail "systemctl $*" ;;
    esac
}
apt-get() { [[ $1 == install && ${!#} == /tmp/raftd_*.deb ]]; }
runuser() { "${@:4}"; }                       # -u, user, --, command
journalctl() { cat "$work/${2#raftd@}.log"; } # -u, unit, -p, priority
chgrp() { [[ $1 == raftd && -e $2 ]]; }

# ---- Who types --------------------------------------------------------------------

type_once() { # command: false if a person types it again
    local before=$code
    code=0
    eval "$1" >"$work/said" 2>&1 || code=$?
    # A busy machine may lose its leader at any time. Exit codes of raftctl: 3 is
    # no leader, 4 that the change may have happened.
    case $before:$code:$(<"$work/said") in
    4:1:*'no member has this name'*) code=0 ;;
    *:[34]:* | *'another change of members is under way') return 1 ;;
    esac
}
type_it() { # command
    local expected=0
    wait_until 20 type_once "$1" || true
    [[ $1 != *--force-new-cluster\ /* ]] || expected=64 # it only looks
    same "$1: $(<"$work/said"): exit code" "$code" "$expected"
}
# Who shows the first admin token of the edited file, as raftctl does, is served by
# all servers at any time.
all_serve() {
    local i authorization
    authorization=$(sed -n 's/^#*admin ops /Authorization: Bearer /p' "$work/etc/secrets")
    authorization=${authorization%%$'\n'*}$'\r\n'
    for i in 1 2 3; do
        comes_to "$last: a write at node $i" true -XPUT -d 1 "http://${http[i]}/v1/kv/t"
    done
}
readings() { grep -c 'secrets: reloaded the file' "${log[$1]}" || true; } # number
has_read() { (($(readings "$1") > $2)); }                          # number, before
copy_to_each() { # command: the leader gets the file first, unless it says otherwise
    local i count order
    authorization="Authorization: Bearer $(token | head -n 1)"$'\r\n' find_leader ||
        fail "nobody leads"
    order="$follower $((6 - leader - follower))"
    if [[ $1 == *'leader last' ]]; then order+=" $leader"; else order="$leader $order"; fi
    all_serve
    for i in $order; do
        grep -q SECRETS "$work/etc/node$i.conf" || continue
        count=$(readings "$i")
        copy_secrets "$i"
        signal HUP "${pid[i]}"
        wait_until 10 has_read "$i" "$count" || fail "node $i does not read its secrets"
        all_serve
    done
}
typed() { # command; "# on each": with each server's name for NAME
    local i count=1
    if [[ $section != "$before" ]]; then
        before=$section
        if declare -F "before_$section" >/dev/null; then
            "before_$section"
            unset -f "before_$section"
        fi
    fi
    [[ $1 != raftctl* ]] || wait_ready 20 || fail "not ready for: $1"
    if [[ $1 == *'remove node3' && ${pid[3]} ]]; then # its machine is gone
        await_member 3
        kill_node 3
    fi
    [[ $1 != *'# on each'* ]] || count=3
    for ((i = 1; i <= count; i++)); do
        last=${1//NAME/node$i}
        type_it "$last"
    done
    [[ $1 != *'#'*'copy it'* ]] || copy_to_each "$1"
}

# Names and addresses stay, numbers, versions and who leads may be others.
shape_of() { # text
    sed -E -e 's/ +[0-9][0-9.+]*$/ V/' -e 's/ +[0-9]+/ N/g' \
        -e 's/ (Leader|Follower) +/ ROLE /' <<<"$1"
}
looks_as() { # text
    type_it "$last"
    [[ $(shape_of "$(<"$work/said")") == $(shape_of "$1") ]]
}
boxed() { # a file, or what the last command shows
    local i text=${1%$'\n'} file
    if [[ $text != '# /'* ]]; then
        wait_until 10 looks_as "$text" ||
            fail "$last: $(<"$work/said"), expected $text"
        passed=$((passed + 1))
        return
    fi
    file=${text%%$'\n'*} file=${file#\# }
    echo "$text" >"$file"
    if [[ $text == *' root '* ]]; then # as cron does
        last=${text##* root } last=${last//\\%/%}
        touch -t 200001010000 "$work/backups/"{raftd-old.snap,other.snap}
        touch "$work/backups/raftd-new.snap"
        ! (unset RAFTD_SECRETS && eval "$last") 2>"$work/said" || fail "no token: $last"
        like "after a backup that failed" "$(ls "$work/backups")" '*raftd-old*'
        type_it "$last"
        like "after a backup" "$(cd "$work/backups" && echo ./*)" \
            './other.snap ./raftd-2*[0-9].snap ./raftd-new.snap ./raftd.snap'
    fi
    [[ $file == */node1.conf ]] || return 0
    for i in 2 3 4; do # each has its own address in the first two lines
        file=${text/HADDR=${http[1]}/HADDR=${http[i]}}
        echo "${file/RADDR=${raft[1]}/RADDR=${raft[i]}}" >"$work/etc/node$i.conf"
    done
}

# ---- What happens between the lines -------------------------------------------------

before='' old_token=''
token() { sed -n 's/^admin ops //p' "$work/etc/secrets"; }
before_Rotate_keys_and_tokens() {
    old_token=$(token)
}
before_Enable_authentication_on_a_running_cluster() { # it had no secrets
    for i in 1 2 3; do
        request -H "Authorization: Bearer $old_token" "http://${http[i]}/cluster"
        same "the old admin token at node $i" "$status" 401
    done
    for i in 1 2 3; do
        kill_node "$i"
        sed -i.old /SECRETS/d "$work/etc/node$i.conf"
    done
    for i in 1 2 3; do start_unit "$i"; done
    wait_ready 20
}
is_refused() {
    request "http://${http[1]}/key" -d '{"k":"w"}'
    [[ $status == 401 ]]
}
before_Rolling_upgrade_and_downgrade() {
    wait_until 10 is_refused || fail "anybody may write"
    passed=$((passed + 1))
    with_secrets "$work/etc/secrets"
}
before_Replace_a_dead_server() { # another machine has the file as it is now
    sed -i.old "s/^RAFTD_PEERS=.*/RAFTD_JOIN=$RAFTCTL_SERVER/" "$work/etc/node4.conf"
}
before_Back_up_the_data() { # the page goes on with node3
    stop_unit 4
    type_it 'raftctl --yes member remove node4'
    rm -r "$work/lib/node3"
    start_unit 3
    await_member 3
    comes_to "a write" '' "http://${http[1]}/key" -d '{"k":"v"}'
}
before_Recover_from_quorum_loss() {
    for i in 2 3; do await_member "$i"; done
    comes_to "the restored write at node 2" '{"k":"v"}' "http://${http[2]}/key/k?level=stale"
    for i in 1 3; do
        kill_node "$i"
        rm -r "$work/lib/node$i"
    done
}

all_know_three() {
    for i in 1 2 3; do [[ $(member_count "$i") == 3 ]] || return 1; done
}

read_page "$work/page"
same "steps for a heading that no page has" "$(compgen -A function before_ || true)" ''
wait_until 20 all_know_three || fail "three members, but node $i knows others: $(
    shown "$i" /cluster raft)"
passed=$((passed + 1))
for i in 1 2 3; do
    comes_to "what was written, from node $i" '{"k":"v"}' "http://${http[i]}/key/k"
done

# ---- The tables of flags, metrics, alerts and log messages ---------------------------

# Prints the code spans in the first column of a section's tables.
first_column() { # page, heading
    awk -F'|' -v heading="## $2" '/^## / {on = $0 == heading}
        on && /^[|] / {n = split($2, w, "`"); for (i = 2; i <= n; i += 2) print w[i]}
        ' "$documents/$1" | sort
}

same "the flags in configuration.md" \
    "$(first_column configuration.md 'Flags and environment variables')" \
    "$(raftd --help | awk '/^  --[a-z]/ && $1 !~ /^--(help|version)$/ {print $1}' | sort)"
same "the alerts in monitoring.md" "$(first_column monitoring.md Alerts)" \
    "$(sed -n 's/^ *- alert: //p' "$documents/deploy/alerts.yml" | sort)"

# Node 2 has a snapshot by now, so it exports every metric that this system supports.
first_column monitoring.md Metrics >"$work/metrics"
sed -i.old /http_certificate_expiry/d "$work/metrics" # exported only with HTTPS
[[ -e /proc/self/statm ]] || sed -i.old /process_resident_memory_bytes/d "$work/metrics"
same "the metrics in monitoring.md" "$(<"$work/metrics")" \
    "$(curl -fsS -u "ops:$(token)" "http://${http[2]}/metrics" |
        awk '$2 == "TYPE" {print $3}' | sort)"

# Each phrase under "Log messages" is in the program, and each warning and error in
# the sources contains one of them, unless it comes from struct server_advice.
# raftd links neither replica.c nor machine_adapter.c.
first_column monitoring.md 'Log messages' >"$work/words"
missing=$(tr -c '[:print:]' '\n' <"$RAFTD" | grep -oFf "$work/words" |
    grep -vxFf - "$work/words") || true
same "on the page, but not said" "$missing" ''
missing=$(find cmd/raftd cmd/common net http raft/storage \
    -name '*.c' ! -name replica.c ! -name machine_adapter.c -exec awk '
    /LOG_(WARN|ERROR),|server_fail\(|[_.>]warn\(/ {said = " "}
    said {said = said $0}
    said && /[;{]$/ {gsub(/" *"/, "", said); print FILENAME ":" said; said = ""}
    ' {} + | grep '"' | grep -v 'advice->' | grep -vFf "$work/words") || true
same "said, but not on the page" "$missing" ''
finish
