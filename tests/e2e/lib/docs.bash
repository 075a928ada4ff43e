#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# shellcheck disable=SC2034 # tests read them
#
# docs.bash - functions for tests that run the commands in a document.
section=''

is_complete_command() { # command; true if its quotes are closed and it does not end with "\"
    local quotes=${1//[^\']/}
    ((${#quotes} % 2 == 0)) && [[ $1 != *\\ ]]
}

# Reads a Markdown file, and calls two functions that the test defines:
# `on_command COMMAND` for each indented command, and `on_fenced_block TEXT` for each
# fenced block. $section holds the current heading, with "_" in place of spaces.
walk_markdown() { # file
    local line command='' box='' in_box=''
    while IFS= read -r line <&4; do
        case $in_box$line in
        '```'*) in_box=yes box='' ;;
        'yes```') in_box='' && on_fenced_block "$box" ;;
        yes*) box+=$line$'\n' ;;
        '## '*) section=${line#* } section=${section// /_} ;;
        '    '*)
            command+=${command:+$'\n'}${line#    }
            ! is_complete_command "$command" || { on_command "$command" && command=''; }
            ;;
        esac
    done 4<"$1"
}
