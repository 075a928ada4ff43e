/* SPDX-License-Identifier: MIT
 *
 * main.c - plays a scenario on a student's Raft, for the grader of labs 1 to 7.
 *
 *     draw-run TRANSCRIPT DIAGRAM [--go-on] SCENARIO
 *
 * Unlike raftsim, it writes to files, so that standard output carries only what
 * the student prints. It also draws a run that could not follow the scenario to
 * its end, and draws only the last events of a long run. */
#include <signal.h>
#include <string.h>

#include "cmd/raftsim/diagrams/draw.h"
#include "cmd/raftsim/program.h"
#include "cmd/raftsim/recording/transcript.h"

enum { MAX_DRAWN_EVENTS = 60 };

/* Makes the recording begin after its first `count` events. The result is good
 * only for drawing. */
static void drop_first_events(struct recording *recording, size_t count)
{
    const struct cluster_state before = recording->events[count - 1].after;

    for (size_t i = 0; i < before.server_count; i++) {
        recording->first[i] = &before.servers[i];
    }
    /* A message that was sent earlier gets no arrow. */
    for (size_t i = 0; i < recording->sim_event_count; i++) {
        struct sim_event *event = &recording->sim_events[i];

        if (event->what == SIM_RECEIVED && event->number != 0 &&
            event->number <= before.sent_count) {
            event->what = SIM_STEPPED;
        }
    }
    recording->event_count -= count;
    memmove(recording->events, recording->events + count,
            recording->event_count * sizeof(*recording->events));
}

static void print_transcript(FILE *out, struct recording *recording)
{
    transcript_print(out, recording, false);
}

static void print_diagram(FILE *out, struct recording *recording)
{
    const size_t count = recording->event_count;

    recording->title = "Your Raft";
    if (count > MAX_DRAWN_EVENTS) {
        drop_first_events(recording, count - MAX_DRAWN_EVENTS);
        recording->title =
            recording_printf(recording, "Your Raft: the last %d of %zu events",
                             MAX_DRAWN_EVENTS, count);
    }
    draw_svg(out, recording);
}

static bool write_file(const char *path, struct recording *recording,
                       void (*print)(FILE *, struct recording *))
{
    FILE *out = fopen(path, "w");

    if (out == NULL) {
        perror(path);
        return false;
    }
    print(out, recording);

    const bool failed = ferror(out) != 0;

    return fclose(out) == 0 && !failed;
}

int main(int argc, char **argv)
{
    const bool goes_on = argc == 5 && strcmp(argv[3], "--go-on") == 0;
    struct scenario_error error;

    if (argc != 4 && !goes_on) {
        fputs("usage: draw-run TRANSCRIPT DIAGRAM [--go-on] SCENARIO\n",
              stderr);
        return RAFTSIM_USAGE;
    }
    struct scenario *scenario = scenario_read(argv[argc - 1], &error);

    if (scenario == NULL) {
        fprintf(stderr, "%s\n", error.text);
        return RAFTSIM_BAD_SCENARIO;
    }
    scenario->continues_on_failure = goes_on;
    setvbuf(stdout, NULL, _IOLBF, 0); /* keeps it in order with stderr */
    raftsim_catch_crashes();

    struct recording *recording = recording_create(scenario);

    signal(SIGXCPU, SIG_IGN); /* it repeats after ending an endless loop */

    const bool written = write_file(argv[1], recording, print_transcript) &&
                         write_file(argv[2], recording, print_diagram);

    recording_free(recording);
    scenario_free(scenario);
    return written ? RAFTSIM_OK : RAFTSIM_OUTPUT_ERROR;
}
