/* SPDX-License-Identifier: Apache-2.0 */
/* A blocking connection as an end user's client makes it, for `login test`: TCP, TLS with the
 * server's name verified, or an HTTP exchange by libcurl. Everything ends by a deadline of 10
 * s. A function that returns false has set `error`. */
#pragma once

#include <openssl/ssl.h>

#include "base/util/arena.h"
#include "base/util/strbuf.h"

/* Set the first three members, and zero the others. */
struct client_conn {
    const char *ca_file;     /* NULL: the system's CAs */
    SSL_CTX *tls;            /* with the same CAs */
    const char *dns_servers; /* as in dns_lookup.h */
    bool is_open;
    int fd;
    SSL *ssl;
    uint64_t deadline_ms;
    char error[400];
};

/* Closes any earlier connection, and connects to the first address that answers. */
bool client_conn_open(struct client_conn *c, const char *host, uint16_t port);
bool client_conn_start_tls(struct client_conn *c, const char *name);
bool client_conn_send(struct client_conn *c, struct span bytes);
/* Appends at least one byte. */
bool client_conn_receive(struct client_conn *c, struct strbuf *out);
void client_conn_close(struct client_conn *c);
bool client_conn_fail(struct client_conn *c, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* In the arena. */
struct client_conn_reply {
    unsigned status;
    const char *location; /* "" without that header */
    struct span body;
};

/* Requests an https URL on a new connection. header: "Name: value", or NULL. body NULL: GET.
 * A reply's body has at most 4 MiB. */
bool client_conn_request(struct client_conn *c, const char *url, const char *header,
                         const char *body, struct arena *arena,
                         struct client_conn_reply *ret_reply);
