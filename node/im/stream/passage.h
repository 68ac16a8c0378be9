/* SPDX-License-Identifier: Apache-2.0 */
/* Ordering barrier (rules.md: M2). Transient stanzas use node links and persistent messages use
 * the Raft log, so a message could reach the recipient's node before an earlier transient
 * stanza. A message is therefore delayed until that node has acknowledged the sender's recent
 * transient stanzas to the same JID, which are then delivered first (feed.h, inlet.h).
 *
 * The barrier request follows the transient stanza along its path and returns when the other
 * nodes have acknowledged everything sent to them. The wait lasts at most PASSAGE_MS. It is
 * skipped if the sender has sent nothing transient for that long, and for slower nodes
 * (outlet_wait()).
 *
 * Threads: the given worker. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/util/span.h"

struct im_worker;
struct passage;

enum {
    PASSAGE_MS = 1000,
    PASSAGE_SLOTS = 16, /* a hash collision only costs an unnecessary barrier */
};

/* When a sender last sent a transient stanza, by recipient JID. A zeroed struct is valid. */
struct passage_log {
    uint32_t said_ms[PASSAGE_SLOTS]; /* 0: never */
    uint32_t shown_ms;               /* the same for copies to the sender's other clients */
};

/* Records a transient stanza to the bare JID. is_shown: the sender's other clients get a
 * copy. */
void passage_said(struct passage_log *log, const struct im_worker *w, struct span to,
                  bool is_shown);

/* The wait of one persistent stanza. Embed it, zeroed, and set over(). */
struct passage_wait {
    void (*over)(struct passage_wait *wait); /* the wait has ended */
    struct passage *out;                     /* the outstanding barrier request */
    bool is_over;
};

/* Returns true if the stanza must wait. over() is then called once, asynchronously, unless
 * passage_forget() comes first. own: the sender's bare JID if its other clients get a copy,
 * otherwise SPAN_NONE. */
bool passage_holds(struct passage_wait *wait, const struct passage_log *log,
                   struct im_worker *w, struct span own, struct span to);
void passage_forget(struct passage_wait *wait);
