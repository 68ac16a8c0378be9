/* SPDX-License-Identifier: Apache-2.0 */
/* Notifications of the publish-subscribe service (XEP-0060, 7.1.2). Every worker reads the
 * change from its own feed and notifies the subscribers that it serves: the available resources
 * of a bare JID, or the resource of a full JID. Nothing is stored for offline subscribers.
 *
 * Threads: the given worker, or that of the session. */
#pragma once

#include <stdint.h>

#include "presenced/store/v1/store.pb-c.h"

struct im_worker;
struct session;

/* Whether an ITEM row of the change feed concerns the service instead of an account. */
bool pubsub_notify_is_for(const Store__FeedRow *row);

void pubsub_notify_changed(struct im_worker *w, const Store__FeedRow *row);

/* The session resumes on this node. Sends the events after a log index that it has missed. */
void pubsub_notify_take_over(struct session *s, uint64_t after_index);
