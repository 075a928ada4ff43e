/* SPDX-License-Identifier: MIT
 *
 * lock_processes.c - finds and signals the processes of a POSIX session. macOS
 * lists its processes through sysctl(3), and Linux lists them in /proc.
 */
#include "cmd/raftctl/lock_processes.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#ifdef __APPLE__
#include <sys/sysctl.h>
#else
#include <dirent.h>
#endif

/* The state of one search for the running processes of a POSIX session. Zombies
 * are skipped, because a container may have no init process that ever reaps
 * them. */
struct scan {
    pid_t leader;
    /* The signal to send to each process found, or 0 for none. Processes in the
     * process group `leader` are skipped, because the caller signals that whole
     * group with one kill(). */
    int signal_number;
    bool found_any;
};

static void visit(struct scan *scan, pid_t pid)
{
    scan->found_any = true;
    if (scan->signal_number != 0 && getpgid(pid) != scan->leader) {
        (void)kill(pid, scan->signal_number);
    }
}

#ifdef __APPLE__

/* Finds the running processes whose POSIX session id is scan->leader, and
 * passes each to visit(). Returns false if the system's process list is
 * unavailable. */
static bool scan_session(struct scan *scan)
{
    int name[] = {CTL_KERN, KERN_PROC, KERN_PROC_ALL};
    size_t bytes = 0;

    if (sysctl(name, 3, NULL, &bytes, NULL, 0) != 0) {
        return false;
    }
    /* Leave room for processes that start before we fetch the list. */
    bytes *= 2;
    struct kinfo_proc *list = malloc(bytes);
    const bool is_listed =
        list != NULL && sysctl(name, 3, list, &bytes, NULL, 0) == 0;

    for (size_t i = 0; is_listed && i < bytes / sizeof *list; i++) {
        const pid_t pid = list[i].kp_proc.p_pid;

        if (pid > 0 && list[i].kp_proc.p_stat != SZOMB &&
            getsid(pid) == scan->leader) {
            visit(scan, pid);
        }
    }
    free(list);
    return is_listed;
}

#else

/* Returns true if the process has exited. The state "zombie" does not prove
 * that. Linux also shows this state when the main thread has exited but other
 * threads still run. */
static bool has_exited(pid_t pid)
{
    char path[48], line[256];
    bool is_zombie = false, has_one_thread = false;

    snprintf(path, sizeof path, "/proc/%ld/status", (long)pid);
    FILE *status = fopen(path, "r");

    if (status == NULL) {
        return errno == ENOENT || errno == ESRCH;
    }
    while (fgets(line, sizeof line, status) != NULL) {
        is_zombie |= strncmp(line, "State:\tZ", 8) == 0;
        has_one_thread |= strcmp(line, "Threads:\t1\n") == 0;
    }
    (void)fclose(status);
    return is_zombie && has_one_thread;
}

/* Returns false if /proc is missing or belongs to another PID namespace. */
static bool proc_shows_us(void)
{
    char self[32] = "";

    return readlink("/proc/self", self, sizeof self - 1) > 0 &&
           strtol(self, NULL, 10) == getpid();
}

/* Finds the running processes whose POSIX session id is scan->leader, and
 * passes each to visit(). Returns false if the system's process list is
 * unavailable. */
static bool scan_session(struct scan *scan)
{
    DIR *proc = proc_shows_us() ? opendir("/proc") : NULL;
    const struct dirent *entry;

    if (proc == NULL) {
        return false;
    }
    while ((entry = readdir(proc)) != NULL) {
        const pid_t pid = (pid_t)strtol(entry->d_name, NULL, 10);

        if (pid > 0 && getsid(pid) == scan->leader && !has_exited(pid)) {
            visit(scan, pid);
        }
    }
    (void)closedir(proc);
    return true;
}

#endif

void processes_signal(pid_t leader, int signal_number)
{
    struct scan scan = {.leader = leader, .signal_number = signal_number};

    (void)kill(-leader, signal_number);
    (void)scan_session(&scan);
}

bool processes_remain(pid_t leader)
{
    struct scan scan = {.leader = leader};

    /* Read the process list twice before concluding that no process is left.
     * One pass can miss a running process: its parent may fork it and then exit
     * while the list is being read. */
    for (int pass = 0; pass < 2 && !scan.found_any; pass++) {
        if (!scan_session(&scan)) {
            return kill(-leader, 0) == 0 || errno == EPERM;
        }
    }
    return scan.found_any;
}
