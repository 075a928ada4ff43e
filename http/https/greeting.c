/* SPDX-License-Identifier: MIT
 *
 * greeting.c - formats and parses the relay's greeting. The header's value is
 * the secret, one digit for the client's security, and the client's address. */
#define _DEFAULT_SOURCE /* getentropy() */
#include "http/https/greeting.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

bool greeting_create_secret(struct greeting_secret *secret)
{
    uint64_t bits[2];

    if (getentropy(bits, sizeof(bits)) != 0) {
        return false;
    }
    (void)snprintf(secret->text, sizeof(secret->text),
                   "%016" PRIx64 "%016" PRIx64, bits[0], bits[1]);
    return true;
}

size_t greeting_format(const struct greeting *greeting,
                       const struct greeting_secret *secret,
                       char text[GREETING_BYTES])
{
    return (size_t)snprintf(
        text, GREETING_BYTES,
        "GET / HTTP/1.1\r\nHost: relay\r\n" GREETING_HEADER ": %s%d%s\r\n\r\n",
        secret->text, (int)greeting->security, greeting->host);
}

bool greeting_parse(const char *value, const struct greeting_secret *secret,
                    struct greeting *greeting)
{
    int difference = 0;

    if (value == NULL || strlen(value) <= GREETING_SECRET_LENGTH) {
        return false;
    }
    /* Compare in constant time, so that timing does not reveal the secret. */
    for (size_t i = 0; i < GREETING_SECRET_LENGTH; i++) {
        difference |= value[i] ^ secret->text[i];
    }
    const int security = value[GREETING_SECRET_LENGTH] - '0';

    if (difference != 0 || security < 0 || security > CLIENT_CERTIFIED) {
        return false;
    }
    greeting->security = (enum client_security)security;
    (void)snprintf(greeting->host, sizeof(greeting->host), "%s",
                   value + GREETING_SECRET_LENGTH + 1);
    return true;
}
