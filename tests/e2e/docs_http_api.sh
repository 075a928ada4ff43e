#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# docs_http_api.sh - checks the HTTP API reference against the route table and against
# real servers. The reference is docs/http-api.md, followed by the section "Endpoints" of
# docs/compatibility.md. It must list exactly the routes of routes.c, each with the
# token role that it requires, and have an example for each. Every example must get the
# documented status and body.
# shellcheck source-path=SCRIPTDIR source=lib/e2e.bash
. "$(dirname "$0")/lib/e2e.bash"
# shellcheck source-path=SCRIPTDIR source=lib/docs.bash
. "$(dirname "$0")/lib/docs.bash"

root=$(dirname "$0")/../..
page=$work/reference
{
    cat "$root/docs/http-api.md"
    sed -n '/^## Endpoints$/,$p' "$root/docs/compatibility.md"
} >"$page"

# ---- Routes and roles ----------------------------------------------------------

# Prints "METHOD PATH ROLE" for each entry of route_table.
routes_in_code() {
    sed -n '/^const struct route route_table/,/^};/p' "$root/http/routes/routes.c" |
        tr -d ' \n"' | tr '{' '\n' | awk -F '[,}]' '$2 ~ /^\// {
            role = tolower($6)
            print $1, $2, (role == "anybody" ? "none" : role)
        }'
}

# Prints "METHOD PATH ROLE ROW" for each route in the page's tables of endpoints. ROW is
# the line number of the table row, which several routes may share. A placeholder in a
# path, such as KEY, becomes "*".
routes_on_page() {
    awk -F ' *[|] *' '/^##+ / { in_tables = $0 == "## Endpoints" }
        in_tables && /^[|] `/ {
            gsub(/`/, "", $2)
            count = split($2, routes, ", ")
            for (i = 1; i <= count; i++) {
                sub(/\/[A-Z]+$/, "/*", routes[i])
                print routes[i], $3, NR
            }
        }' "$page"
}

routes_in_code | sort >"$work/in_code"
routes_on_page >"$work/rows"
cut -d ' ' -f 1-3 "$work/rows" | sort >"$work/on_page"
assert_equal "routes that are missing from the page, or have another role there" \
    "$(comm -23 "$work/in_code" "$work/on_page")" ''
assert_equal "routes on the page that routes.c does not have" \
    "$(comm -13 "$work/in_code" "$work/on_page")" ''

# ---- Examples --------------------------------------------------------------------

rows_with_example=' '

# Records that the table row which matches this request has an example. One example
# is enough for all routes in a row.
note_route() { # method, path
    local method path row
    while read -r method path _ row; do
        # shellcheck disable=SC2053 # the route's path is a pattern
        if [[ ($method == "$1" || $method == ANY) && $2 == $path ]]; then
            rows_with_example+="$row "
        fi
    done <"$work/rows"
}

method_of() { # curl command
    if [[ $1 =~ \ -X\ ([A-Z]+) ]]; then
        echo "${BASH_REMATCH[1]}"
    elif [[ $1 == *' -d '* ]]; then
        echo POST
    else
        echo GET
    fi
}

# Succeeds if a text equals the expected text, in which "..." matches anything.
matches() { # text, expected
    local pattern
    pattern=$(printf '%s\n' "$2" | sed 's/[][\\*?(]/\\&/g; s/\.\.\./*/g')
    # shellcheck disable=SC2053 # a pattern is wanted
    [[ $1 == $pattern ]]
}

# Runs a curl command, and sets $status and $body. Succeeds if they are as expected.
responds() { # command, expected status and body
    local curl="curl -sS -m $((120 * PATIENCE)) -D headers"
    body=$(cd "$work" && bash -c "$curl ${1#curl }" 2>&1) || return 1
    status=$(awk '/^HTTP\// { status = $2 } END { print status }' "$work/headers")
    matches "$status${body:+ }$body" "$2"
}

run_example() { # command, expected status and body
    local method path='http://[^/]*(/[^?"'\'' ]*)'
    method=$(method_of "$1")
    [[ $1 =~ $path ]] || fail "this example has no URL: $1"
    note_route "$method" "${BASH_REMATCH[1]}"

    # A read may be repeated, because the server that answers it can lag briefly.
    if [[ $method == GET ]]; then
        wait_until 2 responds "$1" "$2" || fail "$1: got '$status $body', expected '$2'"
    else
        responds "$1" "$2" || fail "$1: got '$status $body', expected '$2'"
    fi
    passed=$((passed + 1))

    # Later examples on the page use $session for the ID of the session that was just
    # created.
    if [[ $body == '{"ID":"'* && $1 == */session/create* ]]; then
        export session=${body:7:36}
    fi
}

# walk_markdown calls this for each fenced block. "$ " starts a command, an indented line
# continues it, and the next line is the expected response.
on_fenced_block() { # text
    local line command=''
    while IFS= read -r line <&5; do
        case $line in
        '$ '*)
            [[ -z $command ]] || fail "this example has no response: $command"
            command=${line#'$ '}
            ;;
        ' '*) command+=$'\n'$line ;;
        *)
            run_example "$command" "$line"
            command=''
            ;;
        esac
    done 5<<<"${1%$'\n'}"
    [[ -z $command ]] || fail "this example has no response: $command"
}
on_command() { fail "an example must be in a fenced block, with its response: $1"; }

start_cluster 3 --lab

# The examples must work whichever server leads. Most go to node1, so make it a follower.
request "http://${http[1]}/cluster/transfer" -d '{"to":"node2"}'
assert_equal "a transfer to node2: $body" "$status" 200
wait_ready 20 || fail "the cluster did not become ready"
start_uninitialized 4 # the examples add this server to the cluster
wait_until 10 is_up 4 || fail "node4 did not start"

addresses=()
for i in 1 2 3 4; do
    addresses+=(-e "s/127.0.0.1:808$i/${http[i]}/g" -e "s/127.0.0.1:908$i/${raft[i]}/g")
done
sed "${addresses[@]}" "$page" >"$work/page"
walk_markdown "$work/page"

while read -r method path _ row; do
    [[ $rows_with_example == *" $row "* ]] || fail "$method $path has no example"
done <"$work/rows"
# The last examples shut these three servers down, and each must exit cleanly.
for i in 1 2 4; do
    expect_node_exit "$i" 0
done
finish
