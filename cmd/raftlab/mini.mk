# SPDX-License-Identifier: MIT
#
# mini.mk - builds and tests raftmini in the full source tree. Lab 0's folder has rules
# of its own.

MINI = $(patsubst %.c,$(B)/%.o,$(wildcard cmd/raftmini/*.c))
# The same program, with a clock, a disk and a network that the test controls.
CONTROLLED_MINI = $(MINI:$(B)/%=$(B)/controlled/%)
MINI_PROGRAMS = $(B)/raftmini $(B)/controlled/raftmini

##@ Learn
mini: $(B)/raftmini ## run basic Raft as three small key-value servers; Ctrl-C stops them
	@exec bash cmd/raftmini/run.sh $< $(B)/mini

$(B)/raftmini: $(MINI)
$(B)/controlled/raftmini: $(CONTROLLED_MINI)
$(MINI_PROGRAMS): $(FIGURE2) | $(filter %.o,$(CIVETWEB_LIBS) $(CJSON_LIBS))
	$(call SAY,LINK)
	$(LINK) $^ $(HOMEBREW:%=-L%/lib) $(CIVETWEB_LIBS) $(CJSON_LIBS) -lpthread $(LDLIBS)
$(filter %/http.o,$(MINI) $(CONTROLLED_MINI)): | $(B)/packages-server

$(CONTROLLED_MINI): $(B)/controlled/%.o: %.c $(B)/flags
	@mkdir -p $(@D)
	$(call SAY,CC)
	$(Q)$(CC) $(ALL_CFLAGS) -include tests/e2e/lib/mini_machine.h -c -o $@ $<
-include $(CONTROLLED_MINI:.o=.d)

##@ Test
run-tests: $(MINI_PROGRAMS)

check-mini: $(B)/check_history ## test raftmini in lab 0's folder: solutions, hints, experiments and faults
	@sh cmd/packaging/deps.sh install mini patch step terminal
	@B='$(B)' MAKE='$(MAKE)' bash tests/e2e/labs/mini.sh

$(B)/check_history: $(B)/tests/e2e/lib/check_history.o $(CORE_LIBRARIES)
	$(call SAY,LINK)
	$(LINK) $^ -lpthread $(LDLIBS)

.PHONY: mini check-mini
