#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# make_cluster_data.sh - tests where the local cluster keeps its data if build/ ignores
# chmod, and what `make clean` then deletes. Wrappers of mktemp and ln imitate such a file
# system; `make laptops` uses a real one.
# shellcheck source-path=SCRIPTDIR source=lib/e2e.bash
. "$(dirname "$0")/lib/e2e.bash"

top=$PWD
export RAFTD NODES=1 HTTP_BASE=$((port + 1)) RAFT_BASE=$((port + 2))
unset CLUSTER_DIR ALSO_BASE
XDG_STATE_HOME="$(cd "$work" && pwd)/my state"
export XDG_STATE_HOME
http[1]=$host:$HTTP_BASE
url=http://${http[1]}/v1/kv/name

mkdir "$work/bin"
cat >"$work/bin/mktemp" <<'END'
#!/bin/sh
made=$(PATH=${PATH#*:} && mktemp "$@") || exit
case $made in build/*) chmod 777 "$made" ;; esac
printf '%s\n' "$made"
END
cat >"$work/bin/ln" <<'END'
#!/bin/sh
PATH=${PATH#*:}
[ "${PWD##*/}" = with-links ] && exec ln "$@"
END
chmod +x "$work"/bin/*

in_clone() { (cd "$clone" && PATH=../bin:$PATH "$@" 2>&1); } # command...
cluster() { output=$(in_clone bash "$top/cmd/raftd/cluster.sh" "$1"); } # subcommand
clean() { output=$(in_clone sh "$top/cmd/packaging/data_dir.sh" clean build); }
stop_all_processes() {
    cluster down || true
    clone=$clone-copy cluster down || true
} 2>/dev/null
count_outside() { find "$XDG_STATE_HOME" -name identity | grep -c . || true; }

create_cluster() { # the value to store
    cluster up || fail "$output"
    assert_matches "a new cluster" "$output" "*ignores chmod*/my state/raft-cluster.*"
    expect_eventual_body "the first write" true -XPUT -d "$1" "$url?cas=0"
    cluster down
    assert_matches "down" "$output" "1 node stopped; *my state/raft-cluster.*"
}
expect_stored() { # value
    cluster up || fail "$output"
    expect_eventual_body "the stored value" "$1" "$url?raw"
    cluster down
}

for clone in "$work"/{with,without}-links; do
    mkdir "$clone"
    create_cluster first
    in_clone mv build/cluster build/saved
    create_cluster second
    in_clone mv build/cluster mine
    create_cluster third
    CLUSTER_DIR=build/saved expect_stored first

    cp -RP "$clone" "$clone-copy"
    clone=$clone-copy clean
    assert_equal "clusters after cleaning a copy of the clone" "$(count_outside)" 3

    # Once both have used the data, neither may delete it while the other refers to it.
    clone=$clone-copy cluster up
    ! cluster down || fail "a clone claims the server of its copy: $output"
    clone=$clone-copy clean
    assert_matches "cleaning a copy that has used the data" "$output" "*Kept *another clone*"
    ! is_up 1 || fail "clean leaves the copy's server running"
    rm -r "$clone-copy"

    # A renamed clone keeps its data, even if a copy takes its name before the next start.
    expect_stored third
    mv "$clone" "$clone.new"
    cp -RP "$clone.new" "$clone"
    clean
    assert_equal "clusters after cleaning a copy with the old name" "$(count_outside)" 3
    assert_matches "clean" "$output" "*Kept */raft-cluster.*no longer in build/."
    rm -r "$clone"
    mkdir "$work/moved"
    mv "$clone.new" "$work/moved/${clone##*/}"
    ln -s ../bin "$work/moved/bin"
    clone=$work/moved/${clone##*/}
    CLUSTER_DIR=build/saved expect_stored first
    cluster up

    # This directory has the right name and owner, but is not in the state directory.
    elsewhere=$(in_clone pwd -P)/raft-cluster.12345678
    mkdir "$elsewhere"
    echo "${elsewhere%/*}/build" >"$elsewhere/build-directory"
    ln -s "$elsewhere" "$clone/build/elsewhere"

    mkdir "$clone/own"
    ln -s "$(in_clone pwd)/own" "$clone/build/own"
    clean
    assert_equal "clusters after cleaning the clone" "$(count_outside)" 1
    ! is_up 1 || fail "clean leaves the server running"
    [[ -d $elsewhere ]] || fail "clean deleted a directory outside the state directory"
    [[ -d $clone/own ]] || fail "clean followed the user's own link"
    CLUSTER_DIR=mine expect_stored second

    ! cluster up || fail "a cluster whose data is missing starts empty"
    assert_matches "up, without the data" "$output" "*which is missing*"
    rm -r "$XDG_STATE_HOME" "$work/moved"
done
finish
