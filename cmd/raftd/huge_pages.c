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

/* Encourages malloc() to use huge pages for the allocations that follow.
 *
 * The function allocates a large block, marks it with MADV_HUGEPAGE, and frees
 * it. glibc keeps the freed block, and serves later small allocations from it.
 * Other C libraries may not.
 *
 * glibc keeps only blocks smaller than 32 MiB. It also never keeps the first
 * large block, so the first call has no effect. See M_MMAP_THRESHOLD in
 * mallopt(3). */
void huge_pages_prepare(void)
{
#ifdef MADV_HUGEPAGE
    enum { PAGE_BYTES = 2 << 20, AHEAD_BYTES = 30 << 20 };
    char *ahead = malloc(AHEAD_BYTES);

    if (ahead != NULL) {
        const size_t skip = PAGE_BYTES - (uintptr_t)ahead % PAGE_BYTES;

        (void)madvise(ahead + skip, AHEAD_BYTES - PAGE_BYTES, MADV_HUGEPAGE);
        free(ahead);
    }
#endif
}
