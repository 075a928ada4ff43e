#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# machine_limits.sh - tests that the build and the test runner respect a machine's
# limits on CPUs and threads. The machine is simulated, with 64 CPUs.
# shellcheck source-path=SCRIPTDIR source=lib/e2e.bash
. "$(dirname "$0")/lib/e2e.bash"

root=$work/root
write() { # path under $root, lines
    mkdir -p "$root/${1%/*}"
    printf '%s\n' "${@:2}" >"$root/$1"
}
write bin/getconf '#!/bin/sh' 'echo 64'
chmod +x "$root/bin/getconf"
PATH=$root/bin:$PATH

expect() { # description, cpus or threads, expected number
    assert_equal "$1" "$(sh cmd/packaging/capacity.sh "$2" "$root" 2>&1)" "$3"
}

# ---- Each limit is lower than the one before -----------------------------------
expect "a system without /proc" cpus 64
write proc/self/limits 'Max processes   unlimited   unlimited   processes'
write proc/self/cgroup 2:cpu,cpuacct:/docker/abc 0::/user/session
write sys/fs/cgroup/user/session/cpu.max 'max 100000'
write sys/fs/cgroup/user/session/pids.max max
write sys/fs/cgroup/user/session/pids.current 5
write sys/fs/cgroup/cpu,cpuacct/cpu.cfs_quota_us -1
write sys/fs/cgroup/cpu,cpuacct/cpu.cfs_period_us 100000
expect "no limits" cpus 64
write proc/self/status $'Cpus_allowed_list:\t0-3,8,10-11'
expect "CPU affinity" cpus 7
write sys/fs/cgroup/user/cpu.max '450000 100000'
expect "the quota of a parent cgroup" cpus 5
write sys/fs/cgroup/cpu,cpuacct/cpu.cfs_quota_us 300000
expect "a quota in cgroup version 1" cpus 3

write proc/self/limits 'Max processes   512   4096   processes'
write proc/10/status "Uid: $UID" 'Threads: 12'
write proc/11/status "Uid: $((UID + 1))" 'Threads: 100'
expect "ulimit -u, less the user's own threads" threads 500
write sys/fs/cgroup/user/pids.max 300
write sys/fs/cgroup/user/pids.current 20
expect "a cgroup's limit on threads" threads 280
write sys/fs/cgroup/user/pids.current 301
expect "one job runs even if no thread is left" cpus 1

# ---- The runner ----------------------------------------------------------------
mkdir -p "$root/tests/check"
cp tests/check/{run_tests.sh,rule_table.sh,limit.bash} "$root/tests/check"
write tests/passes.sh 'echo 1 passed'

# Runs a copy of the runner, and reads from its trace how many jobs it starts.
expect_jobs() { # CPUs, threads, JOBS, expected numbers of waiting and computing jobs
    write cmd/packaging/capacity.sh "case \$1 in cpus) echo $1 ;; threads) echo $2 ;; esac"
    output=$(B=$work JOBS=$3 bash -x "$root/tests/check/run_tests.sh" \
        "$root/tests/passes.sh" 2>&1)
    assert_equal "jobs with $1 CPUs, $2 threads and JOBS=$3" \
        "$(all_matches 'start_workers ([0-9]+)' "$output")" "$4"
}
expect_jobs 2 100000 '' '12 2'
expect_jobs 64 100000 '' '24 8'
expect_jobs 64 100000 3 '3 8'
expect_jobs 64 500 6 '1 1'
expect_jobs 64 100 '' '1 1'
assert_matches "too few threads for one test" "$output" '*ulimit -u*Some tests may fail*'
finish
