/* SPDX-License-Identifier: Apache-2.0 */
/* HTTPS client on an event loop (libcurl's multi interface).
 *
 * HTTP/1.1 or HTTP/2 over TLS 1.2 or later, unless a request allows plain HTTP. The server's
 * certificate and name are always verified. Redirects are not followed, and proxy variables of
 * the environment are ignored. Every request has a deadline and a limit on the response's size.
 *
 * Threads: the loop's own thread. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/util/span.h"
#include "presenced/admin/v1/proxy.pb-c.h"

struct loop;
struct webclient;

enum webclient_outcome {
    WEBCLIENT_ANSWERED,    /* there is an HTTP response, of any status */
    WEBCLIENT_UNREACHABLE, /* name resolution, connection or protocol failure */
    WEBCLIENT_TIMEOUT,
    WEBCLIENT_UNTRUSTED, /* the certificate or the given CA was not accepted */
    WEBCLIENT_TOO_LARGE,
    WEBCLIENT_CANCELLED, /* by webclient_free() */
};

enum webclient_scheme {
    WEBCLIENT_BASIC,
    WEBCLIENT_NTLM,
    WEBCLIENT_NEGOTIATE, /* Kerberos, with the process's client keytab in place of a password */
};

/* Copied by webclient_send(). */
struct webclient_request {
    const char *url;
    const char *const *headers;  /* "Name: value", ended by NULL; may be NULL */
    struct span body;            /* SPAN_NONE: GET, otherwise POST */
    const char *user, *password; /* user NULL: no authentication */
    enum webclient_scheme scheme;
    const Presenced__Admin__V1__OutboundProxy *proxy; /* NULL: none. Not with `networks`. */
    struct span ca;      /* PEM, trusted instead of the system's CAs; may be empty */
    const char *ca_file; /* the same from a file; may be NULL */
    /* The only networks to connect to (cidr.h), checked after name resolution. NULL: any. */
    const char *networks;
    const char *method; /* in place of POST; may be NULL */
    bool is_lookup;     /* EGRESS_LOOKUP in place of EGRESS_ACT (egress.h) */
    bool allows_http;
    /* Keeps the connection for later requests with the same `ca` and proxy. Not with `ca_file`
     * or `networks`, whose changes it would outlive. */
    bool keeps_connection;
    bool prefers_http2;  /* and shares a kept connection among concurrent requests */
    uint32_t timeout_ms; /* for the whole request, name resolution included */
    size_t response_max; /* bytes of the body */
};

/* Borrowed for the callback. */
struct webclient_response {
    enum webclient_outcome outcome;
    int status;
    struct span body;
    const char *error;      /* unless answered: the cause */
    uint32_t retry_after_s; /* the Retry-After header; 0 without one */
};

typedef void (*webclient_done_fn)(const struct webclient_response *response, void *arg);

struct webclient *webclient_new(struct loop *loop);

/* Limits the connections to each host. Further requests wait for one of them. */
void webclient_limit_connections(struct webclient *client, unsigned count);

/* Ends open requests with WEBCLIENT_CANCELLED; their callbacks must not send new ones. Not from
 * inside a callback. The loop has to run once more to close sockets. NULL is allowed. */
void webclient_free(struct webclient *client);

/* Starts a request. done is called exactly once, never from inside this call. */
void webclient_send(struct webclient *client, const struct webclient_request *request,
                    webclient_done_fn done, void *arg);
