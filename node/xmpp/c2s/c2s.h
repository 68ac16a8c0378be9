/* SPDX-License-Identifier: Apache-2.0 */
/* XMPP client connections (RFC 6120) of one worker.
 *
 * A connection negotiates TLS, authenticates and binds here. It then passes stanzas over a
 * stream channel to its session (node/xmpp/session/xmpp_session.h), which may be on another
 * worker, and receives bytes to send. Reading pauses while an answer is pending, while the
 * session or its mailbox is full, and while the client exceeds its rate limit. Nothing is
 * rejected for speed alone.
 *
 * Threads: the worker's loop. */
#pragma once

#include <stdint.h>
#include <sys/socket.h>

#include "node/xmpp/c2s/c2s_sasl.h"

struct admin_server;
struct admission;
struct bosh_shared;
struct c2s_service;
struct httpd_relay;
struct register_limit;
struct im;
struct loop;
struct pool;
struct redirect;
struct tls_context;
struct upload_config;

/* The listener on which a client connected. */
enum c2s_listener_kind {
    C2S_LISTENER_STARTTLS, /* 5222 */
    C2S_LISTENER_TLS,      /* 5223, ALPN xmpp-client */
    C2S_LISTENER_WEB,      /* 5443, HTTPS; c2s_web.h */
    C2S_LISTENER_COUNT,
    C2S_LISTENER_BOSH = C2S_LISTENER_COUNT, /* through the web listener; no port of its own */
};

enum { C2S_RESERVED_SIZE = 1024 };

struct c2s_limits {
    uint32_t sign_in_ms;         /* from accept to the end of authentication */
    uint32_t sign_in_stanza_max; /* element size limit before authentication, bytes */
    uint32_t stanza_max;         /* the same after authentication */
    uint32_t rate;               /* sustained bytes per second per client */
    uint32_t burst;              /* bytes allowed above that rate */
    size_t unread_max;           /* bytes queued for a client that does not read */
    uint32_t component_rate;     /* the rate limit for a component */
    uint32_t bosh_wait_ms;       /* longest hold of a BOSH request */
    bool hides_nodes;            /* failover.name_nodes is off */
    bool has_registration;       /* in-band registration */
    uint32_t registrations_max;  /* per hour and IP address */
    char reserved_names[C2S_RESERVED_SIZE]; /* names that cannot be registered */
};

struct c2s_config { /* everything borrowed for the lifetime of the service */
    struct loop *loop;
    struct im *im;
    const char *domain;
    struct tls_context *const *tls;  /* one per enum c2s_listener_kind */
    uint16_t web_port;               /* the same on all nodes */
    uint16_t services_port;          /* of UDS and OAuth, for the web client */
    struct httpd_relay *relay;       /* to the web services, for the public URL; may be NULL */
    uint32_t hsts_s;                 /* of the web listener; see http_msg_events */
    struct bosh_shared *bosh_shared; /* NULL: no BOSH */
    unsigned index;                  /* this worker's index in bosh_shared */
    /* Connection limit for BOSH sessions and forwarded WebSockets, whose address is not that of
     * a connection. Returns a handle to pass to left() when the client is gone, or NULL to
     * refuse it. */
    void *(*admit)(const struct sockaddr_storage *peer, void *arg);
    void (*left)(void *admission);
    void *admit_arg; /* for admit() */
    struct c2s_sasl_service sign_in;
    struct pool *pool;                 /* derives new passwords */
    struct admin_server *admin;        /* runs ad-hoc admin commands; may be NULL */
    const struct admission *admission; /* may change between loop iterations */
    /* may change between loop iterations; NULL on a single node */
    const struct redirect *redirect;
    struct register_limit *register_limit;
    const struct upload_config *uploads; /* NULL disables file transfer */
    struct c2s_limits limits;
};

struct c2s_service *c2s_service_open(const struct c2s_config *config);

/* Applies new limits to new connections, and to later elements on existing ones. */
void c2s_service_set_limits(struct c2s_service *s, const struct c2s_limits *limits);

/* Closes connections without a session with system-shutdown; sessions close the others.
 * closed() is called when the last is gone and the service is freed. */
void c2s_service_close(struct c2s_service *s, void (*closed)(void *arg), void *arg);

/* Ends the connections that have no session yet, with system-shutdown. A node that refuses
 * connections just closes them, because some clients do not retry after a stream error. */
void c2s_service_end_logins(struct c2s_service *s);

/* Whether the login queue is so long that accepting should pause. */
bool c2s_service_is_full(const struct c2s_service *s);

uint32_t c2s_service_count(const struct c2s_service *s);

/* Takes ownership of an accepted socket. ended() is called once when the connection is gone. */
void c2s_open(struct c2s_service *s, int fd, const struct sockaddr_storage *peer,
              enum c2s_listener_kind listener_kind, void (*ended)(void *arg), void *arg);
