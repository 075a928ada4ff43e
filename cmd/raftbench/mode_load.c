/* SPDX-License-Identifier: MIT
 *
 * mode_load.c - the modes in which raftbench measures performance. The default
 * mode is a load test. --ceilings measures the machine's raw speed.
 * --empty-server runs an HTTP server that does no work. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cmd/raftbench/baseline.h"
#include "cmd/raftbench/modes.h"
#include "cmd/raftbench/probe.h"
#include "cmd/raftbench/verify.h"

enum { LEADER_WITHIN_MS = 10000 };

static volatile sig_atomic_t stop_requested;

static void on_signal(int number)
{
    (void)number;
    stop_requested = 1;
}

/* Makes the first SIGINT or SIGTERM end the load early. Repeating the signal
 * kills the program. */
static void catch_signals(void)
{
    struct sigaction action = {.sa_handler = on_signal,
                               .sa_flags = (int)SA_RESETHAND};

    stop_requested = 0;
    sigemptyset(&action.sa_mask);
    sigaction(SIGINT, &action, NULL);
    sigaction(SIGTERM, &action, NULL);
}

static int verify(struct bench *b, const struct load_settings *load,
                  const struct load_result *result)
{
    struct verify_result v;

    if (!verify_run(load, &b->verify_targets, b->verify_targets.count,
                    &result->expected, &v, b->err)) {
        return bench_fail(b, BENCH_EXIT_IO, "cannot verify the keys: %s",
                          strerror(errno));
    }
    report_figure(&b->report, "acknowledged keys asked for",
                  (double)v.checked_count, "reads");
    report_figure(&b->report, "of these lost", (double)v.lost_count, "keys");
    report_figure(&b->report, "of these unreadable", (double)v.unreadable_count,
                  "keys");
    if (v.checked_count == 0 && result->writes.error_count > 0) {
        return bench_fail(b, BENCH_EXIT_ERRORS,
                          "no write was acknowledged, so none was verified");
    }
    if (result->expected.overwritten_count > 0) {
        fprintf(b->err,
                "raftbench: could not verify %zu writes, because later ones "
                "overwrote them; use more --keys\n",
                result->expected.overwritten_count);
    }
    return v.lost_count + v.unreadable_count > 0 ? BENCH_EXIT_LOST : 0;
}

/* Prints the result rows of a load test. Returns BENCH_EXIT_ERRORS if any
 * request failed, and otherwise 0. */
static int report_load(struct bench *b, const struct load_settings *load,
                       const struct load_result *r)
{
    static const char *const reads[] = {[LEVEL_STALE] = "reads, stale",
                                        [LEVEL_DEFAULT] = "reads, default",
                                        [LEVEL_CONSISTENT] =
                                            "reads, consistent"};

    if (load->write_percent > 0) {
        report_run(&b->report, bench_label(b, "writes"), load->connection_count,
                   &r->writes, r->measured_ns);
    }
    if (load->write_percent < 100) {
        report_run(&b->report, bench_label(b, reads[load->level]),
                   load->connection_count, &r->reads, r->measured_ns);
    }
    return r->writes.error_count + r->reads.error_count > 0 ? BENCH_EXIT_ERRORS
                                                            : 0;
}

int mode_load(struct bench *b)
{
    struct load_settings load = b->settings->load;
    int status = 0;

    load.start_target = CLIENT_SPREAD;
    load.stop = &stop_requested;
    catch_signals();
    if (b->settings->leader_auto) {
        const int leader =
            probe_leader(load.protocol, &b->targets, LEADER_WITHIN_MS);

        if (leader < 0) {
            return bench_fail(b, BENCH_EXIT_UNAVAILABLE,
                              "found no leader among %s within 10 s",
                              b->settings->targets);
        }
        load.start_target = (size_t)leader;
    }
    struct load_result *result = calloc(1, sizeof(*result));
    if (result == NULL || !load_run(&load, &b->targets, result)) {
        status = bench_fail(b, BENCH_EXIT_IO, "%s", strerror(errno));
    } else {
        status = report_load(b, &load, result);
        if (b->settings->verify) {
            status = verify(b, &load, result);
        }
    }
    if (result != NULL) {
        load_free(result);
    }
    free(result);
    return status;
}

/* Measures appends with fdatasync() to `log_count` files at once, and prints
 * the result. */
static bool disk_row(struct bench *b, struct baseline *c, unsigned log_count)
{
    *c->stats = (struct stats){0};
    if (!baseline_disk(c, b->settings->directory, log_count)) {
        return false;
    }
    /* Report the rate for a single file. Multiplying the duration by log_count
     * has the effect of dividing the total rate by the number of files. */
    report_run(&b->report,
               log_count == 1 ? "ceiling: append 128 B + fdatasync"
                              : "ceiling: the same, one of three logs",
               log_count, c->stats, c->measured_ns * log_count);
    return true;
}

static bool loopback_row(struct bench *b, struct baseline *c)
{
    *c->stats = (struct stats){0};
    if (!baseline_loopback(c)) {
        return false;
    }
    report_run(&b->report, "ceiling: loopback round trip", 1, c->stats,
               c->measured_ns);
    return true;
}

static bool http_rows(struct bench *b, struct baseline *c)
{
    static const uint32_t connections[] = {1, 16, 64};
    struct empty_server *server = empty_server_start(0);
    bool measured = server != NULL;

    if (server == NULL) {
        snprintf(c->error, sizeof(c->error),
                 "cannot start the civetweb HTTP server");
    }
    for (size_t i = 0; i < 3 && measured; i++) {
        *c->stats = (struct stats){0};
        measured = baseline_http(c, server, connections[i]);
        if (measured) {
            report_run(&b->report, "ceiling: civetweb, empty handler",
                       connections[i], c->stats, c->measured_ns);
        }
    }
    empty_server_stop(server);
    return measured;
}

int mode_empty_server(struct bench *b)
{
    if (empty_server_start(b->settings->empty_port) == NULL) {
        return bench_fail(b, BENCH_EXIT_IO,
                          "cannot start the civetweb HTTP server");
    }
    for (;;) {
        (void)pause();
    }
}

int mode_ceilings(struct bench *b)
{
    struct stats *stats = malloc(sizeof(*stats));
    struct baseline c = {.duration_ms =
                             b->settings->duration_source != OPTION_DEFAULT
                                 ? b->settings->load.duration_ms
                                 : 1000,
                         .stats = stats};

    if (stats == NULL) {
        return bench_fail(b, BENCH_EXIT_IO, "%s", strerror(errno));
    }
    const bool measured = disk_row(b, &c, 1) && disk_row(b, &c, 3) &&
                          loopback_row(b, &c) && http_rows(b, &c);
    free(stats);
    return measured ? 0 : bench_fail(b, BENCH_EXIT_IO, "%s", c.error);
}
