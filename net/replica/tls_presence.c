/* SPDX-License-Identifier: MIT
 *
 * tls_presence.c - searches the loaded ELF objects for raftreplica-tls.
 *
 * Overlooking it would turn a program's TLS off, so there are two searches. The
 * library's ELF note is there even if an object hides its symbols. The symbol
 * replica_openssl also reveals a library of 0.5.0, which has no note. */
#define _GNU_SOURCE /* for dl_iterate_phdr() and memmem() */
#include "net/replica/tls_presence.h"

#ifdef __ELF__

#include <dlfcn.h>
#include <link.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "net/link_ops.h"

extern const struct replica_tls replica_openssl __attribute__((weak));

/* Before glibc 2.34, these are in libdl, which programs need not link. */
#pragma weak dlopen
#pragma weak dlsym
#pragma weak dlclose

static int has_note(struct dl_phdr_info *object, size_t bytes, void *unused)
{
    (void)bytes;
    (void)unused;
    for (size_t i = 0; i < object->dlpi_phnum; i++) {
        const ElfW(Phdr) *segment = &object->dlpi_phdr[i];
        const void *start = (void *)(object->dlpi_addr + segment->p_vaddr);

        if (segment->p_type == PT_NOTE &&
            memmem(start, segment->p_memsz, REPLICA_TLS_NOTE,
                   sizeof REPLICA_TLS_NOTE) != NULL) {
            return 1;
        }
    }
    return 0;
}

/* Appends the object's path and a NUL to a stream. Returns 0 on success. */
static int list_path(struct dl_phdr_info *object, size_t bytes, void *stream)
{
    (void)bytes;
    return fprintf(stream, "%s%c", object->dlpi_name, '\0') < 0;
}

static bool exports_symbol(const char *path)
{
    void *const object = dlopen(path, RTLD_LAZY | RTLD_NOLOAD);

    if (object == NULL) {
        return false;
    }
    const bool is_found = dlsym(object, "replica_openssl") != NULL;

    (void)dlclose(object);
    return is_found;
}

/* The paths are listed first, because calling dlopen() from dl_iterate_phdr()
 * could deadlock with a thread that is loading an object. */
static bool some_object_may_export_symbol(void)
{
    char *paths = NULL;
    size_t bytes = 0;
    FILE *const stream = open_memstream(&paths, &bytes);

    if (stream == NULL) {
        return true;
    }
    const bool is_incomplete = dl_iterate_phdr(list_path, stream) != 0;
    bool may_export = fclose(stream) != 0 || is_incomplete;

    for (size_t at = 0; !may_export && at < bytes;) {
        may_export = exports_symbol(paths + at);
        at += strlen(paths + at) + 1;
    }
    free(paths);
    return may_export;
}

bool tls_library_may_be_present(void)
{
    const bool has_libdl = dlopen != NULL && dlsym != NULL && dlclose != NULL;

    return dl_iterate_phdr(has_note, NULL) != 0 || &replica_openssl != NULL ||
           (has_libdl && some_object_may_export_symbol());
}

#else

bool tls_library_may_be_present(void)
{
    return true;
}

#endif
