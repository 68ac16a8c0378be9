/* SPDX-License-Identifier: Apache-2.0 */
/* The stanzas that wait for one outgoing stream, and that stream.
 *
 * An item of the replicated queue is finished once the other server's TCP has acknowledged it.
 * If the stream breaks earlier, the item is sent again. A route reconnects with a growing delay
 * while it has stanzas, and bounces those older than federation.expiry.
 *
 * Threads: the service's worker. */
#pragma once

#include "base/event/wheel.h"
#include "node/federation/federation_client.h"
#include "node/federation/federation_render.h"

struct federation_entry;

/* The owner that routes report to. */
struct federation_route_owner {
    struct federation_context *context;
    /* An item can leave the replicated queue. error: NULL, or why it was not delivered. */
    void (*finished)(struct federation_route_owner *owner, uint64_t position,
                     const char *error);
    size_t transient_size; /* bytes, in all routes */
    bool has_changed;      /* the status of a route has changed */
};

struct federation_route {
    struct federation_route_owner *owner;
    char *local, *remote;
    struct federation_client *client;
    const char *authentication; /* NULL unless the stream is ready */
    struct strbuf error;        /* of the last attempt */
    uint64_t changed_us;
    struct federation_entry *first, *last;
    struct federation_entry *unsent; /* earlier entries await their acknowledgement */
    size_t count;
    uint64_t written; /* bytes */
    uint64_t used_ms, retry_ms, backoff_ms;
    struct wheel_timer timer;
};

/* A stanza that is not in the replicated queue. */
struct federation_transient {
    struct span bytes;
    const struct packet *packet;     /* to bounce on failure; may be NULL */
    const struct presence *presence; /* the same */
};

struct federation_route *federation_route_new(struct federation_route_owner *owner,
                                              struct federation_pair pair);
/* Its items stay in the replicated queue. */
void federation_route_free(struct federation_route *route);

void federation_route_add_item(struct federation_route *route, const Peering__Item *item);
void federation_route_add_transient(struct federation_route *route,
                                    const struct federation_transient *stanza);

/* Bounces a stanza that cannot be sent to its local sender. reason: a static error
 * condition. */
void federation_route_bounce(struct federation_context *c,
                             const struct federation_transient *stanza, const char *reason);

/* Call about once a second. Returns false once the route has been unused for ten minutes. */
bool federation_route_tick(struct federation_route *route);

/* The settings have changed: a waiting route tries again now, and a ready one is checked. */
void federation_route_reconsider(struct federation_route *route);
