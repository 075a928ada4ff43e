#!/bin/sh
# data_dir.sh - finds room for servers' data when the build directory cannot hold it.
#
# raftd refuses a directory that other users can write to, and some file systems ignore
# chmod: /mnt/c in WSL, the shared folders of virtual machines, and exFAT.
#
#   data_dir.sh scratch BUILD        prints where to create temporary data and named pipes:
#                                    BUILD if possible, and otherwise TMPDIR
#   data_dir.sh place BUILD/NAME     if necessary, makes a new cluster's directory refer to
#                                    one with a random name in the user's home
#   data_dir.sh clean BUILD          deletes the directories to which BUILD refers that way
#
# The reference is a symbolic link or, failing that, a path in the file BUILD/NAME/location.
# Either follows BUILD/NAME when the user renames it. In the other direction, the file
# `build-directory` beside the data holds the path of BUILD.
set -eu
unset CDPATH

state=${XDG_STATE_HOME:-}
case $state in /*) ;; *) state=${HOME:-}/.local/state ;; esac

fail() {
    printf 'cluster: %s\n' "$*" >&2
    exit 1
}

ignores_chmod() ( # directory
    probe=$(mktemp -d "$1/probe.XXXXXX") || exit 1 # asks for the mode 0700
    trap 'rmdir "$probe"' EXIT
    [ -n "$(find "$probe" -perm -020 -o -perm -002)" ]
)

has_named_pipes() { # directory
    mkfifo "$1/probe.$$" 2>/dev/null && rm "$1/probe.$$"
}

scratch() { # build directory
    mkdir -p "$1"
    if ignores_chmod "$1" || ! has_named_pipes "$1"; then
        set -- "${TMPDIR:-/tmp}"
    fi
    printf '%s\n' "$1"
}

# Prints the directory to which a cluster's directory refers, or fails if there is none.
target_of() { readlink "$1" || cat "$1/location"; } 2>/dev/null

place() { # a cluster's directory
    build=${1%/*}
    if outside=$(target_of "$1"); then
        (cd "$build" && [ -d "$outside" ]) ||
            fail "the data of $1 belongs in $outside, which is missing;" \
                "restore it, or start over with: rm -r $1"
        return
    fi
    for file in "$1"/node?/*; do
        [ ! -e "$file" ] || return 0 # existing data stays where it is
    done
    mkdir -p "$build"
    ignores_chmod "$build" || return 0
    if ! (umask 077 && mkdir -p "$state") || ignores_chmod "$state"; then
        fail "neither $build nor $state can hold a private directory;" \
            "choose a CLUSTER_DIR on a file system where chmod works"
    fi
    outside=$(mktemp -d "$state/raft-cluster.XXXXXXXX")
    (cd "$build" && pwd -P) >"$outside/build-directory"
    if [ -e "$1" ] || ! ln -s "$outside" "$1" 2>/dev/null; then
        mkdir -p "$1"
        printf '%s\n' "$outside" >"$1/location"
    fi
    printf '%s\n' "This file system ignores chmod, so the data of $1 is kept in $outside"
}

clean() { # build directory
    build=$(cd "$1" 2>/dev/null && pwd -P) || return 0
    for cluster in "$build"/*/; do
        outside=$(target_of "${cluster%/}") || continue
        case $outside in /*/raft-cluster.????????) ;; *) continue ;; esac # the user's own
        owner=$(cat "$outside/build-directory" 2>/dev/null) || continue
        # A copy of a clone has the original's references, but must not delete its data.
        if [ "$owner" = "$build" ]; then
            printf 'rm -rf %s\n' "$outside"
            rm -rf "$outside"
        else
            printf '%s\n' "Kept $outside, which was created for $owner."
        fi
    done
    # The user may have moved a reference out of the build directory to save the data.
    for outside in "$state"/raft-cluster.*; do
        [ "$(cat "$outside/build-directory" 2>/dev/null)" != "$build" ] ||
            printf '%s\n' "Kept $outside, the data of a cluster that is no longer in $1/."
    done
}

case $#:${1:-} in
2:scratch | 2:place | 2:clean) "$1" "$2" ;;
*)
    echo "usage: data_dir.sh scratch|place|clean DIRECTORY" >&2
    exit 64
    ;;
esac
