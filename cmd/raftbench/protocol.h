/* SPDX-License-Identifier: MIT
 *
 * protocol.h - builds requests and interprets responses for the three supported
 * systems: raftd, etcd's HTTP gateway, and Redis. */
#ifndef RAFTBENCH_PROTOCOL_H
#define RAFTBENCH_PROTOCOL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "cmd/raftbench/http_message.h"

enum protocol { PROTOCOL_RAFT = 1, PROTOCOL_ETCD, PROTOCOL_REDIS };
enum level { LEVEL_STALE = 1, LEVEL_DEFAULT, LEVEL_CONSISTENT };

/* Every written value starts with a unique sequence number of 16 hexadecimal
 * digits, so no value can be shorter than that. */
enum { VALUE_MIN_BYTES = 16, KEY_BYTES = 96 };

/* Returns the size of the request body buffer needed for values of
 * `value_bytes`. */
size_t protocol_body_capacity(size_t value_bytes);

/* Builds a write of a `value_bytes`-long value that starts with `sequence`. */
void protocol_write_request(enum protocol protocol, const char *key,
                            uint64_t sequence, size_t value_bytes,
                            struct client_request *request);
/* Builds a read of `key` at the given consistency level. */
void protocol_read_request(enum protocol protocol, const char *key,
                           enum level level, struct client_request *request);
/* Builds a request that asks a server whether it is the leader. Pass the body
 * of a 200 response to protocol_is_leader(). */
void protocol_role_request(enum protocol protocol,
                           struct client_request *request);
/* Builds a readiness check. Pass the response to protocol_is_ready(). */
void protocol_ready_request(enum protocol protocol,
                            struct client_request *request);

bool protocol_is_leader(enum protocol protocol, const char *body,
                        size_t body_bytes);
bool protocol_is_ready(enum protocol protocol, int status, const char *body,
                       size_t body_bytes);

enum read_result { READ_FOUND = 1, READ_MISSING, READ_UNREADABLE };

/* Interprets the response to a read. Every value that raftbench writes starts
 * with a sequence number. On READ_FOUND, that number is stored in *sequence.
 * READ_UNREADABLE means that the read failed, or that the value is not from
 * raftbench. */
enum read_result protocol_parse_read_response(enum protocol protocol,
                                              int status, const char *body,
                                              size_t body_bytes,
                                              uint64_t *sequence);

#endif
