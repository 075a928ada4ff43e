/* SPDX-License-Identifier: MIT
 *
 * response_writer.c - sends a response whose body a callback prints, and whose
 * size is not known in advance.
 */
#define _DEFAULT_SOURCE /* for MAP_ANONYMOUS */
#include <stdlib.h>
#include <sys/mman.h>

#include "http/response.h"
#include "http/response_memory.h"

enum {
    /* A buffer has two bytes more than the body may have: one to reveal an
     * overflow, and one for the NUL that fmemopen() appends. */
    SPARE_BYTES = 2,
    /* Results that are not an HTTP status. Nothing has been sent. */
    TOO_LARGE = -1,
    NO_MEMORY = -2
};

bool response_has_room(const struct http_response *response, FILE *out)
{
    return !ferror(out) && ftello(out) <= (off_t)response->max_body_bytes;
}

static int print_and_send(struct http_request *request,
                          response_body_writer *writer, void *context,
                          char *buffer, size_t max_bytes)
{
    struct http_response response = {.status = 200,
                                     .content_type = CONTENT_TYPE_JSON,
                                     .body = buffer,
                                     .max_body_bytes = max_bytes};
    FILE *out =
        buffer == NULL ? NULL : fmemopen(buffer, max_bytes + SPARE_BYTES, "w");

    if (out == NULL) {
        return NO_MEMORY;
    }
    writer(request, out, &response, context);
    const bool fits = fflush(out) == 0 && response_has_room(&response, out);

    response.body_bytes = (size_t)ftello(out);
    (void)fclose(out);
    if (!fits) {
        return TOO_LARGE;
    }
    response_memory_shrink(request, response.body_bytes);
    return response_send(request, &response);
}

static int send_small(struct http_request *request,
                      response_body_writer *writer, void *context)
{
    char *buffer = malloc(HTTP_SMALL_RESPONSE_BYTES + SPARE_BYTES);
    const int result = print_and_send(request, writer, context, buffer,
                                      HTTP_SMALL_RESPONSE_BYTES);

    free(buffer);
    return result;
}

/* The buffer comes from mmap(), so only the pages that the body fills take
 * memory, and they go back to the system afterwards. malloc() may keep freed
 * blocks in a separate arena for each thread, beyond any budget. */
static int send_large(struct http_request *request,
                      response_body_writer *writer, void *context)
{
    const size_t capacity = HTTP_MAX_RESPONSE_BYTES + SPARE_BYTES;
    int result = NO_MEMORY;

    if (!response_memory_reserve(request, HTTP_MAX_RESPONSE_BYTES)) {
        return result;
    }
    char *buffer = mmap(NULL, capacity, PROT_READ | PROT_WRITE,
                        MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

    if (buffer != MAP_FAILED) {
        result = print_and_send(request, writer, context, buffer,
                                HTTP_MAX_RESPONSE_BYTES);
        (void)munmap(buffer, capacity);
    }
    response_memory_shrink(request, 0);
    return result;
}

int respond_with_writer_or(struct http_request *request,
                           response_body_writer *writer, void *context,
                           const struct http_response *fallback)
{
    int result = send_small(request, writer, context);

    if (result == TOO_LARGE) {
        result = send_large(request, writer, context);
    }
    if (result != TOO_LARGE && result != NO_MEMORY) {
        return result;
    }
    if (fallback != NULL) {
        return response_send(request, fallback);
    }
    return result == TOO_LARGE ? respond_error(request, ERR_RESPONSE_TOO_LONG)
                               : respond_without_memory(request);
}

int respond_with_writer(struct http_request *request,
                        response_body_writer *writer, void *context)
{
    return respond_with_writer_or(request, writer, context, NULL);
}
