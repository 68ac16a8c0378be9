/* SPDX-License-Identifier: Apache-2.0 */
/* Privileges at a node of the publish-subscribe service (XEP-0060, 4.1 and 4.5). `user` is a
 * bare JID. Pure. */
#pragma once

#include "base/util/span.h"
#include "presenced/store/v1/store.pb-c.h"
#include "replication/apply/refusal.h"

#define PUBSUB_PRIVILEGE(name) STORE__PUBSUB_AFFILIATION__PUBSUB_##name

Store__PubsubAffiliation pubsub_privilege_of(const Store__ItemNodeRow *node, struct span user);

/* The number of the user's subscriptions, by bare or full JID. */
size_t pubsub_privilege_subscriptions(const Store__ItemNodeRow *node, struct span user);

/* Why the user may not subscribe or retrieve items: "forbidden" or "closed-node", or none. */
enum refusal pubsub_privilege_read_refusal(const Store__ItemNodeRow *node, struct span user);

bool pubsub_privilege_may_publish(const Store__ItemNodeRow *node, struct span user);
