/* SPDX-License-Identifier: MIT
 *
 * failure_file.c - reruns a random run that failed, reduces it to a short
 * sequence of events that still fails, and writes that as a scenario file. */
#include "cmd/raftsim/random/failure_file.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/raftsim/random/shrink.h"

typedef unsigned long long ull;

/* The maximum number of events to replay while searching for a shorter failing
 * scenario. Replaying this many takes a few seconds. */
enum { MAX_EVENTS_PLAYED = 4000000 };

/* Reruns the seed and returns its events as scenario text, which the caller
 * must free. Returns NULL if out of memory. */
static char *record(const struct chaos_plan *plan)
{
    struct chaos_totals ignored = {0};
    char *text = NULL;
    size_t byte_count = 0;
    FILE *scenario_out = open_memstream(&text, &byte_count);

    if (scenario_out == NULL) {
        return NULL;
    }
    struct chaos_plan recorded_plan = *plan;

    recorded_plan.scenario_out = scenario_out;
    (void)chaos_run(&recorded_plan, &ignored);
    if (fclose(scenario_out) != 0) {
        free(text);
        return NULL;
    }
    return text;
}

static size_t count_lines(const char *text)
{
    size_t count = 0;

    for (; *text != '\0'; text++) {
        count += *text == '\n' ? 1 : 0;
    }
    return count;
}

/* ---- Writing the scenario file ------------------------------------------- */

static const char *base_name(const char *path)
{
    const char *slash = strrchr(path, '/');

    return slash == NULL ? path : slash + 1;
}

const char *failure_replay_program(void)
{
    return cluster_plugin != NULL ? cluster_plugin->program : "raftsim";
}

static void write_replay_commands(FILE *out, const struct chaos_plan *plan,
                                  const struct failure_file *file)
{
    if (file->replays) {
        fprintf(out, "# To replay this scenario: %s --check %s\n",
                failure_replay_program(), base_name(file->path));
    }
    fprintf(out,
            "# To repeat the original run: %s --random --seeds %llu --events "
            "%llu",
            failure_replay_program(), (ull)plan->seed, (ull)plan->input_count);
    if (plan->up_to != UP_TO_ALL) {
        fprintf(out, " --up-to %s", chaos_level_name(plan->up_to));
    }
    fputc('\n', out);
}

static void write_shrunk(FILE *out, const struct shrink *shrink)
{
    fprintf(out, "title A random run that %s %s\n",
            cluster_plugin != NULL ? "finds:" : "violates",
            shrink_property(shrink));
    shrink_write(shrink, out);
    if (cluster_plugin != NULL) {
        /* End the saved scenario with a `say` command that displays the error
         * message. A replay in raftsim or the web UI would otherwise show no
         * failure. Only the user's test program contains the state machine that
         * failed. */
        fprintf(out,
                "say When this scenario was recorded, the test of your state "
                "machine reported: %s\n",
                shrink_failure(shrink));
    }
}

static void write_whole(FILE *out, const struct chaos_verdict *verdict,
                        const char *scenario_out)
{
    fputs(verdict->problem == CHAOS_SAFETY_VIOLATION && cluster_plugin != NULL
              ? "# Replaying this scenario did not reproduce the failure: "
                "check whether apply() uses a clock or a static variable.\n"
          : verdict->problem == CHAOS_SAFETY_VIOLATION
              ? "# Replaying this scenario does not reproduce the failure: "
                "please report this as a bug in raftsim.\n"
              : "# This run failed a check that only raftsim --random makes, "
                "at the end of a run.\n"
                "# Replaying this file therefore reports no failure.\n"
                "# Without a failing replay, raftsim could not minimize the "
                "scenario.\n",
          out);
    fputs(scenario_out, out);
}

static void write_file(const struct chaos_plan *plan,
                       const struct chaos_verdict *verdict,
                       const char *scenario_out, const struct shrink *shrink,
                       struct failure_file *file)
{
    FILE *out = fopen(file->path, "w");

    if (out == NULL) {
        file->error = errno;
        return;
    }
    fprintf(out, "# %s\n",
            shrink != NULL ? shrink_failure(shrink) : verdict->failure);
    write_replay_commands(out, plan, file);
    if (shrink != NULL) {
        write_shrunk(out, shrink);
    } else {
        write_whole(out, verdict, scenario_out);
    }
    const bool failed = ferror(out) != 0;

    if (fclose(out) != 0 || failed) {
        file->error = errno != 0 ? errno : EIO;
    }
}

/* ---- Shrinking ----------------------------------------------------------- */

/* Reduces the failing scenario to as few events as possible, and returns a
 * struct shrink that holds the result. Returns NULL if the failure is not a
 * safety violation, or if replaying the scenario does not reproduce the
 * failure. */
static struct shrink *shrink_scenario(const struct scenario *scenario,
                                      const struct chaos_verdict *verdict)
{
    struct shrink *shrink =
        verdict->problem == CHAOS_SAFETY_VIOLATION && scenario != NULL
            ? shrink_create(scenario, MAX_EVENTS_PLAYED)
            : NULL;

    if (shrink != NULL) {
        shrink_run(shrink);
    }
    return shrink;
}

void failure_file_write(const struct chaos_plan *plan, const char *directory,
                        const struct chaos_verdict *verdict,
                        struct failure_file *file)
{
    struct scenario_error error;

    *file = (struct failure_file){0};
    snprintf(file->path, sizeof(file->path), "%s/random-%llu.raft", directory,
             (ull)plan->seed);

    char *scenario_out = record(plan);

    if (scenario_out == NULL) {
        file->error = ENOMEM;
        return;
    }
    struct scenario *scenario =
        scenario_parse(file->path, scenario_out, &error);
    struct shrink *shrink = shrink_scenario(scenario, verdict);

    file->original_line_count = count_lines(scenario_out);
    file->line_count =
        shrink != NULL ? shrink_line_count(shrink) : file->original_line_count;
    file->replays = shrink != NULL;
    write_file(plan, verdict, scenario_out, shrink, file);
    shrink_destroy(shrink);
    scenario_free(scenario);
    free(scenario_out);
}
