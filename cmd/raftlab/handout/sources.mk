# SPDX-License-Identifier: MIT
#
# sources.mk - deals with source files that were copied or moved, for this tree and for
# every lab's folder. SOURCE_FOLDERS lists the folders in which wildcards look for C files.

# make splits a name such as "election copy.c", and the shell misreads "election(1).c".
UNUSABLE_NAMES = "*[ ()'&;:]*.c"
ifneq ($(filter-out clean help help-all cluster-down cluster-status,$(or $(MAKECMDGOALS),all)),)
UNUSABLE_FILE := $(shell find $(SOURCE_FOLDERS) -name $(UNUSABLE_NAMES) ! -name '.*' 2>/dev/null | sed q)
ifneq ($(UNUSABLE_FILE),)
$(error "$(CURDIR)/$(UNUSABLE_FILE)" has a space or punctuation in its name. Rename it. \
	If it is a spare copy, end its name in .saved instead of .c)
endif
endif

# A file that was moved or unpacked keeps its old time. So the object of a graded file also
# depends on this checksum, which includes any headers that the student has put beside it.
# make 3.81 compares whole seconds, so after a move, wait until the last build is older.
$(B)/%.sum: %.c FORCE
	@mkdir -p $(@D) && sum=$$(cat $< $(<D)/*.h | cksum) && \
		if [ "$$sum" != "$$(cat $@ 2>/dev/null)" ]; then \
			$(if $(filter $<,$?),,sleep 1;) echo "$$sum" >$@; \
		fi

FORCE:
.PHONY: FORCE
