/* SPDX-License-Identifier: Apache-2.0 */
/* Writes the replicated queue of a component (apply_component.h) to its active connection.
 * Delivery is at least once: the next connection may get the last items again.
 *
 * Releases before 0.5.0 stored users' messages in the inbox of the component's domain. Any that
 * are left there are written first.
 *
 * Threads: the given worker. */
#pragma once

#include "base/util/hashmap.h"

struct component_queue;
struct im_worker;

enum { COMPONENT_QUEUE_AWAY_MS = 60000 };

/* w: the domain's worker. The rest is borrowed until it is closed. */
struct component_queue *component_queue_open(struct im_worker *w, const char *domain,
                                             void (*write)(void *arg, struct span stanzas),
                                             void *arg);
void component_queue_close(struct component_queue *q);

/* Writes the new items up to the position of the change feed. Call it before writing any other
 * stanza, which must not overtake them.
 */
void component_queue_flush(struct component_queue *q);

/* Takes the ID of the component's result or error. Returns whether it answers the ping by which
 * the queue learns what the component has read. */
bool component_queue_answered(struct component_queue *q, struct span id);

/* Call regularly on one worker. The leader removes the occupants of components that have been
 * disconnected for COMPONENT_QUEUE_AWAY_MS. away holds its state, and is empty after a call
 * without is_leader. Returns whether any component is configured. */
bool component_queue_watch(struct im_worker *w, struct hashmap *away, bool is_leader);
