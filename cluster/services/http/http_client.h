/* SPDX-License-Identifier: Apache-2.0 */
/* HTTPS client on an event loop (libcurl's multi interface).
 *
 * HTTP/1.1 or HTTP/2 over TLS 1.2 or later, unless a request allows plain HTTP. The server's
 * certificate and name are always verified. Redirects are not followed, and proxy variables of
 * the environment are ignored. Every request has a deadline and a limit on the response's size.
 *
 * A kept connection may have gone silent. If no response begins on one within silence_ms, the
 * client gives up all its kept connections, and sends the request once more with a new timeout.
 * A request that times out ends the kept connections too.
 *
 * Threads: the loop's own thread. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"
#include "presenced/admin/v1/proxy.pb-c.h"

struct loop;
struct http_client;

enum http_client_outcome {
    HTTP_CLIENT_ANSWERED,    /* there is an HTTP response, of any status */
    HTTP_CLIENT_UNREACHABLE, /* name resolution, connection or protocol failure */
    HTTP_CLIENT_TIMEOUT,
    HTTP_CLIENT_UNTRUSTED, /* the certificate or the given CA was not accepted */
    HTTP_CLIENT_TOO_LARGE,
    HTTP_CLIENT_CANCELLED, /* by http_client_free() */
};

enum http_client_scheme {
    HTTP_CLIENT_BASIC,
    HTTP_CLIENT_NTLM,
    HTTP_CLIENT_NEGOTIATE, /* Kerberos, with the process's client keytab in place of a password
                            */
};

/* Copied by http_client_send(). */
struct http_client_request {
    const char *url;
    const char *const *headers;  /* "Name: value", ended by NULL; may be NULL */
    struct span body;            /* SPAN_NONE: GET, otherwise POST */
    const char *user, *password; /* user NULL: no authentication */
    enum http_client_scheme scheme;
    const Admin__OutboundProxy *proxy; /* NULL: none. Not with `networks`. */
    struct span ca;      /* PEM, trusted instead of the system's CAs; may be empty */
    const char *ca_file; /* the same from a file; may be NULL */
    /* The only networks to connect to (cidr.h), checked after name resolution. NULL: any. */
    const char *networks;
    const char *method; /* in place of POST; may be NULL */
    bool is_lookup;     /* EGRESS_LOOKUP in place of EGRESS_ACT (egress.h) */
    bool allows_http;
    /* Keeps the connection for later requests with the same `ca` and proxy. Not with `ca_file`
     * or `networks`, whose changes it would outlive. The request must be safe to repeat. */
    bool keeps_connection;
    bool prefers_http2;  /* and shares a kept connection among concurrent requests */
    uint32_t timeout_ms; /* for the whole request, name resolution included */
    uint32_t silence_ms; /* on a kept connection; 0: a third of the timeout */
    size_t response_max; /* bytes of the body */
};

/* Borrowed for the callback. */
struct http_client_response {
    enum http_client_outcome outcome;
    int status;
    struct span body;
    const char *error;      /* unless answered: the cause */
    uint32_t retry_after_s; /* the Retry-After header; 0 without one */
};

typedef void (*http_client_done_fn)(const struct http_client_response *response, void *arg);

struct http_client *http_client_new(struct loop *loop);

/* Limits the connections to each host. Further requests wait for one of them. */
void http_client_limit_connections(struct http_client *client, unsigned count);

/* Ends open requests with HTTP_CLIENT_CANCELLED; their callbacks must not send new ones. Not
 * from inside a callback. The loop has to run once more to close sockets. NULL is allowed. */
void http_client_free(struct http_client *client);

/* Starts a request. done is called exactly once, never from inside this call. */
void http_client_send(struct http_client *client, const struct http_client_request *request,
                      http_client_done_fn done, void *arg);
