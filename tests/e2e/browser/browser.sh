#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# browser.sh - runs the web UI tests in Chromium, against build/page.html and a
# cluster of three servers. `make browser` installs the required packages first.
# With BROWSER=firefox, it uses Firefox and skips the keyboard tests, because there the
# Tab key moves the focus out of the page.
#   browser.sh [TEST...]     runs these tests, or the default set; a TEST is a Python
#                            unittest name, such as slides or slides.Slides
#   LAB=1 browser.sh lab     tests the UI of servers that allow fault injection (--lab)
#   LAB=paper browser.sh paper   does so for servers that also have --paper
# shellcheck source-path=SCRIPTDIR source=../lib/e2e.bash
. "$(dirname "$0")/../lib/e2e.bash"

[[ ${LAB:-} != paper ]] || export RAFTD_PAPER=1
start_cluster 3 ${LAB:+--lab --heartbeat 200 --election-timeout 600}
export WORK=$work HTTP="${http[*]}" PIDS="${pid[*]}"
prepare_node 4 # a test may start servers of its own
prepare_node 5
export RAFTD SPARE_ADDRESSES="${http[4]} ${raft[4]}" OTHER_ADDRESSES="${http[5]} ${raft[5]}"
export PYTHONPATH=${BASH_SOURCE%/*} PYTHONDONTWRITEBYTECODE=1
(($#)) || set -- playground display slides presenting without goals story core live
# Keep Python's stderr, but hide the shell's notices about servers that a test
# killed.
{ python3 -m unittest "$@" 2>&1 | tee "$work/results" >&3; } 3>&2 2>/dev/null
grep -q '^Ran [1-9]' "$work/results" || fail "no test ran"
