# scenario_walk.bash - for session.bash: writes the sessions for a scenario that has no stops of
# its own.
#
# The program scenario-walk (cmd/raftsim/walk/) finds the stops and their captions in a trial run.
# In the debugger it plays the scenario again, and keeps the stop that is due in walk_due_stop.
#
# shellcheck shell=bash disable=SC2154,SC2034 # step.sh has the variables that describe the test

CAPTION_ROWS=8 # what is left of 24 rows, beside the source and five servers

# Prints the places for a stop's breakpoints. For "any", and for a handler that the student has
# renamed, those are all handlers. An assertion may fail before a handler runs.
# shellcheck disable=SC2046 # functions contain no spaces
places_of() { # rule or handler
    local tag=$1 places=''
    case $1 in
    [A-Z]*) rule_sites | grep . && return ;;
    raft_*) places=$(definitions_of "$1") ;;
    esac
    echo "${places:-$(definitions_of on_tick $(grep -o 'raft_on_[a-z_]*' raft/step.c | sort -u))}"
    echo raft/node/core_hooks.c:raft_panic
}

wrap() { # paragraphs that are separated by tabs
    local columns=80
    [[ $DEBUGGER != *lldb* ]] || columns=70 # it puts 10 characters before each line
    printf '%s\n' "$1" | tr '\t' '\n' | sed '/^$/d' | fold -s -w $columns
}

# Prints a caption, and adds the rule's text if there is room for it.
caption_with_rule() { # paragraphs, rule or handler
    local tag=$2 longer
    if [[ $tag == [A-Z]* ]]; then
        longer=$(wrap "$1"$'\t'"$(rule_text)")
        if (($(wc -l <<<"$longer") <= CAPTION_ROWS)); then
            printf '%s\n' "$longer"
            return
        fi
    fi
    wrap "$1"
}

write_scenario_walk() ( # number of stops; reads the plan
    export LC_ALL=C
    arguments=(play "$file" "$session.steps")
    begin_walk
    # The settings leave room for `say`. The breakpoint is for raft_lldb.py, without which the
    # walk is only slower.
    cat >>"$session.lldb" <<'END'
settings set stop-line-count-after 1
settings set stop-show-column none
breakpoint set --name walk_set_due_stop --breakpoint-name due --disable
END
    for ((number = 1; number <= $1; number++)); do
        read -r step place earlier
        read -r caption
        echo "$step"
        write_stop "walk_due_stop == $number && (walk_due_stop = 0) == 0" \
            "$(caption_with_rule "$earlier"$'\t'"[$number of $1] $caption" "$place")" \
            'pservers short' "$(places_of "$place")" " --breakpoint-name walk --breakpoint-name stop$number"
    done >"$session.steps"
    read -r _ _ caption
    { echo && wrap "$caption"; } >>"$session.steps"
)

# Writes the sessions. Fails if the trial run finds no stop, and exits if the scenario is invalid.
prepare_scenario_walk() {
    local status=0 count
    arguments=(play "$file" /dev/null)
    # A student's code may print, crash or never return.
    (ulimit -c 0 && ulimit -S -t 10 && "$executable" plan "$file" "$session.plan" && :) \
        </dev/null >/dev/null 2>&1 || status=$?
    ((status != 65)) || refuse "$(cat "$session.plan")"
    ((status == 0)) && count=$(LC_ALL=C grep -c '^[0-9]' "$session.plan") || return 1
    write_scenario_walk "$count" <"$session.plan"
    echo "Each stop is just before its line of C runs. Type continue for the next."
}
