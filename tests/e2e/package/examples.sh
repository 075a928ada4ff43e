#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# examples.sh - installs the library under a temporary directory, builds copies of the
# programs in cmd/examples/ against it, and runs three servers of each through crashes.
# Run it with `make check-examples`.
# shellcheck source-path=SCRIPTDIR source=../lib/e2e.bash
. "$(dirname "$0")/../lib/e2e.bash"
work=$(cd "$work" && pwd)

# ---- Building -------------------------------------------------------------------

destdir=$work/install

# Clear MAKEFLAGS, or a prefix= or libdir= given to the outer make would apply here too.
MAKEFLAGS='' make -s -o release install B="$B" DESTDIR="$destdir" prefix=/usr \
    libdir=/usr/lib includedir=/usr/include
cp -R cmd/examples "$work/examples"

build() { # example, library, further flags
    local flags
    flags=$(PKG_CONFIG_SYSROOT_DIR=$destdir \
        PKG_CONFIG_PATH=$destdir/usr/lib/pkgconfig pkg-config --cflags --libs "$2")
    # shellcheck disable=SC2086 # the flags must be split into words
    (cd "$work/examples/$1" &&
        ${CC:-cc} -O1 -Wall -Wextra -Werror ${CFLAGS:-} -o server ./*.c $flags ${3:-})
}
build redis raftreplica
build sqlite raftreplica "$(pkg-config --cflags --libs sqlite3)"
build tls raftreplica-tls

has_snapshot() { # node
    [[ $(find "${directory[$1]}" -type f -name 'snapshot-*') ]]
}

# 300 writes of this size grow the log enough to make the examples take a snapshot.
padding=$(printf '%04000d' 0)

# ---- The Redis server -----------------------------------------------------------

start_redis() { # node
    "$work/examples/redis/server" "${http[$1]##*:}" "${directory[$1]}" "${raft[$1]}" \
        "$peers" 2>>"${log[$1]}" &
    pid[$1]=$!
}

connect() { { exec 4<>"/dev/tcp/${http[$1]/://}"; } 2>/dev/null; } # node

encode() { # commands
    local command word words
    for command; do
        read -r -a words <<<"$command"
        printf '*%d\r\n' ${#words[@]}
        for word in "${words[@]}"; do printf '$%d\r\n%s\r\n' ${#word} "$word"; done
    done
}

# Reads replies into $replies, separated by spaces.
read_replies() { # count
    local i line
    replies=''
    for ((i = 0; i < $1; i++)); do
        read -r -t $((60 * PATIENCE)) -u 4 line || fail "reply $i is missing: $replies"
        [[ $line != \$[0-9]* ]] || read -r -t $((60 * PATIENCE)) -u 4 line
        replies+=${replies:+ }${line%$'\r'}
    done
}

# Sends all commands before it reads a reply. Fails if the cluster had no leader.
try_pipeline() { # node, commands
    connect "$1" || return 1
    shift
    encode "$@" >&4
    read_replies $#
    exec 4>&-
    [[ $replies != *-TRYAGAIN* && $replies != *-UNKNOWN* ]]
}

# Like try_pipeline, but retries after an election. The commands must be safe to repeat.
pipeline() { # node, commands
    wait_until 10 try_pipeline "$@" || fail "redis $1 does not serve: ${replies:-}"
}

prepare_nodes 3
for i in 1 2 3; do start_redis "$i"; done

for i in 1 2 3; do # the leader, and both followers
    pipeline "$i" 'SET n 5' 'GET n' 'INCR n' 'incr n' PING 'GET n' 'DEL n' 'DEL n' 'GET n'
    assert_equal "reads and writes in one pipeline" "$replies" '+OK 5 :6 :7 +PONG 7 :1 :0 $-1'
done
pipeline 1 'SET word blue' 'INCR word' 'GET' 'GET word'
assert_matches "rejected commands" \
    "$replies" '+OK -ERR the value is not an integer* -ERR use GET* blue'

commands=('SET count 0') expected=+OK
for ((i = 1; i <= 500; i++)); do
    commands+=('INCR count') expected+=" :$i"
done
pipeline 2 "${commands[@]}"
assert_equal "a pipeline longer than the server's queue" "$replies" "$expected"

pipeline 1 'GET count' # the read makes redis 1 catch up with the writes above
connect 1
encode INFO >&4
read_replies 2
assert_matches "the role in INFO" "${replies% *}" 'role:[lf]*er'
assert_equal "INFO counts the writes" "$((${replies#* writes_applied:} > 500))" 1

# shellcheck disable=SC2016 # the dollar signs belong to the protocol
for input in 'GET word\r\n' '*0\r\n' '*9\r\n' '*1\r\n$-1\r\n' '*1\r\n$4097\r\n'; do
    connect 1
    printf '%b' "$input" >"$work/input"
    cat "$work/input" >&4 # a single write, before the server closes the connection
    assert_matches "the reply to $input" "$(cat <&4)" '-ERR protocol error*'
done

connect 1 # this client leaves while its writes are in flight
encode 'INCR abandoned' 'INCR abandoned' 'GET abandoned' >&4
exec 4>&-

kill_node 3
commands=()
for ((i = 1; i <= 300; i++)); do commands+=("SET key$i $i$padding"); done
pipeline 1 "${commands[@]}"
wait_until 10 has_snapshot 1 || fail "redis 1 takes no snapshot"
start_redis 3
commands=() expected=''
for ((i = 1; i <= 40; i++)); do
    commands+=("GET key$i") expected+=${expected:+ }$i$padding
done
pipeline 3 "${commands[@]}"
assert_equal "more output than the buffer holds, after catching up" "$replies" "$expected"

for i in 1 2 3; do # one of the three is the leader
    kill_node "$i"
    pipeline $((i % 3 + 1)) "SET down $i"
    start_redis "$i"
    pipeline "$i" 'GET down'
    assert_equal "a write while redis $i was down" "$replies" "$i"
done

for i in 1 2 3; do kill_node "$i"; done
for i in 1 2; do start_redis "$i"; done
pipeline 1 'GET count' 'GET word' 'GET down' 'GET n' 'GET key300'
assert_equal "the data after all servers crashed" "$replies" "500 blue 3 \$-1 300$padding"
for i in 1 2; do
    stop_node "$i"
done

# ---- SQLite ---------------------------------------------------------------------

# Creates a server's stdin, which one of the descriptors 11 to 13 keeps open.
open_input() { # node
    rm -f "$work/input$1"
    mkfifo "$work/input$1"
    eval "exec 1$1<>\"\$work/input$1\""
}

# Each server runs in a different time zone.
start_sqlite() { # node
    open_input "$1"
    TZ=ZONE$1 "$work/examples/sqlite/server" "${directory[$1]}" "${raft[$1]}" "$peers" \
        <"$work/input$1" >>"$work/output$1" 2>>"${log[$1]}" &
    pid[$1]=$!
}

has_result() { # node
    result=$(<"$work/output$1")
    case ${result##*$'\n'} in
    ok | error:* | 'not done:'* | unknown*) ;;
    *) return 1 ;;
    esac
}

try_sql() { # node, line
    : >"$work/output$1"
    echo "$2" >"$work/input$1"
    wait_until 10 has_result "$1" || fail "sqlite $1 does not reply to: ${2:0:80}"
    [[ $result != 'not done:'* && $result != unknown* ]]
}

# Runs a line of SQL, and checks its result. It retries after an election, so the line
# must be safe to repeat.
sql() { # node, line, pattern of the result
    wait_until 10 try_sql "$1" "$2" || true
    assert_matches "${2:0:80}" "$result" "$3"
}

# Inserts rows that depend on the clock, the time zone and random numbers, all of which
# could make the servers diverge. Even the rowids are random, because the table already
# holds the largest possible rowid.
insert_unpredictable() { # node, label
    sql "$1" "REPLACE INTO t(label, value) VALUES ('$2 random', random()), \
        ('$2 blob', hex(randomblob(8))), ('$2 rowid', last_insert_rowid()), \
        ('$2 time', strftime('%H:%M:%f', 'now', 'localtime'))" ok
}

all_rows='SELECT rowid, * FROM t ORDER BY label'

# The SQLite server must reject a directory that the Redis server has written.
start_sqlite 1
expect_node_exit 1 1
assert_matches "the reason" "$(<"${log[1]}")" '*redis-example/1*sqlite-example/1*'

rm -r "${directory[@]}"
prepare_nodes 3
for i in 1 2 3; do start_sqlite "$i"; done

sql 1 'SELECT * FROM t' 'error: no such table: t'
started=$(date +%s)
sql 1 "CREATE TABLE IF NOT EXISTS t(label UNIQUE, value, added DEFAULT CURRENT_TIMESTAMP); \
    REPLACE INTO t(rowid, label, value) VALUES (9223372036854775807, 'last', 7)" ok
sql 2 "UPDATE t SET value = 42 RETURNING label, value" $'last|42\nok'
sql 3 "SELECT strftime('%s', added) - $started BETWEEN -60 AND 3600 FROM t" $'1\nok'

sql 1 "DELETE FROM t; INSERT INTO missing VALUES (1)" 'error: no such table: missing'
sql 1 "DELETE FROM t RETURNING hex(zeroblob(600))" 'error: the result is too long*'
sql 1 "WITH RECURSIVE n(i) AS (VALUES (1) UNION ALL SELECT i FROM n) \
    UPDATE t SET value = (SELECT count(*) FROM n)" 'error: the SQL statement takes too many steps*'
sql 1 "WITH RECURSIVE n(i) AS (VALUES (1) UNION ALL SELECT i FROM n LIMIT 70) \
    INSERT INTO t(value) SELECT zeroblob(1000000) FROM n" 'error: *full'
sql 1 'UPDATE t SET value = total_changes()' \
    'error: changes() and total_changes() count per database connection*'
for line in 'SELECT 1; DELETE FROM t' 'DELETE FROM t; COMMIT' 'PRAGMA foreign_keys = ON' \
    "ATTACH ':memory:' AS other" 'CREATE TEMP TABLE u(a)' 'CREATE TABLE temp.u(a)' \
    'CREATE TRIGGER temp.u AFTER INSERT ON t BEGIN DELETE FROM t; END'; do
    sql 1 "$line" 'error: not authorized'
done
sql 1 'SELECT label, value FROM t' $'last|42\nok' # the rejected lines changed nothing

insert_unpredictable 1 early
kill_node 3
sql 1 "/* $(for _ in {1..300}; do printf %s "$padding"; done) */" ok
wait_until 10 has_snapshot 1 || fail "sqlite 1 takes no snapshot"
start_sqlite 3

for i in 1 2 3; do # one of the three is the leader
    kill_node "$i"
    insert_unpredictable $((i % 3 + 1)) "without $i"
    start_sqlite "$i"
    sql $((i % 3 + 1)) "$all_rows" "*without $i time*ok"
    rows=$result
    for j in 1 2 3; do sql "$j" "$all_rows" "$rows"; done
done
sql 1 "SELECT count(DISTINCT value) FROM t WHERE label LIKE '%random'" $'4\nok'

for i in 1 2 3; do kill_node "$i"; done
for i in 1 2; do start_sqlite "$i"; done
for i in 1 2; do sql "$i" "$all_rows" "$rows"; done
for i in 1 2; do kill_node "$i"; done

# ---- TLS ------------------------------------------------------------------------

start_tls() { # node, number from which its key is made, initial servers
    open_input "$1"
    printf '%032d\n' "$2" >"$work/keys$1"
    "$work/examples/tls/server" "$work/keys$1" "${directory[$1]}" "${raft[$1]}" "${@:3}" \
        <"$work/input$1" >>"$work/output$1" 2>>"${log[$1]}" &
    pid[$1]=$!
}

try_tls() { # node, command, part of the expected reply
    : >"$work/output$1"
    echo "$2" >"$work/input$1"
    wait_until 10 test -s "$work/output$1" && [[ $(<"$work/output$1") == *"$3"* ]]
}

tls() { # the same arguments; retries after an election
    wait_until 10 try_tls "$@" || fail "tls $1 replies to '$2' with: $(<"$work/output$1")"
}

rm -r "${directory[@]}"
prepare_nodes 3
for i in 1 2; do start_tls "$i" 7 "${peers%,*}"; done
tls 1 'set blue' ok
start_tls 3 8
tls 2 "add ${raft[3]}" 'no TLS key in common'
kill_node 3
start_tls 3 7
tls 2 "add ${raft[3]}" ok
tls 3 get blue

# The example does not ignore SIGPIPE, and must survive its peers' crashes all the same.
for i in 1 2 3; do
    kill_node "$i"
    tls $((i % 3 + 1)) "set without $i" ok
    start_tls "$i" 7
    tls "$i" get "without $i"
done
finish
