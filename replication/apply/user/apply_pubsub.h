/* SPDX-License-Identifier: Apache-2.0 */
/* Nodes of the publish-subscribe service (XEP-0060). They are stored like PEP nodes
 * (apply_item.h), under the service's JID, and count against the quota of their creator. A
 * subscription ends when its user loses access, so every subscriber may be notified.
 *
 * Besides the outcomes of apply_item.h, REFUSED: "forbidden", "closed-node", "not-subscribed",
 * "too-many-subscriptions", "too-many-affiliations", "last-owner". */
#pragma once

#include "base/util/span.h"
#include "presenced/store/v1/store.pb-c.h"

struct apply;

/* The service is at pubsub.DOMAIN. */
#define APPLY_PUBSUB_SERVICE "pubsub."

enum {
    APPLY_PUBSUB_LIST_MAX = 1000,            /* affiliations, and subscriptions, per node */
    APPLY_PUBSUB_OWN_SUBSCRIPTIONS_MAX = 20, /* per node and user */
};

/* c->pubsub is set, and c->user is the requester. */
void apply_pubsub_change(struct apply *a, const Store__ItemsChange *c);

/* Removes a deleted user from all nodes. A node without another owner is deleted. */
void apply_pubsub_forget(struct apply *a, struct span user);

/* Whether that would delete a node. */
bool apply_pubsub_is_last_owner(struct apply *a, const char *user);

/* Gives a user's nodes, affiliations and subscriptions to the new address. */
void apply_pubsub_rename(struct apply *a, struct span from, struct span to);

/* Restores a PUBSUB part of a removal for this user. Returns false if the node is gone, or
 * another one has its name. */
bool apply_pubsub_restore(struct apply *a, char *user, const Store__RemovalPart *part);
