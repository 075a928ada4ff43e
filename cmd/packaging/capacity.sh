#!/bin/sh
# capacity.sh - prints how much work this machine lets the caller do in parallel.
#   capacity.sh threads   how many more threads and processes may start, given
#                         `ulimit -u` and the cgroup's limit
#   capacity.sh cpus      how many CPU-bound jobs to run, given the CPU affinity, the
#                         cgroup's CPU quota and the thread limits; at least 1
# The limits come from Linux's /proc and /sys, and are ignored on other systems. For
# tests, a second argument names a directory that stands in for "/".
set -eu

root=${2:-}

# Prints the directories of this process's cgroups (version 1 or 2), and of their
# ancestors, whose limits also apply.
cgroups() {
    while IFS=: read -r _ controllers path; do
        while :; do
            printf '%s\n' "$root/sys/fs/cgroup/$controllers$path"
            [ -n "$path" ] || break
            path=${path%/*}
        done
    done <"$root/proc/self/cgroup"
}

# Prints the number of threads that each limit still allows, one per line.
thread_limits() {
    echo 1000000 # if nothing sets a limit
    # `ulimit -u` counts the threads of all of the user's processes.
    cat "$root/proc/self/limits" "$root"/proc/[0-9]*/status | awk -v user="$(id -ru)" '
        /^Max processes +[0-9]/ { limit = $3 }
        $1 == "Uid:" { owner = $2 }
        $1 == "Threads:" && owner == user { used += $2 }
        END { if (limit != "") print (limit > used ? limit - used : 0) }'
    cgroups | while read -r group; do
        read -r limit <"$group/pids.max" || continue
        read -r used <"$group/pids.current" || continue
        [ "$limit" = max ] || echo $((limit > used ? limit - used : 0))
    done
}

# Prints the number of jobs that each limit allows, one per line.
cpu_limits() {
    getconf _NPROCESSORS_ONLN || echo 1
    # A job such as a compilation consists of several processes.
    echo $(($(smallest thread_limits) / 8 + 1))
    awk '$1 == "Cpus_allowed_list:" { # such as 0-3,8
        for (i = split($2, ranges, ","); i > 0; i--) {
            count += split(ranges[i], ends, "-") == 2 ? ends[2] - ends[1] + 1 : 1
        }
        print count
    }' "$root/proc/self/status" || true
    cgroups | while read -r group; do
        read -r quota period <"$group/cpu.max" || {
            read -r quota <"$group/cpu.cfs_quota_us" && read -r period <"$group/cpu.cfs_period_us"
        } || continue
        case $quota in [1-9]*) echo $(((quota + period - 1) / period)) ;; esac
    done
}

# Errors are hidden, because every system lacks some of the files.
smallest() { "$1" 2>/dev/null | sort -n | sed -n 1p; } # function that prints numbers

case ${1:-} in
threads) smallest thread_limits ;;
cpus) smallest cpu_limits ;;
*)
    echo "usage: capacity.sh threads|cpus [ROOT]" >&2
    exit 64
    ;;
esac
