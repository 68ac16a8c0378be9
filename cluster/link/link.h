/* SPDX-License-Identifier: Apache-2.0 */
/* A persistent outgoing connection to one other node.
 *
 * It connects, sends Hello (link_hello.h) and is then up. When the connection ends it
 * reconnects with a backoff of up to LINK_PAUSE_MAX_MS, randomized so that returning nodes do
 * not all connect at once.
 *
 * Messages of one loop iteration are batched. Urgent messages overtake queued ordinary ones;
 * each class keeps its order. When the link goes down, any sent message may be lost, and users
 * start over when it is up again. While LINK_QUEUE_MAX bytes are queued for a slow node, new
 * messages are refused and the queue is kept: otherwise a sender that resends everything after
 * a loss could never get past the queue's length.
 *
 * Threads: the loop's own thread only. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/event/loop.h"
#include "base/sys/prng.h"
#include "cluster/link/link_batch.h"
#include "cluster/link/link_hello.h"
#include "cluster/link/node_call.h"

struct link; /* opaque */
struct tls_context;

enum {
    LINK_QUEUE_MAX = 8 * 1024 * 1024, /* bytes */
    LINK_PAUSE_MIN_MS = 100,
    LINK_PAUSE_MAX_MS = 5000,
    LINK_HELLO_TIMEOUT_MS = 5000, /* timeout for the reply to Hello */
};

/* How the reason begins if the address is another member's. */
#define LINK_OTHER_NODE "another node answers at that address"

enum link_class { LINK_URGENT, LINK_ORDINARY, LINK_CLASSES };

/* Shared by all links of a node; borrowed as long as any link is open. */
struct link_home {
    struct loop *loop;
    struct tls_context *tls; /* NULL: no credentials yet, so links do not dial */
    const struct link_hello_self *self;
    struct prng *prng;
    uint32_t ping_ms, silent_ms; /* 0: the defaults of node_client.h */
    /* rc and why are set when the link is down; why is a human-readable phrase. A link that was
     * never up also reports each failure. Never called from inside link_*(). */
    void (*changed)(struct link *link, bool is_up, int rc, const char *why, void *arg);
    void *arg;
};

/* Connects in a later loop iteration. addresses are copied; 1 to DIAL_ADDRESSES_MAX. */
struct link *link_open(const struct link_home *home, uint64_t peer_id,
                       const char *const *addresses, size_t count, uint16_t port);

/* Stops events; pending calls still complete. The link frees itself. NULL is fine. */
void link_close(struct link *l);

/* Replaces the connection, if there is one. NULL is fine. */
void link_reconnect(struct link *l);

uint64_t link_peer(const struct link *l);
bool link_is_up(const struct link *l);

/* The IP address and port of a link that is up; otherwise NULL. Borrowed. */
const char *link_address(const struct link *l, uint16_t *ret_port);

/* Sets the addresses for future connections; an open connection is kept. If they differ, the
 * backoff and an unanswered dial end at once. */
void link_set_addresses(struct link *l, const char *const *addresses, size_t count,
                        uint16_t port);

/* Returns 0; ERR_CLOSED: the link is down; ERR_FULL: the queue is full; ERR_TOO_BIG: more than
 * LINK_BATCH_MESSAGE_MAX. */
int link_send(struct link *l, enum link_class class, enum link_batch_channel channel,
              struct span message);

/* Starts an RPC to the node. */
void link_ask(struct link *l, struct node_call *call);

/* Ends the current backoff, because the node seems to be back. */
void link_hurry(struct link *l);
