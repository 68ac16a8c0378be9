/* SPDX-License-Identifier: Apache-2.0 */
/* Published items and their nodes (PEP, vCard, private XML). Payloads are opaque. All steps of
 * a command are validated against the state before it, then all are applied. */
#pragma once

#include "base/util/span.h"
#include "presenced/store/v1/store.pb-c.h"

struct apply;

enum {
    APPLY_ITEM_NAME_MAX = 1023,        /* bytes of a node name or an item id */
    APPLY_ITEM_STEPS_MAX = 4096,       /* steps per command */
    APPLY_ITEM_SUBSCRIBERS_MAX = 1000, /* per node, besides presence subscribers */
    APPLY_ITEM_FEDERATED_MAX = 250,    /* of these, users of other servers */
    APPLY_ITEM_FEDERATED_PER_DOMAIN_MAX = 50,
    APPLY_ITEM_FEDERATED_SIZE_MAX = 512, /* bytes of such a user's address */
    APPLY_ITEM_NUMBER_SHIFT = 16,        /* item number: log index << 16 | step */
};

/* ItemOptions.fields: the options that are set. */
enum apply_item_field {
    APPLY_ITEM_ACCESS = 1U << 2,
    APPLY_ITEM_ITEMS_MAX = 1U << 3,
    APPLY_ITEM_VOLATILE = 1U << 4,
    APPLY_ITEM_LAST = 1U << 5,
    APPLY_ITEM_RETRACT_QUIET = 1U << 6,
    APPLY_ITEM_DELETE_QUIET = 1U << 7,
    APPLY_ITEM_CONFIGURE_NOTIFIED = 1U << 8,
    APPLY_ITEM_GROUPS = 1U << 9,
    APPLY_ITEM_TITLE = 1U << 10,
    APPLY_ITEM_TYPE = 1U << 11,
    /* Level 2. The option is set, and its value, which a stored node keeps: notifications have
     * no payload. */
    APPLY_ITEM_PAYLOADS = 1U << 12,
    APPLY_ITEM_OMITS_PAYLOADS = 1U << 13,
};

void apply_item_change(struct apply *a, const Store__ItemsChange *c);

void apply_item_subscribe(struct apply *a, const Store__ItemSubscribe *c);

/* Checks and applies the steps for c->user, without authorizing the requester. They count
 * against the quota of payer. Returns false, with the outcome set, if nothing was changed. */
bool apply_item_steps(struct apply *a, const Store__ItemsChange *c, struct span payer);
/* Adds nodes and payload bytes to the usage of a quota. */
void apply_item_charge(struct apply *a, struct span payer, int nodes, int64_t size);

/* The rows of a node and of an item; NULL if there is none. */
Store__ItemNodeRow *apply_item_node(struct apply *a, struct span user, const char *node);
const Store__ItemRow *apply_item_find(struct apply *a, struct span user, const char *node,
                                      const char *id);
void apply_item_node_put(struct apply *a, struct span user, const char *node,
                         const Store__ItemNodeRow *row);

/* Adds or removes the index rows by which a rename finds a node's subscribers. */
void apply_item_index_node(struct apply *a, struct span owner, struct span node, bool is_added);
/* The same for all nodes of the owner. */
void apply_item_index(struct apply *a, struct span owner, bool is_added);

/* Gives a user's subscriptions to the new address, or with SPAN_NONE ends them. */
void apply_item_rename_subscriber(struct apply *a, struct span from, struct span to);

/* Removes all nodes and items of a user. */
void apply_item_forget(struct apply *a, struct span user);
