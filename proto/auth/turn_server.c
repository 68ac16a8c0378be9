/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/auth/turn_server.h"

#include <inttypes.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <stdio.h>

#include "base/util/base64.h"
#include "base/util/decimal.h"
#include "base/util/err.h"
#include "base/util/strbuf.h"

enum { TURN_SERVER_HOST_MAX = 253, TURN_SERVER_PORT_MAX = 65535, TURN_SERVER_OWNER_SIZE = 8 };

static const struct {
    const char *scheme, *transport;
    uint32_t port;
    bool is_restricted;
} turn_server_types[] = {
    {"stun", "udp", 3478, false},
    {"stuns", "tcp", 5349, false},
    {"turn", "udp", 3478, true},
    {"turns", "tcp", 5349, true},
};

/* Parses ":port". An empty text leaves *port unchanged. */
static int turn_server_parse_port(struct span text, uint32_t *port)
{
    uint32_t number = 0;

    if (text.size == 0)
        return 0;
    if (*text.ptr != ':' || decimal_u32(span_from(text, 1), &number) < 0 || number == 0 ||
        number > TURN_SERVER_PORT_MAX)
        return ERR_INVALID;
    *port = number;
    return 0;
}

/* Splits "host:port", "[address]:port", "host". */
static int turn_server_parse_place(struct span text, struct turn_server *s)
{
    const bool is_bracketed = text.size && *text.ptr == '[';
    const size_t end = span_index(text, is_bracketed ? ']' : ':');

    s->host = span_first(text, end);
    if (is_bracketed && end == text.size)
        return ERR_INVALID;
    if (is_bracketed) {
        s->host = span_from(s->host, 1);
        text = span_from(text, end + 1);
    } else {
        text = span_from(text, end);
    }
    if (s->host.size == 0 || s->host.size > TURN_SERVER_HOST_MAX)
        return ERR_INVALID;
    return turn_server_parse_port(text, &s->port);
}

int turn_server_parse(struct span uri, struct turn_server *ret_server)
{
    const struct span scheme = span_first(uri, span_index(uri, ':'));
    const struct span rest =
        span_from(uri, scheme.size < uri.size ? scheme.size + 1 : uri.size);
    const struct span place = span_first(rest, span_index(rest, '?'));
    const struct span query = span_from(rest, place.size);
    const struct span prefix = SPAN("?transport=");

    for (size_t i = 0; i < COUNT_OF(turn_server_types); i++) {
        if (!span_is(scheme, turn_server_types[i].scheme))
            continue;
        struct turn_server s = {.type = scheme,
                                .transport = span_text(turn_server_types[i].transport),
                                .port = turn_server_types[i].port};
        if (query.size) {
            s.transport =
                span_has_prefix(query, prefix) ? span_from(query, prefix.size) : SPAN_NONE;
            if (!span_is(s.transport, "udp") && !span_is(s.transport, "tcp"))
                return ERR_INVALID;
        }
        const int rc = turn_server_parse_place(place, &s);
        if (rc == 0)
            *ret_server = s;
        return rc;
    }
    return ERR_INVALID;
}

bool turn_server_is_restricted(const struct turn_server *s)
{
    for (size_t i = 0; i < COUNT_OF(turn_server_types); i++)
        if (span_is(s->type, turn_server_types[i].scheme))
            return turn_server_types[i].is_restricted;
    return false;
}

/* The TURN server and any eavesdropper see the user name. It is a keyed hash, which
 * distinguishes users for quotas without identifying them. */
void turn_server_make_credentials(struct span secret, struct span user, uint64_t expires_us,
                                  struct turn_server_credentials *ret_credentials)
{
    unsigned char digest[EVP_MAX_MD_SIZE];
    unsigned digest_size = 0;
    struct strbuf text = {0};

    HMAC(EVP_sha256(), secret.ptr, (int)secret.size, (const unsigned char *)user.ptr, user.size,
         digest, &digest_size);
    strbuf_printf(&text, "%" PRIu64 ":", expires_us / 1000000);
    for (int i = 0; i < TURN_SERVER_OWNER_SIZE; i++)
        strbuf_printf(&text, "%02x", digest[i]);
    (void)snprintf(ret_credentials->username, sizeof(ret_credentials->username), "%s",
                   text.data);
    HMAC(EVP_sha1(), secret.ptr, (int)secret.size, (const unsigned char *)text.data, text.size,
         digest, &digest_size);
    strbuf_clear(&text);
    base64_encode(&text, span_of(digest, digest_size));
    (void)snprintf(ret_credentials->password, sizeof(ret_credentials->password), "%s",
                   text.data);
    ret_credentials->expires_us = expires_us - expires_us % 1000000; /* as in the name */
    strbuf_wipe(&text);
}
