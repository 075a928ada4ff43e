/* SPDX-License-Identifier: MIT
 *
 * chaos_fixture.c - creates and frees a run of `raftsim --random` for a test.
 */
#include "tests/unit/raftsim/chaos_fixture.h"

#include <stdlib.h>

#include "tests/t.h"

struct chaos *chaos_fixture_create(struct cluster_settings settings)
{
    struct chaos *chaos = calloc(1, sizeof(*chaos));

    assert_non_null(chaos);
    chaos->settings = settings;
    chaos->history = history_create();
    driver_start(
        &chaos->driver, &chaos->settings, false,
        &(struct cluster_listener){.self = chaos,
                                   .on_event = chaos_on_event,
                                   .read_answered = chaos_on_read_answered});
    for (size_t i = 0; i < settings.server_count; i++) {
        chaos->servers[i].percent = 100;
    }
    return chaos;
}

void chaos_fixture_destroy(struct chaos *chaos)
{
    cluster_destroy(chaos->driver.cluster);
    history_destroy(chaos->history);
    free(chaos);
}
