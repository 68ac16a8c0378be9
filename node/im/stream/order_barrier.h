/* SPDX-License-Identifier: Apache-2.0 */
/* Ordering barrier (rules.md: M2). Transient stanzas use node links and persistent messages use
 * the Raft log, so a message could reach the recipient's node before an earlier transient
 * stanza. A message is therefore delayed until that node has acknowledged the sender's recent
 * transient stanzas to the same JID, which are then delivered first (feed.h, live_receive.h).
 *
 * The barrier request follows the transient stanza along its path and returns when the other
 * nodes have acknowledged everything sent to them. The wait lasts at most ORDER_BARRIER_MS. It
 * is skipped if the sender has sent nothing transient for that long, and for slower nodes
 * (live_send_wait()).
 *
 * A message to a peer cluster or a federated domain always waits for the worker of that link,
 * which reads its queue from the store and not through the change feed.
 *
 * Threads: the given worker. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"

struct im_worker;
struct order_barrier;

enum {
    ORDER_BARRIER_MS = 1000,
    ORDER_BARRIER_SLOTS = 16, /* a hash collision only costs an unnecessary barrier */
};

/* When a sender last sent a transient stanza, by recipient JID. A zeroed struct is valid. */
struct order_barrier_log {
    uint32_t sent_ms[ORDER_BARRIER_SLOTS]; /* 0: never */
    uint32_t shown_ms; /* the same for copies to the sender's other clients */
};

/* Records a transient stanza to the bare JID. is_shown: the sender's other clients get a
 * copy. */
void order_barrier_record(struct order_barrier_log *log, const struct im_worker *w,
                          struct span to, bool is_shown);

/* The wait of one persistent stanza. Embed it, zeroed, and set over(). */
struct order_barrier_wait {
    void (*over)(struct order_barrier_wait *wait); /* the wait has ended */
    struct order_barrier *out;                     /* the outstanding barrier request */
    bool is_over;
};

/* Returns true if the stanza must wait. over() is then called once, asynchronously, unless
 * order_barrier_forget() comes first. own: the sender's bare JID if its other clients get a
 * copy, otherwise SPAN_NONE. */
bool order_barrier_holds(struct order_barrier_wait *wait, const struct order_barrier_log *log,
                         struct im_worker *w, struct span own, struct span to);
void order_barrier_forget(struct order_barrier_wait *wait);
