# SPDX-License-Identifier: MIT
#
# sanitizers.mk - runs the suite and the fuzzers under sanitizers.

##@ Test
# Settings for tests under a sanitizer. More of the code is optimized, and timeouts are longer,
# because sanitizers are slow. malloc() may return NULL, because some tests request too much
# memory on purpose. Thread leaks are ignored, because a server exits without joining all of
# civetweb's threads. A data race ends the program at once, because the tests kill most servers,
# and so never see their exit codes. ASan and UBSan exit with 99, because some tests expect their
# default, 1.
SANITIZED = ASAN_OPTIONS=allocator_may_return_null=1:exitcode=99 UBSAN_OPTIONS=exitcode=99 \
	TSAN_OPTIONS=allocator_may_return_null=1:report_thread_leaks=0:halt_on_error=1 \
	$(MAKE) --no-print-directory TEST_TIMEOUT=$(or $(TEST_TIMEOUT),900) \
	PATIENCE=$(or $(PATIENCE),4) HOT_SOURCES='$(HOT_SOURCES) net/% http/% cmd/%'
ASAN = -fsanitize=address,undefined -fno-sanitize-recover=all

# Sanitized servers need more CPU time, so fewer tests run at once.
asan: ## run the tests under AddressSanitizer and UndefinedBehaviorSanitizer
	+@$(SANITIZED) B=$(B)/asan VARIANT_FLAGS='$(ASAN)' JOBS=$(or $(JOBS),6) run-tests

# ThreadSanitizer skips the single-threaded tests, which cannot have data races. Remove
# a test from this list if it begins to start threads.
SINGLE_THREADED = tests/e2e/trial_harness.sh %_crash $(B)/tsan/core-tests/% \
	$(addprefix $(B)/tsan/tests/,\
	core/% figure2/% paper/% raftsim/% https/test_certificates https/test_certificate_checks \
	http/test_http_json server/test_server_send_window \
	net/test_net_frame% net/test_net_queues raftd/test_raftd_force_new_cluster% \
	$(addprefix kv/test_kv_,deduplication incremental_apply map range snapshot \
		snapshot_invalid snapshot_restore tree txn) \
	$(addprefix storage/test_storage_,compact corruption descriptors posix sequences \
		snapshot snapshot_corruption snapshot_full snapshot_rewrite wal witness))
tsan: ## run the multithreaded tests under ThreadSanitizer
	+@$(SANITIZED) B=$(B)/tsan VARIANT_FLAGS=-fsanitize=thread \
		JOBS=$(or $(JOBS),3) BUT='$(SINGLE_THREADED)' run-tests

# ---- Fuzzing -----------------------------------------------------------------
# Each libFuzzer harness runs for about ten seconds. The seed and the number of
# inputs are fixed, and -use_cmp=0 keeps addresses out of the inputs, so runs of
# the same code hardly differ. To search longer:
#     make fuzz FUZZ_SEED=2 FUZZ_RUNS=9999999

FUZZ_SEED = 1
FUZZ_RUNS = $(or $(FUZZ_RUNS_$*),$(error tests/make/sanitizers.mk does not set FUZZ_RUNS_$*))
FUZZ_RUNS_cluster = 8000
FUZZ_RUNS_frame = 1500000
FUZZ_RUNS_http = 40000
FUZZ_RUNS_json = 900000
FUZZ_RUNS_kv = 350000
FUZZ_RUNS_net = 100000
FUZZ_RUNS_relay = 1200
FUZZ_RUNS_storage = 25000
FUZZERS := $(patsubst tests/fuzz/%.c,%,$(wildcard tests/fuzz/*.c))

# `make fuzz` and `make asan-clang` share one build, with the coverage instrumentation
# that libFuzzer needs.
WITH_CLANG = +@$(SANITIZED) CC=clang B=$(B)/clang \
	VARIANT_FLAGS='$(ASAN) -fsanitize=fuzzer-no-link'

fuzz: ## fuzz the code that parses untrusted input (needs clang)
	$(WITH_CLANG) $(or $(FUZZERS:%=fuzz-%),$(error tests/fuzz/ has no harness))

# The randomized, model-checking and replay tests are left out: they take minutes in
# this build, and `make asan` already runs them.
asan-clang: ## run the unit tests under clang's sanitizers
	$(WITH_CLANG) E2E= BUT='%_random %/test_random_shrink %/test_replay \
		%/test_tui_traces $(B)/clang/tests/raftsim/test_explore%' objects run-tests

$(FUZZERS:%=$(B)/tests/fuzz/%.o): | $(B)/packages-tests

# This build is slow, so it has only those parts of the simulator and the test helpers that
# some harness needs.
$(B)/libfuzzed.a: $(call objects,cmd/raftsim/cluster cmd/raftsim/scenario) $(B)/cmd/raftsim/random/driver.o \
	$(filter $(addprefix $(B)/tests/unit/,common/% http/% https/% kv/% net/% storage/%),$(TEST_SUPPORT))
$(B)/fuzz/%: $(B)/tests/fuzz/%.o $(B)/libfuzzed.a $(filter-out %/libraftd.a,$(SERVER_LIBRARIES))
	@mkdir -p $(@D)
	$(call SAY,LINK)
	$(LINK) -fsanitize=fuzzer $^ $(CMOCKA_LIBS) $(SERVER_LIBS) $(LDLIBS)

# The HTTP fuzzer stubs out threads and outgoing connections, so that each input
# behaves deterministically.
$(B)/fuzz/http: VARIANT_LDFLAGS += \
	-Wl,--wrap=connect,--wrap=pthread_create,--wrap=getaddrinfo

# libFuzzer saves a failing input next to the fuzzer. To reproduce the failure, run the
# fuzzer with that file as its argument.
fuzz-%: $(B)/fuzz/% FORCE
	@rm -rf $<.new && mkdir $<.new
	@CMOCKA_TEST_ABORT=1 $< -seed=$(FUZZ_SEED) -runs=$(FUZZ_RUNS) -use_cmp=0 \
		-timeout=60 -print_funcs=0 -artifact_prefix=$<- $<.new \
		tests/fuzz/corpus/$* >$<.output 2>&1 || { tail -n 50 $<.output; exit 1; }
	@sed -n 's/^#.*DONE */fuzz: $*: $(FUZZ_RUNS) inputs, /p' $<.output | grep . || \
		{ echo "fuzz: $* ended before its last input; see $<.output"; exit 1; }

.PHONY: asan tsan fuzz asan-clang
