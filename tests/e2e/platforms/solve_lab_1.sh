#!/bin/sh
# solve_lab_1.sh - writes the correct election.c into LAB, a student's folder for lab 1.
# As in the file that students get, functions that belong to other labs are only
# declared.
#   solve_lab_1.sh LAB
set -eu

awk -v given='raft_on_own_vote_durable()' -v rules=/dev/null -f cmd/raftlab/rules.awk \
    -f cmd/raftlab/handout/blank.awk raft/rules.h raft/election.c |
    sed 's/^static \(void win_with_majority\)/\1/' >"$1/raft/election.c"
