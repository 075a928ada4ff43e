/* SPDX-License-Identifier: MIT
 *
 * standard_streams.h - keeps files and sockets off descriptors 0 to 2.
 *
 * If a program starts with standard error closed, the next file that it opens
 * gets descriptor 2, and every log message is then written into that file. */
#ifndef NET_STANDARD_STREAMS_H
#define NET_STANDARD_STREAMS_H

/* Opens /dev/null on each of the descriptors 0 to 2 that is closed. Reading
 * standard input or writing an output still fails with EBADF, so no lost data
 * is mistaken for success. Call this before opening anything else. */
void net_reserve_standard_streams(void);

#endif
