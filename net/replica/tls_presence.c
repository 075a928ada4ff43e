/* SPDX-License-Identifier: MIT
 *
 * tls_presence.c - searches the loaded ELF objects for raftreplica-tls.
 *
 * Overlooking it would turn a program's TLS off. A search for its symbol would
 * not do, because an object may hide its symbols. So we search the read-only
 * segments for a string that every release of that library contains. */
#define _GNU_SOURCE /* for dl_iterate_phdr() */
#include "net/replica/tls_presence.h"

#ifdef __ELF__

#include <link.h>

#include "net/link_ops.h"

/* Being volatile keeps our own copy out of the read-only segments. */
static volatile char mark[] = REPLICA_TLS_KEY_FILE_ERROR;

/* In a program with AddressSanitizer, memmem() would report the padding between
 * constants as an overflow. */
__attribute__((no_sanitize_address)) static bool has_mark(const char *bytes,
                                                          size_t count)
{
    for (size_t start = 0; start + sizeof mark <= count; start++) {
        size_t length = 0;

        while (length < sizeof mark && bytes[start + length] == mark[length]) {
            length++;
        }
        if (length == sizeof mark) {
            return true;
        }
    }
    return false;
}

static int search_object(struct dl_phdr_info *object, size_t size, void *unused)
{
    (void)size;
    (void)unused;
    for (size_t i = 0; i < object->dlpi_phnum; i++) {
        const ElfW(Phdr) *segment = &object->dlpi_phdr[i];
        const char *start = (char *)(object->dlpi_addr + segment->p_vaddr);

        if (segment->p_type == PT_LOAD &&
            (segment->p_flags & (PF_R | PF_W)) == PF_R &&
            has_mark(start, segment->p_filesz)) {
            return 1;
        }
    }
    return 0;
}

bool tls_library_may_be_present(void)
{
    return dl_iterate_phdr(search_object, NULL) != 0;
}

#else

bool tls_library_may_be_present(void)
{
    return true;
}

#endif
