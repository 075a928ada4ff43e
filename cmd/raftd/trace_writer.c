/* SPDX-License-Identifier: MIT
 *
 * trace_writer.c - records every input to the Raft core, in the format of
 * cmd/common/trace_format.h.
 *
 * Each trace file begins with a copy of the core's state, including the log.
 * Copying a long log would stall the server. So when a trace file grows too
 * long, we first ask for a snapshot to shorten the log, and then start the next
 * file. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/raftd/raftd.h"
#include "raft/storage/file_ops.h"

enum {
    /* Once a trace file has grown by this many bytes, we ask the server for a
     * snapshot. The next trace file starts after that snapshot. */
    LONG_PART_BYTES = 64 << 20,
    /* The hard limit on the growth of one trace file. A new file normally
     * starts at the next snapshot. If no snapshot comes in time, tracing stops
     * at this limit. */
    MAX_PART_BYTES = 256 << 20,
    /* The limit on the total size of all trace files except the current one. */
    MAX_OLD_BYTES = 256 << 20,
    /* Tracing stops below this much free space, because the write-ahead log may
     * be on the same disk. */
    MIN_FREE_BYTES = 64 << 20
};

static const struct file_ops *const ops = &file_ops_posix;

void trace_close(struct trace *t)
{
    /* Either file descriptor closed below may be -1, which is harmless. */
    if (t->on) {
        (void)ops->close(NULL, t->file);
        (void)ops->close(NULL, t->directory);
    }
    free(t->bytes.bytes);
    *t = (struct trace){.on = false};
}

/* Stops tracing and logs the cause. The server keeps running. */
static void give_up(struct trace *t, const char *cause)
{
    struct log_line line;

    log_begin(&line, LOG_WARN,
              "stopped writing the --trace recording because of an error; the "
              "server keeps running");
    log_text(&line, "error", cause);
    log_end(&line);
    trace_close(t);
}

static bool write_all(struct trace *t)
{
    const int64_t free_space = ops->free_space(NULL, t->directory);

    if (free_space >= 0 && free_space < MIN_FREE_BYTES) {
        give_up(t, "the trace directory's disk has less than 64 MiB free");
        return false;
    }
    for (size_t done = 0; done < t->bytes.used;) {
        /* Report ENOSPC if the write returns 0, which does not set errno. */
        errno = ENOSPC;
        const ssize_t count = ops->pwrite(NULL, t->file, t->bytes.bytes + done,
                                          t->bytes.used - done, t->written);

        if (count > 0) {
            done += (size_t)count;
            t->written += count;
        } else if (errno != EINTR) {
            give_up(t, strerror(errno));
            return false;
        }
    }
    /* Free the buffer instead of reusing it. It may be very large, because a
     * trace file's first record holds the Raft core's whole state. */
    free(t->bytes.bytes);
    t->bytes = (struct trace_buffer){0};
    return true;
}

/* Deletes the oldest trace files until the rest fit the size and count
 * limits. */
static void delete_old_parts(const struct trace *t, int last)
{
    int64_t sum = 0;

    for (int n = last; n > 0; n--) {
        char name[TRACE_NAME_BYTES];
        const int file =
            ops->open(NULL, t->directory, trace_part_name(n, name), O_RDONLY);

        if (file < 0) {
            /* Trace files are deleted oldest first. This one is gone, so assume
             * that all older ones are gone too. */
            break;
        }
        sum += ops->size(NULL, file);
        (void)ops->close(NULL, file);
        if (sum > MAX_OLD_BYTES || n <= last - TRACE_MAX_PARTS) {
            (void)ops->unlink(NULL, t->directory, name);
        }
    }
}

static bool next_part(struct trace *t)
{
    const int last = trace_last_part(t->directory);
    char name[TRACE_NAME_BYTES];

    (void)ops->close(NULL, t->file);
    delete_old_parts(t, last);
    t->written = 0;
    t->file = last < 0 ? -1
                       : ops->open(NULL, t->directory,
                                   trace_part_name(last + 1, name),
                                   O_WRONLY | O_CREAT | O_EXCL);
    if (t->file < 0) {
        give_up(t, strerror(errno));
    }
    return t->on;
}

void trace_open(void *context)
{
    struct raftd *raftd = context;
    struct trace *t = &raftd->trace;
    char reason[512];

    if (raftd->options->trace == NULL) {
        return;
    }
    *t = (struct trace){.on = true, .file = -1};
    t->directory = ops->open_directory(NULL, raftd->options->trace);
    if (t->directory < 0 || ops->lock(NULL, t->directory) != 0) {
        snprintf(reason, sizeof reason, "%s: %s", raftd->options->trace,
                 errno == EWOULDBLOCK
                     ? "another server is writing its trace to this directory"
                     : strerror(errno));
        give_up(t, reason);
    }
}

bool trace_wants_snapshot(const struct trace *t)
{
    return t->on && t->written - t->image_bytes > LONG_PART_BYTES;
}

/* Returns true if a new trace file should start. Each file begins with a copy
 * of the Raft log, so we pick moments when the log is short: at startup, and
 * after a snapshot.
 *
 * An overlong file is also ended if there is nothing new to snapshot. */
static bool should_start_part(const struct raftd *raftd,
                              const struct raft_input *in)
{
    struct raft_snapshot now;

    return in->type == RAFT_IN_START || in->type == RAFT_IN_SNAPSHOT_TAKEN ||
           in->type == RAFT_IN_SNAPSHOT_STORED ||
           (trace_wants_snapshot(&raftd->trace) &&
            !raft_snapshot_now(raft_node_core(raftd->server.node), &now));
}

void trace_step(struct raftd *raftd, const struct raft_input *in,
                const struct raft_effects *out)
{
    struct trace *t = &raftd->trace;
    struct net_stats stats = {0};

    if (!t->on) {
        return;
    }
    const struct raft *core = raft_node_core(raftd->server.node);

    if (should_start_part(raftd, in)) {
        if (write_all(t) && next_part(t) &&
            !trace_encode_image(&t->bytes, net_time_us(), core,
                                in->type == RAFT_IN_START)) {
            give_up(t, "cannot copy the Raft log into a new trace file: out of "
                       "memory, or the log exceeds the limit of 128 MiB");
        }
        t->image_bytes = (int64_t)t->bytes.used;
        return;
    }
    if (in->type == RAFT_IN_MESSAGE) {
        net_stats(raftd->server.net, &stats);
    }
    if (!trace_encode_step(&t->bytes, net_time_us(), core, in, out,
                           stats.last_sequence)) {
        give_up(t, strerror(ENOMEM));
    }
}

void trace_flush(struct trace *t)
{
    if (t->on && write_all(t) && t->written - t->image_bytes > MAX_PART_BYTES) {
        give_up(
            t,
            "the trace file grew by more than its limit of 256 MiB before the "
            "server completed a snapshot, which would have started a new file");
    }
}
