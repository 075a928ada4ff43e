/* SPDX-License-Identifier: MIT
 *
 * file_names.c - finds segments and snapshots by the numbers in their names. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "raft/storage/disk.h"

uint64_t number_in_name(const char *name, const char *prefix, size_t digits)
{
    const size_t at = strlen(prefix);

    return strlen(name) == at + digits && strncmp(name, prefix, at) == 0 &&
                   strspn(name + at, "0123456789abcdef") == digits
               ? strtoull(name + at, NULL, 16)
               : 0;
}

struct search {
    uint64_t (*number_of)(const char *name);
    uint64_t below, found;
};

static int note_number(void *context, const char *name)
{
    struct search *search = context;
    const uint64_t number = search->number_of(name);

    if (number < search->below && number > search->found) {
        search->found = number;
    }
    return 0;
}

int disk_next_older(const struct disk *d, uint64_t (*number_of)(const char *),
                    uint64_t *number, struct storage_error *error)
{
    struct search search = {.number_of = number_of, .below = *number};

    if (d->ops->list(d->ops->self, d->directory, note_number, &search) != 0) {
        return fail_io(error, d, "", "list", errno);
    }
    *number = search.found;
    return 0;
}
