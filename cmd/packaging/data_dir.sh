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
#   data_dir.sh clean BUILD          stops the clusters in BUILD, and deletes the directories
#                                    to which only BUILD refers that way; if this fails,
#                                    BUILD must be kept
#
# The reference is a symbolic link or, failing that, a path in the file BUILD/NAME/location.
# Either follows BUILD/NAME when the user renames it. A copy of the clone has the same
# references, so each start records beside the data who uses it: `build-directory` lists the
# paths of the build directories, and `build-inode` identifies the last one, in case a copy
# takes its name.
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

# Succeeds if a directory is one that place() makes.
is_placed() { [ "${1%/raft-cluster.????????}" != "$1" ] && [ "${1%/*}" = "$state" ]; }

refers_to() { # build directory, data directory
    for reference in "$1"/*; do
        [ "$(target_of "$reference")" != "$2" ] || return 0
    done
    return 1
}

# shellcheck disable=SC2012 # the options of stat differ between systems
inode_of() { ls -di "$1/." | awk '{ print $1; exit }'; }

# Adds a build directory to the data's users, and drops those that no longer refer to it.
record_user() { # build directory, data directory
    own=$(cd "$1" && pwd -P)
    touch "$2/build-directory"
    others=$(while IFS= read -r other; do
        [ "$other" = "$own" ] || ! refers_to "$other" "$2" || printf '%s\n' "$other"
    done <"$2/build-directory")
    printf '%s\n' ${others:+"$others"} "$own" >"$2/build-directory"
    inode_of "$1" >"$2/build-inode"
}

place() { # a cluster's directory
    build=${1%/*}
    if outside=$(target_of "$1"); then
        (cd "$build" && [ -d "$outside" ]) ||
            fail "the data of $1 belongs in $outside, which is missing;" \
                "restore it, or start over with: rm -r $1"
        ! is_placed "$outside" || record_user "$build" "$outside"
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
    record_user "$build" "$outside"
    if [ -e "$1" ] || ! ln -s "$outside" "$1" 2>/dev/null; then
        mkdir -p "$1"
        printf '%s\n' "$outside" >"$1/location"
    fi
    printf '%s\n' "This file system ignores chmod, so the data of $1 is kept in $outside"
}

# Stops this clone's servers. Fails if a pid file names a running server of another clone,
# and exits if a server may be ours but cannot be stopped.
stop() { # a cluster's directory
    CLUSTER_DIR=$1 UNDECIDED_STATUS=2 bash "${0%data_dir.sh}../raftd/cluster.sh" down \
        >/dev/null </dev/null && return
    [ $? != 2 ] || fail "the cleaning ends here, because a server may still use the data in $1"
    return 1
}

# Data outside the build directory is kept, and its path printed, if another copy of the clone
# has used it, if the clone has moved since the cluster last started, or if the link to it was
# taken out of the build directory.
clean() { # build directory
    build=$(cd "$1" 2>/dev/null && pwd -P) || return 0
    find "$1/" -name 'node[1-9].pid' 2>/dev/null | sed 's,/[^/]*$,,' | sort -u |
        while IFS= read -r cluster; do
            printf '%s\n' "Stopping this clone's servers in $cluster"
            stop "$cluster" || true
        done
    for cluster in "$1"/*/; do
        # A server may outlive its pid file.
        [ ! -e "${cluster}node1/lock" ] || [ -e "${cluster}node1.pid" ] || stop "${cluster%/}" || true
        outside=$(target_of "${cluster%/}") || continue
        case $outside in /*/raft-cluster.????????) ;; *) continue ;; esac # the user's own
        [ -d "$outside" ] || continue
        inode=$(inode_of "$build")
        if stop "${cluster%/}" && is_placed "$outside" &&
            [ "$(cat "$outside/build-directory" 2>/dev/null)" = "$build" ] &&
            [ "$(cat "$outside/build-inode" 2>/dev/null || echo "$inode")" = "$inode" ]; then
            printf 'rm -rf %s\n' "$outside"
            rm -rf "$outside"
        else
            printf '%s\n' "Kept $outside, because another clone may use it."
        fi
    done
    # The user may have moved a reference out of the build directory to save the data.
    for outside in "$state"/raft-cluster.*; do
        [ "$(cat "$outside/build-directory" 2>/dev/null)" != "$build" ] ||
            refers_to "$build" "$outside" ||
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
