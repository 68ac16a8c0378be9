/* SPDX-License-Identifier: Apache-2.0 */
/* Passes stanzas from other servers on, in the order of each sender.
 *
 * Messages to store, subscriptions, room requests and the traffic of other servers' rooms go
 * through the Raft log. A transient stanza waits until its sender's earlier ones are committed.
 * A failed proposal is repeated for federation.expiry, because the other server considers the
 * stanza delivered.
 *
 * Threads: the service's worker. */
#pragma once

#include "base/event/wheel.h"
#include "node/federation/federation_context.h"

enum {
    FEDERATION_INBOX_SLOTS =
        1024, /* senders are hashed to slots; a collision only causes a delay */
    FEDERATION_INBOX_COUNT_MAX = 2048,
    FEDERATION_INBOX_SIZE_MAX = 16 << 20,
};

struct federation_op;

/* Initialize context, resumed and arg; zero the rest. */
struct federation_inbox {
    struct federation_context *context;
    void (*resumed)(void *arg); /* the full inbox has drained to half */
    void *arg;
    struct federation_op *first, *last;
    struct federation_op *next; /* the first that is not started */
    size_t count, size;
    uint32_t added_count; /* wraps */
    uint32_t busy[FEDERATION_INBOX_SLOTS], deferred[FEDERATION_INBOX_SLOTS];
    uint64_t last_index;  /* log index of the last answered proposal */
    struct strbuf spread; /* concatenated packed frames for all nodes */
    struct wheel_timer retry;
    bool was_full;
};

enum federation_inbox_class {
    FEDERATION_INBOX_TRANSIENT,
    FEDERATION_INBOX_DURABLE,
    FEDERATION_INBOX_ADDRESSED, /* durable, but only for the session with the full JID */
};

/* Lets the state machine detect a resent message (apply_federation.h). */
struct federation_inbox_origin {
    uint64_t digest; /* 0: it cannot be recognized */
    uint32_t stream; /* random */
    uint64_t home;   /* the peer that a relayed stanza is for */
};

/* Copies the item. sender: the bare JID. */
void federation_inbox_add(struct federation_inbox *inbox, Peering__Item *item,
                          struct span sender, enum federation_inbox_class class,
                          struct federation_inbox_origin origin);

/* Call after a batch of additions. */
void federation_inbox_flush(struct federation_inbox *inbox);

bool federation_inbox_is_full(struct federation_inbox *inbox);

/* The service is closing: failed proposals are no longer retried. */
void federation_inbox_stop(struct federation_inbox *inbox);
