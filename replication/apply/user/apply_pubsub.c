/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/user/apply_pubsub.h"

#include "base/util/cleanup.h"
#include "proto/rpc/rpc_message.h"
#include "replication/apply/apply.h"
#include "replication/apply/user/apply_address.h"
#include "replication/apply/user/apply_item.h"
#include "replication/apply/user/pubsub_lookup.h"
#include "replication/apply/user/pubsub_privilege.h"

/* A node that a command changes. The row is written when all checks have passed. */
struct pubsub_node {
    char *service, *name;
    Store__ItemNodeRow *row; /* NULL: the node does not exist */
};

/* ---- Rows ------------------------------------------------------------------------------- */

static struct pubsub_node pubsub_node_find(struct apply *a, char *name)
{
    const struct span service = pubsub_lookup_service(a);

    return (struct pubsub_node){apply_text(a, service), name,
                                apply_item_node(a, service, name)};
}

/* Updates the index by which apply_pubsub_forget() finds a user's nodes. */
static void pubsub_node_index(struct apply *a, const struct pubsub_node *node,
                              const char *address)
{
    const struct span user = address_bare_of(span_text(address));
    const Store__ItemNodeRow *row = node->row;

    keyspace_mention(&a->key, a->group, user, KEYSPACE_MENTION_PUBSUB, span_text(node->name));
    if (row && (span_is(user, row->creator) || pubsub_privilege_subscriptions(row, user) ||
                pubsub_privilege_of(row, user) != PUBSUB_PRIVILEGE(NONE)))
        apply_put_bytes(a, KEYSPACE_MENTIONS, SPAN(""));
    else
        apply_delete(a, KEYSPACE_MENTIONS);
}

/* Updates the index for every user in a former version of the row. */
static void pubsub_node_reindex(struct apply *a, const struct pubsub_node *node,
                                const Store__ItemNodeRow *former)
{
    pubsub_node_index(a, node, former->creator);
    for (size_t i = 0; i < former->n_members; i++)
        pubsub_node_index(a, node, former->members[i]->address);
    for (size_t i = 0; i < former->options->n_subscribers; i++)
        pubsub_node_index(a, node, former->options->subscribers[i]);
}

/* A copy of an array of pointers with space for one more. */
static void *pubsub_list_grown(struct apply *a, const void *list, size_t count)
{
    void *grown = arena_zeroed(a->arena, (count + 1) * sizeof(void *));

    if (count)
        memcpy(grown, list, count * sizeof(void *));
    return grown;
}

/* ---- Subscriptions ---------------------------------------------------------------------- */

/* Returns whether the address was subscribed. */
static bool pubsub_cancel(Store__ItemOptions *o, const char *address)
{
    for (size_t i = 0; i < o->n_subscribers; i++)
        if (strcmp(o->subscribers[i], address) == 0) {
            o->subscribers[i] = o->subscribers[--o->n_subscribers];
            return true;
        }
    return false;
}

/* Ends the subscriptions of users without access, and those of `removed`. */
static void pubsub_prune(struct apply *a, const struct pubsub_node *node, struct span removed)
{
    Store__ItemOptions *o = node->row->options;

    for (size_t i = o->n_subscribers; i-- > 0;) {
        const char *address = o->subscribers[i];
        const struct span user = address_bare_of(span_text(address));
        if (span_equal(user, removed) || pubsub_privilege_read_refusal(node->row, user)) {
            o->subscribers[i] = o->subscribers[--o->n_subscribers];
            pubsub_node_index(a, node, address);
        }
    }
}

static enum refusal pubsub_set_subscription(struct apply *a, Store__ItemNodeRow *row,
                                            const Store__PubsubSubscription *s, bool is_managed)
{
    const struct span user = address_bare_of(span_text(s->address));
    Store__ItemOptions *o = row->options;
    const bool was_subscribed = pubsub_cancel(o, s->address);

    if (s->is_cancelled)
        return was_subscribed || is_managed ? REFUSAL_NONE : REFUSAL_NOT_SUBSCRIBED;
    enum refusal refusal = pubsub_privilege_read_refusal(row, user);
    if (refusal)
        return refusal;
    if (o->n_subscribers >= APPLY_PUBSUB_LIST_MAX ||
        pubsub_privilege_subscriptions(row, user) >= APPLY_PUBSUB_OWN_SUBSCRIPTIONS_MAX)
        return REFUSAL_TOO_MANY_SUBSCRIPTIONS;
    if (!was_subscribed)
        o->subscribers = pubsub_list_grown(a, (void *)o->subscribers, o->n_subscribers);
    o->subscribers[o->n_subscribers++] = s->address;
    return REFUSAL_NONE;
}

static enum refusal pubsub_set_subscriptions(struct apply *a, const struct pubsub_node *node,
                                             const Store__PubsubChange *c, struct span user)
{
    if (c->is_managed && pubsub_privilege_of(node->row, user) != PUBSUB_PRIVILEGE(OWNER))
        return REFUSAL_FORBIDDEN;
    for (size_t i = 0; i < c->n_subscriptions; i++) {
        const Store__PubsubSubscription *s = c->subscriptions[i];
        enum refusal refusal =
            c->is_managed || span_equal(address_bare_of(span_text(s->address)), user)
                ? pubsub_set_subscription(a, node->row, s, c->is_managed)
                : REFUSAL_FORBIDDEN;
        if (refusal)
            return refusal;
    }
    for (size_t i = 0; i < c->n_subscriptions; i++)
        pubsub_node_index(a, node, c->subscriptions[i]->address);
    return REFUSAL_NONE;
}

/* ---- Affiliations ----------------------------------------------------------------------- */

static void pubsub_affiliate(struct apply *a, Store__ItemNodeRow *row, const char *address,
                             Store__PubsubAffiliation affiliation)
{
    size_t left = 0;

    for (size_t i = 0; i < row->n_members; i++)
        if (strcmp(row->members[i]->address, address) != 0)
            row->members[left++] = row->members[i];
    row->n_members = left;
    if (affiliation == PUBSUB_PRIVILEGE(NONE))
        return;
    Store__PubsubMember *member = RPC_MESSAGE_NEW(a->arena, store__pubsub_member);
    member->address = apply_text(a, span_text(address));
    member->affiliation = affiliation;
    row->members = pubsub_list_grown(a, (void *)row->members, row->n_members);
    row->members[row->n_members++] = member;
}

/* The first owner who has an account, or NULL. */
static enum refusal pubsub_set_affiliations(struct apply *a, const struct pubsub_node *node,
                                            const Store__PubsubChange *c, struct span user)
{
    if (pubsub_privilege_of(node->row, user) != PUBSUB_PRIVILEGE(OWNER))
        return REFUSAL_FORBIDDEN;
    for (size_t i = 0; i < c->n_affiliations; i++)
        pubsub_affiliate(a, node->row, c->affiliations[i]->address,
                         c->affiliations[i]->affiliation);
    if (node->row->n_members > APPLY_PUBSUB_LIST_MAX)
        return REFUSAL_TOO_MANY_AFFILIATIONS;
    if (!pubsub_lookup_other_owner(a, node->row, ""))
        return REFUSAL_LAST_OWNER;
    pubsub_prune(a, node, SPAN_NONE);
    for (size_t i = 0; i < c->n_affiliations; i++)
        pubsub_node_index(a, node, c->affiliations[i]->address);
    return REFUSAL_NONE;
}

/* ---- Items and configuration ------------------------------------------------------------ */

/* Whether the item is the user's, and not that of an earlier holder of the address. */
static bool pubsub_is_publisher(struct apply *a, const struct pubsub_node *node,
                                const Store__ItemRow *item, struct span user)
{
    const struct span publisher = address_bare_of(span_text(item->publisher));

    if (!apply_address_has_history(a, user))
        return span_equal(publisher, user);
    keyspace_item_id(&a->key, a->group, span_text(node->service), span_text(node->name),
                     span_text(item->id));
    const uint64_t index = apply_get_number(a, KEYSPACE_ITEMS) >> APPLY_ITEM_NUMBER_SHIFT;
    const struct read_address_periods own = apply_address_own(a, user);
    for (size_t i = 0; i < own.count; i++)
        if (index > own.list[i].after && index <= own.list[i].until)
            return span_equal(publisher, own.list[i].address);
    return false;
}

/* Only owners and publishers may replace or retract the items of others. */
static bool pubsub_may_step(struct apply *a, const struct pubsub_node *node,
                            const Store__ItemStep *step, struct span user)
{
    const Store__PubsubAffiliation affiliation = pubsub_privilege_of(node->row, user);

    if (step->kind > STORE__ITEM_STEP__KIND__RETRACT)
        return step->kind == STORE__ITEM_STEP__KIND__CREATE || /* fails later with EXISTS */
               affiliation == PUBSUB_PRIVILEGE(OWNER);
    if (affiliation >= PUBSUB_PRIVILEGE(PUBLISHER))
        return true;
    const Store__ItemRow *item =
        apply_item_find(a, span_text(node->service), node->name, step->item);
    return pubsub_privilege_may_publish(node->row, user) &&
           (!item || pubsub_is_publisher(a, node, item, user));
}

static enum refusal pubsub_steps_refusal(struct apply *a, const struct pubsub_node *node,
                                         const Store__ItemsChange *c)
{
    const Store__PubsubChange *p = c->pubsub;

    if (!node->row)
        return p->nodes_max && apply_counters(a, span_text(node->service))->item_node_count >=
                                   p->nodes_max
                   ? REFUSAL_TOO_MANY_NODES
                   : REFUSAL_NONE;
    for (size_t i = 0; i < c->n_steps; i++)
        if (!pubsub_may_step(a, node, c->steps[i], span_text(c->user)))
            return REFUSAL_FORBIDDEN;
    return c->steps[0]->kind == STORE__ITEM_STEP__KIND__PUBLISH && p->has_publish_model &&
                   p->publish_model != node->row->publish_model
               ? REFUSAL_PRECONDITION
               : REFUSAL_NONE;
}

/* Applies the steps, and reads the node's row again. False if they were refused. */
static bool pubsub_run_steps(struct apply *a, struct pubsub_node *node,
                             Store__ItemsChange steps)
{
    const Store__ItemNodeRow *former = node->row;
    const struct span service = span_text(node->service);
    const struct span payer = span_text(former ? former->creator : steps.user);

    steps.user = node->service;
    if (!apply_item_steps(a, &steps, payer))
        return false;
    node->row = apply_item_node(a, service, node->name);
    if (!former != !node->row)
        apply_item_charge(a, service, former ? -1 : 1, 0);
    if (former && !node->row)
        pubsub_node_reindex(a, node, former);
    return true;
}

static void pubsub_apply_steps(struct apply *a, struct pubsub_node *node,
                               const Store__ItemsChange *c)
{
    const bool is_new = !node->row;

    if (!pubsub_run_steps(a, node, *c) || !node->row ||
        (!is_new && c->steps[0]->kind != STORE__ITEM_STEP__KIND__CONFIGURE))
        return;
    if (c->pubsub->has_publish_model)
        node->row->publish_model = c->pubsub->publish_model;
    if (is_new) {
        node->row->creator = c->user;
        node->row->created_us = a->stamp_us;
        pubsub_affiliate(a, node->row, c->user, PUBSUB_PRIVILEGE(OWNER));
        pubsub_node_index(a, node, c->user);
    }
    pubsub_prune(a, node, SPAN_NONE);
    apply_item_node_put(a, span_text(node->service), node->name, node->row);
}

/* ---- Commands --------------------------------------------------------------------------- */

static bool pubsub_is_well_formed(const Store__ItemsChange *c)
{
    const Store__PubsubChange *p = c->pubsub;
    bool is_good = p->node[0] && strlen(p->node) <= APPLY_ITEM_NAME_MAX && !c->person &&
                   (c->n_steps > 0) + (p->n_affiliations > 0) + (p->n_subscriptions > 0) == 1 &&
                   p->n_affiliations + p->n_subscriptions <= APPLY_PUBSUB_LIST_MAX;

    for (size_t i = 0; is_good && i < c->n_steps; i++) /* only item steps may be batched */
        is_good = strcmp(c->steps[i]->node, p->node) == 0 &&
                  (i == 0 || (c->steps[i]->kind == c->steps[0]->kind &&
                              c->steps[i]->kind <= STORE__ITEM_STEP__KIND__RETRACT));
    for (size_t i = 0; is_good && i < p->n_affiliations; i++)
        is_good = apply_is_bare(span_text(p->affiliations[i]->address)) &&
                  (unsigned)p->affiliations[i]->affiliation <= PUBSUB_PRIVILEGE(OWNER);
    for (size_t i = 0; is_good && i < p->n_subscriptions; i++)
        is_good = apply_is_address(span_text(p->subscriptions[i]->address));
    return is_good;
}

void apply_pubsub_change(struct apply *a, const Store__ItemsChange *c)
{
    const Store__PubsubChange *p = c->pubsub;
    const struct span user = span_text(c->user);

    if (!pubsub_is_well_formed(c)) {
        apply_outcome(a, STORE__RESULT__OUTCOME__MALFORMED);
        return;
    }
    struct pubsub_node node = pubsub_node_find(a, p->node);
    const bool is_creation = c->n_steps && c->steps[0]->kind == STORE__ITEM_STEP__KIND__CREATE;
    if (!apply_has_user(a, user) || (!node.row && !is_creation)) {
        apply_outcome(a, STORE__RESULT__OUTCOME__NOT_FOUND);
        return;
    }
    enum refusal refusal = c->n_steps          ? pubsub_steps_refusal(a, &node, c)
                           : p->n_affiliations ? pubsub_set_affiliations(a, &node, p, user)
                                               : pubsub_set_subscriptions(a, &node, p, user);
    if (refusal)
        apply_refuse(a, refusal);
    else if (c->n_steps)
        pubsub_apply_steps(a, &node, c);
    else
        apply_item_node_put(a, span_text(node.service), node.name, node.row);
}

static void pubsub_delete_orphan(struct apply *a, struct pubsub_node *node)
{
    Store__ItemStep step = STORE__ITEM_STEP__INIT;
    Store__ItemStep *steps[] = {&step};
    Store__ItemsChange change = STORE__ITEMS_CHANGE__INIT;

    step.kind = STORE__ITEM_STEP__KIND__DELETE;
    step.node = node->name;
    change.steps = steps;
    change.n_steps = 1;
    (void)pubsub_run_steps(a, node, change);
}

static void pubsub_forget_in(struct apply *a, struct pubsub_node *node, char *user)
{
    Store__ItemNodeRow *row = node->row;

    pubsub_affiliate(a, row, user, PUBSUB_PRIVILEGE(NONE));
    char *successor = pubsub_lookup_other_owner(a, row, "");
    if (!successor) {
        pubsub_delete_orphan(a, node);
        return;
    }
    if (strcmp(row->creator, user) == 0) {
        row->creator = successor;
        apply_item_charge(a, span_text(successor), 1, (int64_t)row->size);
    }
    pubsub_prune(a, node, span_text(user));
    apply_item_node_put(a, span_text(node->service), node->name, row);
}

void apply_pubsub_forget(struct apply *a, struct span user)
{
    keyspace_text(&a->key, a->group, user);
    strbuf_add_byte(&a->key, KEYSPACE_MENTION_PUBSUB);
    const struct apply_list rows = apply_list_prefix(a, KEYSPACE_MENTIONS, SIZE_MAX);

    for (size_t i = 0; i < rows.count; i++) {
        const struct span name = span_from(keyspace_text_at(rows.rows[i].key, 1), 1);
        struct pubsub_node node = pubsub_node_find(a, apply_text(a, name));
        if (node.row)
            pubsub_forget_in(a, &node, apply_text(a, user));
        apply_delete_key(a, KEYSPACE_MENTIONS, rows.rows[i].key);
    }
}

bool apply_pubsub_is_last_owner(struct apply *a, const char *user)
{
    keyspace_text(&a->key, a->group, span_text(user));
    strbuf_add_byte(&a->key, KEYSPACE_MENTION_PUBSUB);
    const struct apply_list rows = apply_list_prefix(a, KEYSPACE_MENTIONS, SIZE_MAX);

    for (size_t i = 0; i < rows.count; i++) {
        const struct span name = span_from(keyspace_text_at(rows.rows[i].key, 1), 1);
        const struct pubsub_node node = pubsub_node_find(a, apply_text(a, name));
        if (node.row && !pubsub_lookup_other_owner(a, node.row, user))
            return true;
    }
    return false;
}

/* All subscriptions of the user become one of the new bare JID. */
static void pubsub_rename_in(struct apply *a, const struct pubsub_node *node, char *from,
                             char *to)
{
    Store__ItemNodeRow *row = node->row;
    Store__ItemOptions *o = row->options;
    const Store__PubsubAffiliation affiliation = pubsub_privilege_of(row, span_text(from));
    const bool was_subscribed = pubsub_privilege_subscriptions(row, span_text(from)) > 0;

    pubsub_affiliate(a, row, from, PUBSUB_PRIVILEGE(NONE));
    if (affiliation != PUBSUB_PRIVILEGE(NONE))
        pubsub_affiliate(a, row, to, affiliation);
    if (strcmp(row->creator, from) == 0)
        row->creator = to;
    pubsub_prune(a, node, span_text(from));
    if (was_subscribed && !pubsub_privilege_read_refusal(row, span_text(to))) {
        (void)pubsub_cancel(o, to);
        o->subscribers[o->n_subscribers++] = to; /* in the place of a pruned one */
    }
    apply_item_node_put(a, span_text(node->service), node->name, row);
    pubsub_node_index(a, node, to);
}

void apply_pubsub_rename(struct apply *a, struct span from, struct span to)
{
    keyspace_text(&a->key, a->group, from);
    strbuf_add_byte(&a->key, KEYSPACE_MENTION_PUBSUB);
    const struct apply_list rows = apply_list_prefix(a, KEYSPACE_MENTIONS, SIZE_MAX);

    for (size_t i = 0; i < rows.count; i++) {
        const struct span name = span_from(keyspace_text_at(rows.rows[i].key, 1), 1);
        const struct pubsub_node node = pubsub_node_find(a, apply_text(a, name));
        if (node.row)
            pubsub_rename_in(a, &node, apply_text(a, from), apply_text(a, to));
        apply_delete_key(a, KEYSPACE_MENTIONS, rows.rows[i].key);
    }
}

/* The members and subscribers return as parts of their own. */
static void pubsub_restore_node(struct apply *a, struct pubsub_node *node, char *user,
                                struct span saved)
{
    node->row = APPLY_UNPACK(a, saved, store__item_node_row);
    if (!node->row)
        return;
    node->row->creator = user;
    node->row->n_members = node->row->options->n_subscribers = 0;
    apply_item_charge(a, span_text(user), 1, (int64_t)node->row->size);
    apply_item_charge(a, span_text(node->service), 1, 0);
}

bool apply_pubsub_restore(struct apply *a, char *user, const Store__RemovalPart *part)
{
    const struct span value = span_of(part->value.data, part->value.len);
    Store__PubsubSubscription subscription = STORE__PUBSUB_SUBSCRIPTION__INIT;
    struct pubsub_node node = pubsub_node_find(a, part->name);

    if (!node.row && part->kind == STORE__REMOVAL_PART__KIND__PUBSUB_NODE)
        pubsub_restore_node(a, &node, user, value);
    if (!node.row || node.row->created_us != part->number)
        return false;
    if (part->kind == STORE__REMOVAL_PART__KIND__PUBSUB_ITEM) {
        if (strcmp(node.row->creator, user) != 0) /* it got another owner after a backup */
            return true;
        keyspace_text(&a->key, a->group, span_text(node.service));
        strbuf_add(&a->key, span_of(part->key.data, part->key.len));
        apply_put_bytes(a, KEYSPACE_ITEMS, value);
        return true;
    }
    if (pubsub_privilege_of(node.row, span_text(user)) == PUBSUB_PRIVILEGE(NONE))
        pubsub_affiliate(a, node.row, user, part->affiliation);
    subscription.address = user;
    if (part->is_subscribed)
        (void)pubsub_set_subscription(a, node.row, &subscription, true);
    apply_item_node_put(a, span_text(node.service), node.name, node.row);
    pubsub_node_index(a, &node, user);
    return true;
}
