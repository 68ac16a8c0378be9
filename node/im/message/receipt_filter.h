/* SPDX-License-Identifier: Apache-2.0 */
/* Gives a session only one copy of a receipt that was relayed and then also stored
 * (receipt_relay.h). The first copy to arrive stands for the other. The inbox row is deleted
 * once the client has confirmed that copy. The filter is not mirrored, so a client that has
 * failed over may get both.
 *
 * Threads: the session's worker. */
#pragma once

#include <stddef.h>

#include "base/util/list.h"

struct outbound_queue_item;
struct packet;
struct session;

/* A confirmed copy is forgotten after this time, or when so many are known. */
enum { RECEIPT_FILTER_KEEP_MS = 30000, RECEIPT_FILTER_COUNT_MAX = 1024 };

/* A zeroed struct is valid. */
struct receipt_filter {
    TAILQ_HEAD(, receipt_filter_entry) entries; /* the oldest first */
    size_t count;
};

/* A relayed copy is about to be queued as this item. Returns false if the stored one came
 * first. */
bool receipt_filter_relayed(struct session *s, const struct packet *p,
                            struct outbound_queue_item *item);

/* Any stored message is about to be queued. Returns true if the session has its relayed copy.
 */
bool receipt_filter_stored(struct session *s, const struct packet *p);

/* The client has confirmed any item. */
void receipt_filter_confirmed(struct session *s, const struct outbound_queue_item *item);

/* The session ends. Returns whether an inbox row was released. */
bool receipt_filter_done(struct session *s);
