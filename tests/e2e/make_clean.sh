#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# make_clean.sh - tests `clean` together with other goals, in this tree's Makefile and in
# lab 0's. The goals are added to step.mk, which both include, so that nothing is compiled.
# It also tests the order of the local cluster's goals.
# shellcheck source-path=SCRIPTDIR source=lib/e2e.bash
. "$(dirname "$0")/lib/e2e.bash"

unset MAKEFLAGS MAKELEVEL MFLAGS

# Each half waits until the other has started, so `both` succeeds only in parallel.
cat >"$work/goals.mk" <<'END'
both: build/left build/right
build/left build/right:
	@mkdir -p build && touch $@.started
	@i=0; while [ $$((i += 1)) -le 600 ]; do \
		[ -e build/left.started ] && [ -e build/right.started ] && exec touch $@; \
		sleep 0.1; \
	done; exit 1
failing:
	@false
END

run_make() { # arguments
    exit_code=0
    output=$(make -s "${jobs[@]}" -C "$tree" B=build "$@" 2>&1) || exit_code=$?
}

for makefile in Makefile cmd/raftlab/handout/lab0.mk; do
    tree=$work/${makefile##*/}
    mkdir -p "$tree/build"
    { find cmd tests -name '*.mk' && ls cmd/packaging/*.sh cmd/raftlab/handout/fits.sh; } |
        while read -r file; do
            mkdir -p "$tree/${file%/*}" && cp "$file" "$tree/$file"
        done
    cp "$makefile" "$tree/Makefile"
    # The main Makefile adds -j itself, for this many CPUs.
    echo 'echo 2' >"$tree/cmd/packaging/capacity.sh"
    jobs=()
    [[ $makefile == Makefile ]] || jobs=(-j2)
    cat "$work/goals.mk" >>"$tree/cmd/raftlab/step/step.mk"
    touch "$tree"/build/{left,right,old}

    run_make clean both
    assert_equal "$makefile: clean both: $output" "$exit_code $(cd "$tree/build" && echo *)" \
        '0 left left.started right right.started'
    run_make failing clean
    assert_equal "$makefile: failing clean" "$exit_code $(cd "$tree" && echo build/l*t)" '2 build/left'
    rm -r "$tree/build"
    run_make both clean
    assert_equal "$makefile: both clean: $output" "$exit_code $(cd "$tree" && echo b*)" '0 b*'
done

# The local cluster's goals also run in order, even if the first is slow.
tree=$work/Makefile
mkdir -p "$tree/cmd/raftd"
echo "[ \$1 != down ] || sleep 1; echo \$1" >"$tree/cmd/raftd/cluster.sh"
run_make cluster-down cluster-status
assert_matches "cluster-down cluster-status" "$exit_code:$output" '0:*down?status'
finish
