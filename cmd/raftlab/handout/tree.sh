# tree.sh - defines copy_tree(), which copies this tree for a student, and refuse_edits().
#
# The copy leaves out the sweep in tests/unit/core/, which states the rules in C.
# It also leaves out tests/mutants/ and the documents about it. That folder holds
# patches that insert bugs, and they would reveal the correct code. So would raft/paper/,
# which is left out with its tests, the sample solutions in tests/e2e/labs/, and the patches
# in cmd/examples/. An editor's backup, such as election.c~, reveals as much as its original,
# so the patterns cover backups too, and only sources are taken from raft/ and kv/.
#
# shellcheck shell=sh

[ -d tests/mutants ] || {
    echo "This folder is a copy made for an exercise. Run this command in the original tree." >&2
    exit 1
}

# Ends a script that cannot make an exercise from the sources as they are.
refuse_edits() {
    echo "This exercise is made from the original sources. If you have edited them, set your" >&2
    echo "edits aside with git stash (git stash pop restores them), or use a new copy." >&2
    exit 1
}

# Copies the project into the folder $1, or updates an earlier copy there. Uses tar,
# because running cp for each of over 1,000 files would be slow.
#
# shellcheck disable=SC2086 # the file names contain no spaces
copy_tree() { # folder
    copied=$(find Makefile LICENSE .clang-format .clangd .devcontainer .vscode \
        README.md raft kv net http cmd tests docs \
        -type f ! -path 'tests/mutants/*' ! -path 'tests/check/mutants*' ! -path 'tests/unit/core/*sweep*' \
        ! -path 'raft/paper/*' ! -path 'tests/unit/paper/*' ! -path 'tests/e2e/labs/*' \
        \( ! -path 'raft/*' ! -path 'kv/*' -o -name '*.[ch]' -o -name README.md \) \
        ! -path 'cmd/examples/*.patch*' ! -path 'docs/*mutants.*' ! -path 'docs/*testing.*')
    if [ ! -d "$1" ]; then
        mkdir -p "$1"
        tar -cf - $copied | tar -xf - -C "$1"
        return
    fi
    # Remove the files that are not part of this copy. Only they occur once in this list.
    {
        printf '%s\n' $copied $copied
        (cd "$1" && find raft kv net http cmd tests -type f 2>/dev/null) || true
    } | sort | uniq -u | tr '\n' '\0' | (cd "$1" && xargs -0 rm -f)
    # Copy only the files that differ. The others keep their timestamps, and so are not
    # recompiled. Files are compared by their cksum lines.
    copied=$({
        (cd "$1" && cksum $copied 2>/dev/null) || true
        cksum $copied
    } | sort | uniq -u | sed 's/.* //' | sort -u)
    [ -z "$copied" ] || tar -cf - $copied | tar -xmf - -C "$1"
}
