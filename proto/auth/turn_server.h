/* SPDX-License-Identifier: Apache-2.0 */
/* STUN and TURN servers for calls: URI parsing (RFC 7064, RFC 7065) and time-limited
 * credentials as accepted by coturn and similar servers.
 *
 * Pure. Strings are borrowed from the parsed input. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"

struct turn_server {
    struct span type; /* "stun", "stuns", "turn", "turns" */
    struct span host;
    struct span transport; /* "udp", "tcp" */
    uint32_t port;
};

/* Parses "turn:turn.example:3478?transport=udp". Port and transport have defaults; an IPv6
 * address is in brackets. Returns 0 or ERR_INVALID. */
int turn_server_parse(struct span uri, struct turn_server *ret_server);

/* Whether the server needs credentials. */
bool turn_server_is_restricted(const struct turn_server *s);

enum { TURN_SERVER_NAME_SIZE = 48, TURN_SERVER_PASSWORD_SIZE = 32 };
struct turn_server_credentials {
    char username[TURN_SERVER_NAME_SIZE];     /* expiry time and a hash of the user */
    char password[TURN_SERVER_PASSWORD_SIZE]; /* HMAC-SHA-1 of the name */
    uint64_t expires_us;
};
/* secret: shared with the TURN servers. The caller wipes the credentials. */
void turn_server_make_credentials(struct span secret, struct span user, uint64_t expires_us,
                                  struct turn_server_credentials *ret_credentials);
