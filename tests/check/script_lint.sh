#!/bin/sh
# SPDX-License-Identifier: MIT
#
# script_lint.sh - checks JavaScript with ESLint's recommended rules, and Python with
# pyflakes. It leaves out the files in script_lint_exempt.txt. mypy checks the types of the
# Python outside tests/.
set -eu
cd "$(dirname "$0")/../.."
export NODE_PATH=/usr/share/nodejs # where Debian's ESLint keeps its modules

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
echo '{"extends": "eslint:recommended", "parserOptions": {"ecmaVersion": 2022},
    "env": {"es2020": true}}' >"$work/rules.json"

# Lints standard input, and prints each finding as FILE:LINE:COLUMN: TEXT.
run_eslint() { # file name, browser|node
    eslint --no-eslintrc --config "$work/rules.json" --env "$2" --format unix \
        --stdin --stdin-filename "$1"
}

# The web UI's scripts share one scope, so a script is linted with all the others
# after it. Only the findings in its own lines count, and any syntax error.
lint_web_script() { # file
    cp "$1" "$work/all.js"
    for other in cmd/raftsim/web/*.js; do
        [ "$other" = "$1" ] || cat "$other" >>"$work/all.js"
    done
    # Status 1 means that there are findings, and 2 that ESLint itself failed.
    run_eslint "$1" browser <"$work/all.js" >"$work/findings" || [ $? -eq 1 ] || return 1
    awk -F: -v lines="$(wc -l <"$1")" '
        NF > 3 && ($2 + 0 <= lines + 0 || /Parsing error/) { print; found = 1 }
        END { exit found }' "$work/findings"
}

# gdb's and lldb's modules exist only inside those programs.
run_mypy() { mypy --disallow-untyped-defs --ignore-missing-imports --cache-dir="$work/mypy" "$@"; }

# The linters are silent about a clean file, so first make sure that they can find a fault.
if ! echo missing | run_eslint sample.js node | grep -q no-undef ||
    ! echo missing | pyflakes3 | grep -q 'undefined name'; then
    echo "script-lint: ESLint or pyflakes does not report even an undefined name" >&2
    exit 1
fi
if ! run_mypy -c missing | grep -q 'is not defined'; then
    echo "script-lint: mypy does not report even an undefined name" >&2
    exit 1
fi

find cmd docs http kv net raft tests -type f \( -name '*.js' -o -name '*.py' \) >"$work/found"
sort "$work/found" | grep -vxFf tests/check/script_lint_exempt.txt >"$work/files"
failed=0
while read -r file; do
    # shellcheck disable=SC2094 # run_eslint uses the name only in its messages
    case $file in
    *.py) pyflakes3 "$file" ;;
    cmd/raftsim/web/*) lint_web_script "$file" ;;
    *) run_eslint "$file" node <"$file" ;;
    esac || failed=$((failed + 1))
done <"$work/files"
echo "script-lint: $failed of $(wc -l <"$work/files") files have findings"
# shellcheck disable=SC2046 # the file names contain no spaces
run_mypy $(grep '\.py$' "$work/found" | grep -v '^tests/') && [ "$failed" -eq 0 ]
