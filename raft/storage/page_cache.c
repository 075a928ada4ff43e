/* SPDX-License-Identifier: MIT
 *
 * page_cache.c - portable control of the operating system's file cache. */
#include "raft/storage/page_cache.h"

#include <fcntl.h>

void page_cache_drop(int file, off_t byte_count)
{
#ifdef __APPLE__
    (void)file;
    (void)byte_count;
#else
    (void)posix_fadvise(file, 0, byte_count, POSIX_FADV_DONTNEED);
#endif
}
