/* SPDX-License-Identifier: MIT
 *
 * main.c - an example of net/tls/replica_tls.h: servers that replicate one line
 * of text over TLS.
 *
 * Build it, and generate a key:
 *
 *     cc -o server main.c $(pkg-config --cflags --libs raftreplica-tls)
 *     (umask 077; openssl rand -hex 32 > keys)
 *
 * Run these commands in three terminals, with N set to 1, 2 and 3:
 *
 *     servers=127.0.0.1:7001,127.0.0.1:7002,127.0.0.1:7003
 *     ./server keys data$N 127.0.0.1:700$N $servers
 *
 * Then type `set TEXT` into one, and `get` into another. A server that starts
 * without the last argument waits for you to type `add ADDRESS` into a member.
 * It can join only if it has the key. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "net/tls/replica_tls.h"
#include "raft/replica/replica.h"

struct note {
    char text[256];
};

static void apply(void *state, const struct replica_write *write, char *answer)
{
    struct note *note = state;
    const bool fits = write->byte_count < sizeof note->text;

    if (fits) {
        memcpy(note->text, write->bytes, write->byte_count + 1);
    }
    snprintf(answer, REPLICA_ANSWER_BYTES, "%s",
             fits ? "ok" : "error: the text is longer than 255 bytes");
}

/* Runs a command, and prints its result. Returns false if a call failed. */
static bool run(struct replica *replica, const char *line)
{
    char answer[REPLICA_ANSWER_BYTES] = "ok";

    if (strncmp(line, "set ", 4) == 0) {
        if (replica_write(replica, line + 4, strlen(line + 4), answer) !=
            REPLICA_DONE) {
            return false;
        }
    } else if (strncmp(line, "add ", 4) == 0) {
        if (replica_add(replica, line + 4, NULL) != REPLICA_DONE) {
            return false;
        }
    } else if (strcmp(line, "get") == 0) {
        const struct note *note = replica_read(replica);

        if (note == NULL) {
            return false;
        }
        snprintf(answer, sizeof answer, "%s", note->text);
        replica_read_end(replica);
    } else {
        snprintf(answer, sizeof answer, "commands: set TEXT, get, add ADDRESS");
    }
    puts(answer);
    return true;
}

int main(int argc, char **argv)
{
    static const struct replica_machine machine = {
        .state_bytes = sizeof(struct note), .apply = apply};

    if (argc != 4 && argc != 5) {
        fprintf(stderr, "usage: %s KEY_FILE DIRECTORY ADDRESS [SERVERS]\n",
                argv[0]);
        return 2;
    }
    const struct replica_settings settings = {.machine = &machine,
                                              .directory = argv[2],
                                              .address = argv[3],
                                              .servers = argv[4]};
    const struct replica_options options = {.machine_name = "tls-example/1",
                                            .tls = &replica_openssl,
                                            .tls_key_file = argv[1]};
    struct replica *replica = replica_open_with(&settings, &options);
    char *line = NULL;
    size_t capacity = 0;

    if (replica == NULL) {
        return 1; /* the library has logged the reason */
    }
    while (getline(&line, &capacity, stdin) >= 0) {
        line[strcspn(line, "\r\n")] = '\0';
        if (!run(replica, line)) {
            printf("error: %s\n", replica_last_error()->message);
        }
        fflush(stdout);
    }
    free(line);
    replica_close(replica);
    return 0;
}
