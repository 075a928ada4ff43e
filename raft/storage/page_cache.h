/* SPDX-License-Identifier: MIT
 *
 * page_cache.h - portable control of the operating system's file cache. */
#ifndef RAFT_STORAGE_PAGE_CACHE_H
#define RAFT_STORAGE_PAGE_CACHE_H

#include <sys/types.h>

/* Drops the clean pages among the first byte_count bytes of a file (all if 0)
 * from the page cache. Does nothing on macOS, which has no such call. */
void page_cache_drop(int file, off_t byte_count);

#endif
