/* SPDX-License-Identifier: MIT
 *
 * fault_injection.c - injects the faults that the web UI requests
 * (http/injected_faults.h): dropped messages, slow fsyncs, pauses and
 * crashes. */
#include "cmd/raftd/fault_injection.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "cmd/raftd/raftd.h"

/* How often a paused server or a delayed fsync checks whether the fault has
 * been lifted. */
enum { STEP_MS = 10 };

static void sleep_a_step(void)
{
    nanosleep(&(struct timespec){.tv_nsec = STEP_MS * 1000000}, NULL);
}

static int sync_slowly(void *self, int file)
{
    const struct injected_faults *lab = self;

    for (unsigned ms = 0; ms < atomic_load(&lab->disk_delay_ms);
         ms += STEP_MS) {
        sleep_a_step();
    }
    return file_ops_posix.sync(NULL, file);
}

const struct file_ops *faults_file_ops(struct raftd *raftd)
{
    struct fault_injector *injector = &raftd->injector;

    if (!raftd->options->lab) {
        return &file_ops_posix;
    }
    (void)pthread_mutex_init(&injector->lab.lock, NULL);
    /* Use the normal file operations, but replace fsync with a version that the
     * web UI can slow down. Changing `self` is safe, because the normal
     * operations ignore it. */
    injector->disk = file_ops_posix;
    injector->disk.self = &injector->lab;
    injector->disk.sync = sync_slowly;
    return &injector->disk;
}

static void send_unless_blocked(void *self, const struct raft_message *message)
{
    const struct fault_injector *injector = self;

    for (size_t i = 0; i < RAFT_MAX_SLOTS; i++) {
        if (atomic_load(&injector->lab.blocked_peers[i]) == message->to) {
            return;
        }
    }
    injector->transport.send(injector->transport.self, message);
}

static void configure(void *self, const struct raft_config *config)
{
    const struct fault_injector *injector = self;

    injector->transport.configure(injector->transport.self, config);
}

void faults_wrap_transport(void *context, struct raft_node_parts *parts)
{
    struct raftd *raftd = context;

    if (raftd->options->lab) {
        raftd->injector.transport = parts->transport;
        parts->transport = (struct raft_transport){
            &raftd->injector, send_unless_blocked, configure};
    }
}

/* The shell command that restarts this server five seconds after a simulated
 * crash. */
static char **restart_argv;

void faults_save_argv(int argc, char **argv)
{
    static char *const sh[] = {"sh", "-c", "sleep 5; exec \"$0\" \"$@\""};

    restart_argv = calloc((size_t)argc + 4, sizeof *restart_argv);
    if (restart_argv != NULL) {
        memcpy(restart_argv, sh, sizeof sh);
        memcpy(restart_argv + 3, argv, (size_t)argc * sizeof *argv);
    }
}

/* Simulates a crash followed by a restart. As with kill -9, memory, sockets and
 * file locks are lost, and only the files remain. */
static void crash(void)
{
    if (restart_argv != NULL) {
        (void)execv("/bin/sh", restart_argv);
    }
    _exit(137);
}

bool faults_poll(struct raftd *raftd)
{
    struct fault_injector *injector = &raftd->injector;

    if (!raftd->options->lab) {
        return true;
    }
    if (atomic_load(&injector->lab.crash_requested)) {
        event_file_crash(raftd);
        crash();
    }
    if (raftd->server.node != NULL &&
        atomic_load(&injector->lab.state_requested)) {
        live_state_publish(raftd);
        atomic_store(&injector->lab.state_requested, false);
    }
    if (atomic_load(&injector->lab.paused)) {
        sleep_a_step();
        return false;
    }
    return true;
}
