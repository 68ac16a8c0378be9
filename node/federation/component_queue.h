/* SPDX-License-Identifier: Apache-2.0 */
/* Writes the replicated queue of a component (apply_component.h) to its active connection.
 * Delivery is at least once: the next connection may get the last items again.
 *
 * Threads: the given worker. */
#pragma once

#include "base/util/hashmap.h"

struct component_queue;
struct im_worker;
struct remote_outbox;
struct stream_channel;

enum { COMPONENT_QUEUE_AWAY_MS = 60000 };

/* w: the domain's worker. The rest is borrowed until it is closed. */
struct component_queue *component_queue_open(struct im_worker *w, const char *domain,
                                             struct stream_channel *channel,
                                             struct remote_outbox *outbox);
void component_queue_close(struct component_queue *q);

/* Writes the new items. Call it before writing any other stanza, which must not overtake them.
 */
void component_queue_flush(struct component_queue *q);

/* Takes the ID of the component's result or error. Returns whether it answers the ping by which
 * this queue and the outbox learn what the component has read (xmpp.component_ping). */
bool component_queue_answered(struct component_queue *q, struct span id);

/* Call regularly on one worker. The leader removes the occupants of components that have been
 * disconnected for COMPONENT_QUEUE_AWAY_MS. away holds its state, and is empty after a call
 * without is_leader. Returns whether any component is configured. */
bool component_queue_watch(struct im_worker *w, struct hashmap *away, bool is_leader);
