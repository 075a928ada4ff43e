# SPDX-License-Identifier: MIT
#
# macos.mk - chooses the tests that run on macOS. Include it before suite.mk, whose rules
# depend on BUT.

ifeq ($(SYSTEM),Darwin)
# These cannot pass. The first needs GNU sed. The others replace functions that civetweb's
# shared library calls, which works only on Linux.
BUT += %/docs_operations.sh %/test_http_faults %/test_raftd_limits
# Each HTTP test takes two seconds to stop civetweb, whose listener cannot be shut down.
TEST_TIMEOUT ?= 900
export TEST_TIMEOUT

# Nobody has run the tests on a Mac, so `make test` and `make test-slow` keep to those that only
# compute. They leave out the ones that depend on the system's sockets, terminals or disks.
ifneq ($(filter test-suite test-slow,$(MAKECMDGOALS)),)
SYSTEM_TESTS := tests/e2e/% $(addprefix $(B)/tests/,bench/% common/% http/% https/% net/% \
	raftctl/% raftd/% replica/% server/% raftsim/test_tui% raftsim/test_replay \
	$(addprefix storage/test_storage_,delete descriptors nfs posix quota read_retry \
		snapshot_threads))
BUT += $(SYSTEM_TESTS)
LEFT_OUT = $(filter $(SYSTEM_TESTS),$(filter $(BUT),$(E2E) $(TESTS)))
test-suite test-slow:
	@echo "On macOS, this leaves out $(words $(LEFT_OUT)) programs, which test the server," \
		"its clients, terminals and real disks."
	@echo "They have never been run on a Mac. To try them: make run-tests"
endif
endif
