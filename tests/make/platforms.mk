# SPDX-License-Identifier: MIT
#
# platforms.mk - builds and tests the project on other systems, and on imitations of
# students' machines.

##@ Test
newcomer: ## run the README's commands on a clean Debian (needs root)
	@MAKEFLAGS='' B=$(B) bash tests/e2e/platforms/newcomer.sh

laptops: ## follow the README on imitations of a Mac, WSL and a shared server (as root)
	@sh cmd/packaging/deps.sh install compiler server tests laptops
	@bash tests/e2e/platforms/laptops.sh

debian13: ## unit tests and a lab's grader on Debian 13, and with cmocka 2 (as root)
	@B='$(B)' tests/e2e/platforms/debian13.sh

portable-arm32: ## build for 32-bit Arm with -Werror, and test the rules and parsers under qemu
	@sh cmd/packaging/deps.sh install arm32
	+@B='$(B)' MAKE='$(MAKE)' bash tests/e2e/platforms/arm32.sh

# ---- macOS, musl and arm64 ---------------------------------------------------
# The macOS build is cross-compiled and linked, but not run. The musl and arm64 builds
# are linked statically, and tested.

FETCHED = $(B)/portable
SOURCES = $(FETCHED)/source
# Builds for other platforms compile civetweb and cJSON from source, one file each.
ELSEWHERE = +@$(MAKE) --no-print-directory FETCHED=$(FETCHED) OPTIMIZE=-O0 \
	CPPFLAGS='-isystem $(SOURCES)' \
	CIVETWEB_LIBS='$$(B)/civetweb.o' CJSON_LIBS='$$(B)/cJSON.o'
# OpenSSL is too large to compile for each platform, so the musl build links Debian's
# static library. That library calls some functions that only glibc has. Two are mapped
# to memcpy() and memset(). The rest, which the tests never reach, are mapped to
# abort(). The macOS build is never run, so it links empty stubs (openssl.o) instead.
STATIC_OPENSSL = $(shell gcc -print-file-name=libssl.a) \
	$(shell gcc -print-file-name=libcrypto.a) \
	-Wl,--defsym=__memcpy_chk=memcpy,--defsym=__memset_chk=memset \
	$(patsubst %,-Wl$(comma)--defsym=%=abort,__fdelt_chk __fprintf_chk \
	__sprintf_chk __vfprintf_chk getcontext makecontext setcontext)
comma = ,
PLAY = @$(1) tests/scenarios/*.raft | cmp - $(FETCHED)/transcripts

portable: portable-macos portable-musl portable-arm64 ## cross-compile for macOS; build and test with musl and for arm64

portable-macos portable-musl: $(SOURCES)/civetweb.c
portable-arm64: | $(B)/packages-portable
$(SOURCES)/civetweb.c: | $(B)/packages-portable
$(B)/packages-portable: RAFT_DEPS = install
portable-musl portable-arm64: $(FETCHED)/transcripts

portable-macos: export ZIG_GLOBAL_CACHE_DIR = $(FETCHED)/cache
portable-macos: $(FETCHED)/zig
	$(ELSEWHERE) B=$(B)/macos CC='$(FETCHED)/zig cc -target aarch64-macos' \
		AR='$(FETCHED)/zig ar' OPENSSL_LIBS='$$(B)/openssl.o' \
		VARIANT_FLAGS='-fno-sanitize=undefined -Werror' all objects

portable-musl:
	$(ELSEWHERE) B=$(B)/musl CC=musl-gcc VARIANT_LDFLAGS=-static \
		OPENSSL_LIBS='$(STATIC_OPENSSL)' \
		WARNINGS=-Werror=implicit-function-declaration all \
		$(NAMED:$(B)/%=$(B)/musl/%) $(MINI_PROGRAMS:$(B)/%=$(B)/musl/%) $(B)/musl/bank $(B)/musl/trials
	@sh tests/e2e/platforms/userland.sh $(B)/musl $(E2E)
	@tests/e2e/platforms/sandbox.sh
	$(call PLAY,$(B)/musl/raftsim)

portable-arm64:
	+@B='$(B)' MAKE='$(MAKE)' CROSS='$(CROSS)' sh tests/e2e/platforms/lab.sh $(FETCHED)/transcripts

$(FETCHED)/zig:
	@sh tests/e2e/platforms/find_zig.sh $(FETCHED)

$(SOURCES)/civetweb.c: tests/e2e/platforms/fetch.sh
	@sh $< $(FETCHED)

# The native simulator's output for all scenarios, which other platforms must reproduce.
# A unit test checks that output against the golden files.
$(FETCHED)/transcripts: $(B)/raftsim
	@mkdir -p $(@D)
	@$< tests/scenarios/*.raft >$@

$(B)/civetweb.o $(B)/cJSON.o: $(B)/%.o: $(SOURCES)/%.c
	$(call SAY,CC)
	$(Q)$(CC) $(OPTIMIZE) $(VARIANT_FLAGS) -w -DNO_SSL \
		-DUSE_STACK_SIZE=102400 -c -o $@ $<

$(B)/openssl.o:
	$(call SAY,CC)
	$(Q)nm -D --defined-only $$(gcc -print-file-name=libssl.so) \
		$$(gcc -print-file-name=libcrypto.so) | sed -n \
		's/.* T \([^@]*\)@.*/void \1(void) {}/p' | sort -u >$(@:.o=.c)
	$(Q)$(CC) -w -c -o $@ $(@:.o=.c)

$(B)/raftd $(B)/raftctl $(B)/raftbench: | $(filter %.o,$(CIVETWEB_LIBS) \
	$(CJSON_LIBS) $(OPENSSL_LIBS))

.PHONY: newcomer laptops debian13 portable-arm32 portable portable-macos portable-musl \
	portable-arm64
