#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
#
# library.sh - builds programs outside the source tree, against the library installed
# with DESTDIR=ROOT prefix=/usr, and against a clone of the last commit.
#   library.sh ROOT
# shellcheck source-path=SCRIPTDIR source=../lib/e2e.bash
# shellcheck disable=SC2046 # pkg-config's output must be split into words
. "$(dirname "$0")/../lib/e2e.bash"
root=$1 tree=$PWD
sh cmd/packaging/deps.sh install library
work=$(cd "$work" && pwd)
cp cmd/examples/locks/main.c "$work/locks.c"
cd "$work"

# own.c defines functions with the same names as some of the library's internal ones.
# The library must keep calling its own.
{
    echo '#include <stdlib.h>'
    printf 'void %s(void) { abort(); }\n' logger_open machine_adapter_open net_poll crc32c \
        tls_create
} >own.c
cat >counter.h <<'END'
#include <stdio.h>
#include "cmd/raftsim/trial.h"
#include "http/operators.h"
#include "net/tls/replica_tls.h"
static void add(void *n, const struct replica_write *w, char *answer)
{ *(char *)n ^= *(const char *)w->bytes; }
static bool save(const void *n, struct replica_file *f) { return replica_put(f, n, 1); }
static bool load(void *n, struct replica_file *f) { return replica_get(f, n, 1); }
static const struct replica_machine machine = {1, add, save, load};
static size_t draw(uint64_t random, char *bytes) { *bytes = (char)random; return 1; }
static const struct trial trial = {&machine, draw};
END
cat counter.h - >tried.c <<'END'
int main(int argc, char **argv) { return trial_main(&trial, argc, argv); }
END
cat counter.h - >shown.c <<'END'
int main(int argc, char **argv)
{
    if (argc != 3) return trial_main(&trial, argc, argv);
    replica_open_with(&(struct replica_settings){.machine = &machine,
        .directory = "shown.data", .address = argv[1], .servers = argv[1],
        .http = &http_operators, .http_address = argv[2]},
        &(struct replica_options){.tls = &replica_openssl, .tls_key_file = "keys"});
    for (;;) getchar();
}
END

locks_work() { # description of the build
    pick_free_port
    assert_equal "$1" \
        "$(echo lock door ann 60 | ./locks "data$port" "$host:$port" "$host:$port" 2>log)" \
        'ann has door'
}
exported() { nm -g --defined-only "$1" | awk 'NF == 3 { print $3 }' | sort; }

# ---- Building against the installed library ----------------------------------

installed() {
    PKG_CONFIG_SYSROOT_DIR=$root PKG_CONFIG_PATH=$root/usr/lib/pkgconfig \
        pkg-config --cflags --libs "$@"
}
assert_equal "the installed include directory" "$(PKG_CONFIG_PATH=$root/usr/lib/pkgconfig \
    pkg-config --variable=includedir raftreplica)" /usr/include/raftreplica
declared=$(cc -E -P "$root/usr/include/raftreplica/raft/replica/replica.h" |
    grep -o 'replica_[a-z_0-9]*(' | tr -d '(' | sort)
assert_equal "symbols that the archive exports" "$(exported "$root/usr/lib/libraftreplica.a")" \
    "$declared"$'\ntrial_main'
assert_equal "symbols that the archive with HTTP exports" \
    "$(exported "$root/usr/lib/libraftreplica-http.a")" $'http_operators\n'"$declared"
assert_equal "symbols that the archive with TLS exports" \
    "$(exported "$root/usr/lib/libraftreplica-tls.a")" replica_openssl

while read -r header; do
    [[ -e $root/usr/include/raftreplica/$header ]] ||
        fail "docs/library.md recommends $header, which is not installed"
done < <(grep -oE '[a-z_]+(/[a-z_]+)+\.h' "$tree/docs/library.md")

cc -fPIE -pie -o locks locks.c own.c $(installed raftreplica)
locks_work "with pkg-config"
assert_equal "simulator symbols linked into a server" "$(nm locks | grep -c raftsim_main || true)" 0

cc -shared -fPIC -o libshown.so shown.c $(installed raftreplica-http raftreplica-tls) ||
    fail "the installed archives cannot be linked into a shared object"

cat >names.cpp <<'END'
#include "net/tls/replica_tls.h"
#include "raft/replica/replica.h"
int main()
{
    replica_write_t write{};
    replica_status_t status{};
    replica_event event{};
    replica_options options{};
    options.tls = &replica_openssl;
    replica_close(nullptr);
    return write.byte_count + status.leads + event.result + !options.tls;
}
END
c++ -std=c++11 -Wall -Wextra -Werror -o names names.cpp $(installed raftreplica-tls)
./names || fail "a C++ program cannot use the library"

cc -o tried tried.c own.c $(installed raftreplica)
./tried --random --seeds 1..5 >log || fail "the simulator: $(cat log)"

cc -o shown shown.c own.c $(installed raftreplica raftreplica-tls raftreplica-http)
printf '%032d\n' 1 >keys
prepare_node 1
mkfifo nothing
./shown "${raft[1]}" "${http[1]}" <>nothing 2>"${log[1]}" &
curl -fs --retry 20 --retry-delay 1 --retry-all-errors -m 10 -o /dev/null \
    "http://${http[1]}/readyz"
assert_matches raftctl "$("$root/usr/bin/raftctl" --server "${http[1]}" status)" '*Leader*'
kill_child $!

# ---- Building from a clone, with only a compiler -----------------------------

git config --global safe.directory '*' # changes only this test's private HOME
git clone -q --depth 1 "file://$tree" raft
# -O0 only makes the build faster.
MAKEFLAGS='' make -s -C raft library B=build CFLAGS='-O0 -g0' >said
[[ ! -e raft/build/release/packages-server ]] || fail "make library needs packages"
eval "$(sed -n 's/^cc yours.c/cc -o locks locks.c own.c/p' said | grep . || echo false)"
locks_work "with the line that make library prints"
# Run the commands that docs/labs.md gives for the final project, with bank.c as the
# student's program. Skip `make library`, which has already run.
page=$(sed -n '1,/^## Design your own service/d; /^    make library/d; s/^    //p' \
    raft/docs/labs.md)
page=${page/touch rules.txt main.c/cp \$raft/tests/e2e/trial/bank.c main.c}
assert_matches "the final project" \
    "$(cd raft && HOME=$work bash -ec "${page/1..300/1..9}")" '*No failures found.'
export PKG_CONFIG_PATH=raft/build/release
cc -shared -fPIC -o liblocks.so locks.c $(pkg-config --cflags --libs raftreplica)
cc -o locks own.c "$work/liblocks.so"
locks_work "as a shared object"

# ---- Installing only the library, and running the programs of its manual -----

MAKEFLAGS='' make -s -C raft install-library B=build CFLAGS='-O0 -g0' PREFIX=/alone \
    DESTDIR=../staged >said
[[ ! -e raft/build/release/packages-server ]] || fail "make install-library needs packages"
assert_equal "the installed files" "$(cd staged/alone && find . -type f | sort | xargs)" \
    "$(echo ./include/raftreplica/{cmd/raftsim/trial.h,raft/replica/replica.h} \
        ./lib/{libraftreplica.a,pkgconfig/raftreplica.pc})"

c_block() { # n; prints the nth block of C code in the manual
    awk -v n="$1" '/^```/ { inside = $0 == "```c" && ++count == n; next } inside' \
        raft/docs/library.md
}
# Builds the program on standard input with the package that the manual's CMake file
# names, and runs it twice on the same data.
run_twice() {
    pick_free_port
    sed -e "s/127.0.0.1:7001/$host:$port/" -e "s/counter-data/data$port/" >main.c
    cc -Wall -Wextra -Werror -o counter main.c $(PKG_CONFIG_SYSROOT_DIR=staged \
        PKG_CONFIG_PATH=staged/alone/lib/pkgconfig pkg-config --cflags --libs \
        "$(sed -n 's/^pkg_check_modules(.* \(.*\))$/\1/p' raft/docs/library.md)")
    output="$(./counter 2>log) $(./counter 2>log)"
}
run_twice < <(c_block 1)
assert_equal "the smallest program" "$output" '7 14'
run_twice < <(c_block 1 | grep '^#include' && c_block 2 &&
    c_block 1 | sed -n 's/"7", 1/"0 1 7", 5/; /^int main/,$p')
assert_equal "a retried write" "$output" '7 7'

MAKEFLAGS='' make -s -C raft uninstall PREFIX=/alone DESTDIR=../staged
assert_equal "files left by make uninstall" "$(find staged -type f)" ''
finish
