/* SPDX-License-Identifier: MIT
 *
 * huge_pages.c - asks the kernel for 2 MiB huge pages while a large snapshot is
 * loaded.
 *
 * The first write to each page causes a page fault. With 4 KiB pages, these
 * faults would dominate the time needed to load the snapshot. */
#define _GNU_SOURCE /* for MADV_HUGEPAGE */
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>

#include "cmd/raftd/raftd.h"

/* Marks a large block for huge pages, and frees it. glibc's malloc() then
 * serves later allocations from that block. Other C libraries may not. */
void huge_pages_prepare(void)
{
#ifdef MADV_HUGEPAGE
    /* Keep AHEAD_BYTES below 32 MiB, or glibc returns the freed block to the
     * kernel. See M_MMAP_THRESHOLD in mallopt(3). */
    enum { PAGE_BYTES = 2 << 20, AHEAD_BYTES = 30 << 20 };
    char *ahead = malloc(AHEAD_BYTES);

    if (ahead != NULL) {
        const size_t skip = PAGE_BYTES - (uintptr_t)ahead % PAGE_BYTES;

        (void)madvise(ahead + skip, AHEAD_BYTES - PAGE_BYTES, MADV_HUGEPAGE);
        /* glibc never reuses the first large block, so the first call to this
         * function has no effect. */
        free(ahead);
    }
#endif
}
