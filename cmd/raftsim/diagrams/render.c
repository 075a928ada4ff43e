/* SPDX-License-Identifier: MIT
 *
 * render.c - runs a scenario in the simulator, and writes what happened in the
 * requested format, such as text or SVG. */
#include "cmd/raftsim/diagrams/render.h"

#include "cmd/raftsim/diagrams/draw.h"
#include "cmd/raftsim/recording/transcript.h"

/* If the scenario has an invalid line, most formats print nothing. RENDER_TEXT
 * still prints the events before that line. */
enum player_result render_scenario(const struct scenario *scenario,
                                   enum render_format format, FILE *out,
                                   struct scenario_error *error)
{
    struct recording *recording = recording_create(scenario);
    enum player_result result = recording->result;

    *error = recording->error;
    if (format == RENDER_TLA && result != PLAYER_INVALID &&
        tla_unsupported_feature(recording)) {
        (void)snprintf(error->text, sizeof(error->text), "%.200s: %s",
                       scenario->name, tla_unsupported_feature(recording));
        result = PLAYER_INVALID;
    }
    if (result != PLAYER_INVALID || format == RENDER_TEXT) {
        switch (format) {
        case RENDER_TEXT:
            transcript_print(out, recording, TRANSCRIPT_WITH_RULES);
            break;
        case RENDER_JSON:
            draw_json(out, recording);
            break;
        case RENDER_JSON_DELTA:
            draw_json_delta(out, recording);
            break;
        case RENDER_MERMAID:
            draw_mermaid(out, recording);
            break;
        case RENDER_SVG:
            draw_svg(out, recording);
            break;
        case RENDER_TLA:
            draw_tla(out, recording);
            break;
        }
    }
    recording_free(recording);
    return result;
}
