/* SPDX-License-Identifier: Apache-2.0 */
/* The stanzas that wait for one outgoing stream, and that stream.
 *
 * A middlebox may acknowledge bytes and forward nothing, so pings (XEP-0199) follow the
 * stanzas. Once the server has answered a ping of the stream, an item of the replicated queue
 * is finished only by the answer to a later ping; until then, by the acknowledgement of the
 * server's TCP. If the stream breaks or goes silent earlier, the item is sent again. A route
 * reconnects with a growing delay while it has stanzas, and bounces those older than
 * federation.expiry.
 *
 * Threads: the service's worker. */
#pragma once

#include "base/event/wheel.h"
#include "node/federation/federation_client.h"
#include "node/federation/federation_render.h"

/* The answer to a ping may reach any node. That node replies to it with the second ID, which
 * takes it to the leader's route and no further. The same text follows both prefixes. */
#define FEDERATION_ROUTE_PING_ID "presenced-ping-"
#define FEDERATION_ROUTE_PONG_ID "presenced-pong-"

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
    /* Values of `written`: after the last stanza that needs a ping, and at the last ping that
     * was sent and that was answered. */
    uint64_t wanted, pinged, answered;
    uint64_t ping_token; /* random; tells this stream's pings from others */
    uint64_t waiting_ms; /* since then an answer is due */
    bool answers_pings;
    uint64_t heard_ms;  /* when the server was last known to be alive, or the route was made */
    uint64_t broken_ms; /* when a ready stream last ended; 0: never */
    uint64_t used_ms, retry_ms, backoff_ms;
    struct wheel_timer timer;
};

/* A stanza that is not in the replicated queue. */
struct federation_transient {
    struct span bytes;
    const struct packet *packet;     /* to bounce on failure; may be NULL */
    const struct presence *presence; /* the same */
    bool is_ping_reply;              /* no ping follows it, or two servers would never stop */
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

/* Takes the answer to a ping. text: its ID after the prefix. */
void federation_route_take_pong(struct federation_route *route, struct span text);

/* Keeps the route connected, and pings the server, unless stanzas wait that do the same. */
void federation_route_keep_alive(struct federation_route *route);

/* Call about once a second. Returns false once the route has been unused for ten minutes. */
bool federation_route_tick(struct federation_route *route);

/* The settings have changed: a waiting route tries again now, and a ready one is checked. */
void federation_route_reconsider(struct federation_route *route);
