#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# docs_compatibility.sh - runs each demo's commands in docs/compatibility.md, changing
# only the ports. The servers must start, and each curl command must get the documented
# response. The page's section "Endpoints" is left to docs_http_api.sh.
# shellcheck source-path=SCRIPTDIR source=lib/e2e.bash
. "$(dirname "$0")/lib/e2e.bash"
# shellcheck source-path=SCRIPTDIR source=lib/compat.bash
. "$(dirname "$0")/lib/compat.bash"
# shellcheck source-path=SCRIPTDIR source=lib/docs.bash
. "$(dirname "$0")/lib/docs.bash"

requests=() expected=()
export RAFTD_HTTP_WORKERS=8 # eleven servers run at once

# Prints the page, with each port in its commands replaced by a different free port.
with_free_ports() { # file
    local old edits=()
    while read -r old; do
        pick_free_port
        edits+=(-e "/^    /s/([:=])$old([^0-9]|\$)/\\1$port\\2/g")
    done < <(grep '^    ' "$1" | grep -oE '[:=][0-9]{4}' | cut -c2- | sort -u)
    sed -E "${edits[@]}" "$1"
}

# Handles one command of the page. A server's command runs at once. A curl command is
# only recorded, and runs after all servers have started. A "# ..." comment after a curl
# command, or on the next line, is its expected response.
start_or_record() { # section, command
    case $2 in
    \#*) expected[${#requests[@]} - 1]=${2#\# } ;;
    *curl\ *)
        requests+=("${2%% # *}")
        expected[${#requests[@]} - 1]=''
        [[ $2 != *" # "* ]] || expected[${#requests[@]} - 1]=${2##* # }
        ;;
    *)
        log[${#pid[@]} + 1]=$work/$1$((${#pid[@]} + 1)).log
        start_with_command $((${#pid[@]} + 1)) bash -c "exec env $2"
        ;;
    esac
}

# walk_markdown calls this for each command. Each demo gets its own working directory.
on_command() { # command
    start_dir=$work/$section
    mkdir -p "$start_dir"
    start_or_record "$section" "$1"
}

responds() { # command, expected body ('' accepts any body)
    body=$(bash -c "${1/curl /curl -fsS -m 60 }" 2>&1) &&
        [[ -z $2 || $body == "$2" ]]
}

sed '/^## Endpoints$/,$d' "$(dirname "$0")/../../docs/compatibility.md" >"$work/demos"
with_free_ports "$work/demos" >"$work/page"
walk_markdown "$work/page"
assert_equal "servers on the page" "${#pid[@]}" 11
assert_equal "requests on the page" "${#requests[@]}" 15
for i in "${!requests[@]}"; do
    # Retry, because a server may still be starting, or lag by a heartbeat.
    wait_until 10 responds "${requests[i]}" "${expected[i]}" ||
        fail "${requests[i]}: got '$body', expected '${expected[i]}'"
    passed=$((passed + 1))
done
finish
