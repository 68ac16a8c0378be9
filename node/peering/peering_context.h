/* SPDX-License-Identifier: Apache-2.0 */
/* State shared by the parts of one worker's peering service (peering_service.h).
 *
 * Threads: that worker. */
#pragma once

#include <stdint.h>

#include "base/util/strbuf.h"
#include "node/im/core/im_commit.h"
#include "replication/apply/chat/apply_room.h"

struct arena;
struct im;
struct loop;
struct metric;
struct node_config;
struct peering_uploads;
struct statedb_view;
struct tls_context;

enum {
    PEERING_CONTEXT_FRAME_MAX = 2 << 20, /* bytes */
    /* Limits on a sender's unacknowledged data. A receiver allows twice as much. */
    PEERING_CONTEXT_WINDOW_ITEMS = 8192,
    PEERING_CONTEXT_WINDOW_SIZE = 4 << 20,
};

/* What this cluster makes of a stanza that a peer has relayed from another server. */
struct peering_context_relayed {
    Peering__Item *item; /* NULL: answered or dropped; still a Relayed: to be bounced */
    Store__PeerRelay origin;
    bool is_durable, is_addressed;
};

/* Converts a valid Item.relayed; the result is in the arena. */
typedef struct peering_context_relayed *(*peering_context_relay_fn)(struct im_worker *w,
                                                                    const Peering__Item *item,
                                                                    struct arena *arena);

struct peering_context {
    struct loop *loop;
    struct im *im;
    struct im_worker *worker;
    const struct statedb_view *view;
    const struct node_config *node;
    struct peering_uploads *uploads; /* NULL: no file upload, or not the listener's worker */
    peering_context_relay_fn convert_relayed;
    uint64_t node_id;
    uint64_t outage_ms, expiry_ms; /* the settings peering.* */
    uint32_t queue_max;
    struct strbuf info; /* a packed Frame with `cluster` and the fields that accompany it */
    struct strbuf certificate, key;
    uint64_t issuer; /* read_peer_digest() of the certificate's CA */
    int64_t valid_from_s, renewal_s;
    struct metric *sent, *received, *refused, *expired;
    size_t holds;
    bool is_closing;
    void (*closed)(void *arg);
    void *closed_arg;
};

/* Connections and proposals keep the service open. The last release after closing has begun
 * calls closed(). */
void peering_context_hold(struct peering_context *c);
void peering_context_release(struct peering_context *c);

/* done is called exactly once, asynchronously. */
void peering_context_propose(struct peering_context *c, Store__PeerChange *change,
                             commit_send_fn done, void *arg);

/* Fills in the settings under which an inbound item is applied. They borrow `secret`. */
void peering_context_limits(const struct im_worker *w, const Peering__Item *item,
                            uint8_t secret[APPLY_ROOM_SECRET_SIZE],
                            Store__PeerLimits *ret_limits);

/* Issues this node a certificate from the cluster's peering CA if it has none from that CA, or
 * it is due for renewal or dated in the future. Returns whether there is a new one. */
bool peering_context_renew(struct peering_context *c, const Store__PeeringRow *identity);

/* A TLS context that trusts these CAs (PEM). The caller frees it. NULL after a logged error. */
struct tls_context *peering_context_tls(const struct peering_context *c, struct span trusted,
                                        bool is_client);
/* The same for a connection to this peer. */
struct tls_context *peering_context_client_tls(const struct peering_context *c,
                                               const Store__PeerRow *row);
