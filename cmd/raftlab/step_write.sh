#!/bin/sh
# step_write.sh - `make step-write`: starts a cluster of one server in a debugger, sends it
# a write, and stops in the HTTP handler. docs/tour.md continues from there.
#   step_write.sh RAFTD [ARGUMENT OF THE DEBUGGER...]
# Environment: METHOD, POST (to /key, the default) or PUT (to /v1/kv/x); DEBUGGER, gdb
# (the default, if it is installed) or lldb.
set -eu

raftd=$1
shift
DEBUGINFOD_URLS= # gdb must not download anything
SHELL=/bin/sh    # a debugger starts the program through it, and not every shell works
export DEBUGINFOD_URLS SHELL
unset PYTHONHOME # the debugger has its own Python

has() { command -v "$1" >/dev/null 2>&1; }
die() {
    echo "step-write: $1" >&2
    exit 1
}

case ${METHOD:=POST} in
POST) path=/key body='{"x":"1"}' ;;
PUT) path=/v1/kv/x body=1 ;;
*) die "METHOD must be POST or PUT" ;;
esac
has gdb || ! has lldb || : "${DEBUGGER:=lldb}"
case ${DEBUGGER:-gdb} in
gdb | lldb) ;;
*) die "DEBUGGER must be gdb or lldb" ;;
esac
for program in "${DEBUGGER:-gdb}" curl; do
    has "$program" || die "this needs $program: install it with your package manager"
done
DEBUGGER=$(sh cmd/raftlab/step/find_debugger.sh "$raftd")

# Prints nothing more if the server ends without responding, as it does on `quit`.
send_write() { # address
    printf "\nSending: curl -X %s http://%s%s -d '%s'\n" "$METHOD" "$1" "$path" "$body"
    status=$(curl -q -s --noproxy '*' -o /dev/null -w '%{http_code}' \
        -X "$METHOD" "http://$1$path" -d "$body") || return 0
    printf '\ncurl received status %s.\n' "$status"
    echo "To leave, press Ctrl-C if there is no prompt, and type quit."
}

# Reads the server's diagnostics from stdin, and sends the write once the server leads.
act_as_client() {
    while IFS= read -r line; do
        case $line in
        *'msg="server started"'*) address=${line#* http=} ;;
        *'msg="became leader"'*) send_write "${address%% *}" ;;
        *' level=info '* | *' level=warn '*) ;; # each breakpoint causes a warning
        *) printf '%s\n' "$line" >&2 ;;
        esac
    done
}

# The settings of the user's other servers could make this one join a real cluster.
for name in $(env | sed -n -E 's/^((RAFTD|RAFT|SERVER)_[A-Z_]*)=.*/\1/p'); do
    unset "$name"
done
unset BIND PORT DATA_DIR JOIN BOOTSTRAP

# The debugger and the server both hold this pipe open. However they end, the client then
# reads end-of-file and cleans up, so it ignores the signals that are meant for them.
root=$(sh cmd/packaging/data_dir.sh scratch "$(dirname "$raftd")")
work=$(mktemp -d "$root/step-write.XXXXXX")
mkfifo "$work/log"
(
    trap '' HUP INT TERM PIPE
    act_as_client <"$work/log" || true
    rm -rf "$work"
) &
exec 9>"$work/log"

# Port 0 stands for any free port. A request may take ten minutes, the most that raftd allows.
flags="--id tour --haddr 127.0.0.1:0 --raddr 127.0.0.1:0 --http-workers 2"
flags="$flags --request-timeout 600000 --bootstrap '$work/data'"
hint='Try: tbreak submit_command, continue, bt. See Debug the leader in docs/tour.md.'

if [ "$DEBUGGER" = gdb ]; then
    exec gdb -q -x docs/raft.gdb -ex 'set startup-with-shell on' -ex 'set print thread-events off' \
        -ex 'break callbacks.c:begin_request' -ex "run $flags </dev/null 2>'$work/log'" \
        -ex "echo \\n$hint\\n" "$@" "$raftd"
fi
echo "$hint"
exec lldb -O 'command source -s true docs/raft.lldb' \
    -o 'breakpoint set --file callbacks.c --name begin_request' \
    -o "process launch -i /dev/null -o /dev/null -e '$work/log' -- $flags" "$@" -- "$raftd"
