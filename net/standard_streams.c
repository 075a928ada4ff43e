/* SPDX-License-Identifier: MIT
 *
 * standard_streams.c - keeps files and sockets off descriptors 0 to 2. */
#include "net/standard_streams.h"

#include <fcntl.h>
#include <unistd.h>

void net_reserve_standard_streams(void)
{
    for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++) {
        if (fcntl(fd, F_GETFD) >= 0) {
            continue;
        }
        /* open() returns the lowest free descriptor. That is `fd`, unless
         * another thread has just taken it. */
        const int opened =
            open("/dev/null", fd == STDIN_FILENO ? O_WRONLY : O_RDONLY);

        if (opened > STDERR_FILENO) {
            (void)close(opened);
        }
    }
}
