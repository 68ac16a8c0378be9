/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/user/apply_item.h"

#include "base/util/cleanup.h"
#include "proto/rpc/rpc_message.h"
#include "replication/apply/apply.h"
#include "replication/apply/chat/apply_conversation.h"
#include "replication/apply/chat/apply_session.h"
#include "replication/apply/peer/apply_homes.h"
#include "replication/apply/user/apply_account.h"
#include "replication/apply/user/apply_pubsub.h"
#include "replication/raft/level.h"
#include "replication/raft/level_past.h"
#include "replication/read/read_conversation.h"
#include "replication/read/read_wall.h"

/* ---- Rows ------------------------------------------------------------------------------- */

Store__ItemNodeRow *apply_item_node(struct apply *a, struct span user, const char *node)
{
    keyspace_item_node(&a->key, a->group, user, KEYSPACE_ITEM_NODE, span_text(node));
    return APPLY_GET(a, KEYSPACE_ITEMS, store__item_node_row);
}

void apply_item_node_put(struct apply *a, struct span user, const char *node,
                         const Store__ItemNodeRow *row)
{
    keyspace_item_node(&a->key, a->group, user, KEYSPACE_ITEM_NODE, span_text(node));
    apply_put(a, KEYSPACE_ITEMS, &row->base);
}

/* The number of an item; 0 if it does not exist. */
static uint64_t item_number(struct apply *a, struct span user, const char *node, const char *id)
{
    keyspace_item_id(&a->key, a->group, user, span_text(node), span_text(id));
    return apply_get_number(a, KEYSPACE_ITEMS);
}

static const Store__ItemRow *item_row(struct apply *a, struct span user, const char *node,
                                      uint64_t number)
{
    keyspace_item_number(&a->key, a->group, user, span_text(node), number);
    return APPLY_GET(a, KEYSPACE_ITEMS, store__item_row);
}

const Store__ItemRow *apply_item_find(struct apply *a, struct span user, const char *node,
                                      const char *id)
{
    const uint64_t number = item_number(a, user, node, id);
    return number ? item_row(a, user, node, number) : NULL;
}

/* The maximum number of items in a node. */
static uint32_t item_capacity(const Store__ItemsChange *c, const Store__ItemOptions *o)
{
    const uint32_t wanted = o->is_volatile || o->items_max == 0 ? 1 : o->items_max;
    return c->items_max && wanted > c->items_max ? c->items_max : wanted;
}

/* ---- Options ---------------------------------------------------------------------------- */

static bool item_same_groups(const Store__ItemOptions *one, const Store__ItemOptions *other)
{
    if (one->n_groups != other->n_groups)
        return false;
    for (size_t i = 0; i < one->n_groups; i++)
        if (strcmp(one->groups[i], other->groups[i]) != 0)
            return false;
    return true;
}

/* Copies the options that from->fields selects. Strings are shared. */
static void item_set_options(struct apply *a, Store__ItemOptions *o,
                             const Store__ItemOptions *from)
{
    if ((from->fields & APPLY_ITEM_PAYLOADS) && apply_has_level(a, LEVEL_PEP_WITHOUT_PAYLOADS))
        o->fields = from->fields & APPLY_ITEM_OMITS_PAYLOADS;
    if (from->fields & APPLY_ITEM_ACCESS)
        o->access = from->access;
    if (from->fields & APPLY_ITEM_ITEMS_MAX)
        o->items_max = from->items_max == 1 ? 0 : from->items_max;
    if (from->fields & APPLY_ITEM_VOLATILE)
        o->is_volatile = from->is_volatile;
    if (from->fields & APPLY_ITEM_LAST)
        o->last = from->last;
    if (from->fields & APPLY_ITEM_RETRACT_QUIET)
        o->is_retract_quiet = from->is_retract_quiet;
    if (from->fields & APPLY_ITEM_DELETE_QUIET)
        o->is_delete_quiet = from->is_delete_quiet;
    if (from->fields & APPLY_ITEM_CONFIGURE_NOTIFIED)
        o->is_configure_told = from->is_configure_told;
    if (from->fields & APPLY_ITEM_GROUPS) {
        o->groups = from->groups;
        o->n_groups = from->n_groups;
    }
    if (from->fields & APPLY_ITEM_TITLE)
        o->title = from->title;
    if (from->fields & APPLY_ITEM_TYPE)
        o->type = from->type;
}

/* Whether the node already has the wanted options. Title and type are descriptive and are not
 * preconditions. */
static bool item_fits(struct apply *a, const Store__ItemOptions *o,
                      const Store__ItemOptions *wanted)
{
    Store__ItemOptions after = *o;

    if (!wanted)
        return true;
    item_set_options(a, &after, wanted);
    return after.fields == o->fields && after.access == o->access &&
           after.items_max == o->items_max && after.is_volatile == o->is_volatile &&
           after.last == o->last && after.is_retract_quiet == o->is_retract_quiet &&
           after.is_delete_quiet == o->is_delete_quiet &&
           after.is_configure_told == o->is_configure_told && item_same_groups(&after, o);
}

/* ---- Checks ----------------------------------------------------------------------------- */

static bool item_is_name(const char *name)
{
    return name[0] && strlen(name) <= APPLY_ITEM_NAME_MAX;
}

static bool item_is_good(const Store__ItemsChange *c)
{
    if (c->n_steps == 0 || c->n_steps > APPLY_ITEM_STEPS_MAX)
        return false;
    for (size_t i = 0; i < c->n_steps; i++) {
        const Store__ItemStep *step = c->steps[i];
        const bool has_item = step->kind == STORE__ITEM_STEP__KIND__PUBLISH ||
                              step->kind == STORE__ITEM_STEP__KIND__RETRACT;
        if (step->kind > STORE__ITEM_STEP__KIND__DELETE || !item_is_name(step->node) ||
            (has_item && !item_is_name(step->item)))
            return false;
    }
    return !c->person || apply_account_is_person(c->person);
}

/* The owner must be a user, or a local domain if no session made the request. */
static bool item_has_owner(struct apply *a, struct span user)
{
    const bool is_cluster = !a->session && routing_domain(user).size == user.size;
    return is_cluster ? apply_is_local(a, user) : apply_has_user(a, user);
}

/* The quota usage of a command, summed while it is checked. */
struct item_sum {
    uint32_t nodes;
    uint64_t size, freed;
    const char *node; /* of the previous step */
};

/* The payload bytes that the new item replaces. In a single-item node, that is the node's whole
 * size. */
static uint64_t item_freed(struct apply *a, const Store__ItemsChange *c,
                           const Store__ItemStep *step, const Store__ItemNodeRow *node)
{
    const struct span user = span_text(c->user);

    if (item_capacity(c, node->options) == 1)
        return node->size;
    const Store__ItemRow *row = apply_item_find(a, user, step->node, step->item);
    return row ? row->payload.len : 0;
}

static bool item_check_publish(struct apply *a, const Store__ItemsChange *c,
                               const Store__ItemStep *step, struct item_sum *sum)
{
    const bool is_another = !sum->node || strcmp(sum->node, step->node) != 0;
    const Store__ItemNodeRow *node = apply_item_node(a, span_text(c->user), step->node);

    sum->size += step->payload.len;
    sum->nodes += !node && is_another;
    if (!node)
        return true;
    if (!item_fits(a, node->options, step->options)) {
        apply_refuse(a, REFUSAL_PRECONDITION);
        return false;
    }
    if (is_another || item_capacity(c, node->options) > 1)
        sum->freed += item_freed(a, c, step, node);
    return true;
}

static bool item_check_step(struct apply *a, const Store__ItemsChange *c,
                            const Store__ItemStep *step, struct item_sum *sum)
{
    const struct span user = span_text(c->user);
    bool exists = false;

    switch (step->kind) {
    case STORE__ITEM_STEP__KIND__PUBLISH:
        return item_check_publish(a, c, step, sum);
    case STORE__ITEM_STEP__KIND__CREATE:
        sum->nodes++;
        if (apply_item_node(a, user, step->node)) {
            apply_outcome(a, STORE__RESULT__OUTCOME__EXISTS);
            return false;
        }
        return true;
    case STORE__ITEM_STEP__KIND__RETRACT:
        exists = item_number(a, user, step->node, step->item) != 0;
        break;
    case STORE__ITEM_STEP__KIND__PURGE:
    case STORE__ITEM_STEP__KIND__CONFIGURE:
    case STORE__ITEM_STEP__KIND__DELETE:
    case _STORE__ITEM_STEP__KIND_IS_INT_SIZE:
        exists = apply_item_node(a, user, step->node) != NULL;
        break;
    }
    if (!exists)
        apply_outcome(a, STORE__RESULT__OUTCOME__NOT_FOUND);
    return exists;
}

static bool item_check(struct apply *a, const Store__ItemsChange *c, struct span payer)
{
    struct item_sum sum = {0};

    for (size_t i = 0; i < c->n_steps; i++) {
        if (!item_check_step(a, c, c->steps[i], &sum))
            return false;
        sum.node = c->steps[i]->node;
    }
    const Store__CountersRow *counters = apply_counters(a, payer);
    if (sum.nodes && c->nodes_max && counters->item_node_count + sum.nodes > c->nodes_max) {
        apply_refuse(a, REFUSAL_TOO_MANY_NODES);
        return false;
    }
    if (sum.size > sum.freed && c->size_max &&
        counters->item_size + sum.size > c->size_max + sum.freed) {
        apply_refuse(a, REFUSAL_OVER_QUOTA);
        return false;
    }
    return true;
}

/* ---- Steps ------------------------------------------------------------------------------ */

/* A step being applied. */
struct item_change {
    struct span user, payer;
    const Store__ItemsChange *command;
    const Store__ItemStep *step;
    uint64_t number; /* of the step, and of the item it publishes */
    Store__ItemNodeRow *node;
    char *publisher; /* FeedRow.publisher, or NULL */
};

void apply_item_charge(struct apply *a, struct span payer, int nodes, int64_t size)
{
    Store__CountersRow *counters = apply_counters(a, payer);

    counters->item_node_count += (uint32_t)nodes;
    counters->item_size += (uint64_t)size;
    apply_counters_put(a, payer, counters);
}

static void item_count(struct apply *a, const struct item_change *change, int nodes,
                       int64_t size)
{
    apply_item_charge(a, change->payer, nodes, size);
}

/* Adds the feed row for a notification, unless the step is silent. */
static void item_notify(struct apply *a, const struct item_change *change)
{
    Store__FeedRow row = STORE__FEED_ROW__INIT;

    if (change->step->is_silent)
        return;
    row.kind = STORE__FEED_ROW__KIND__ITEM;
    row.user = change->command->user;
    row.contact = change->step->node;
    row.step = change->step->kind;
    row.item = change->step->item;
    row.item_number = change->number;
    if (change->publisher)
        row.publisher = change->publisher;
    if (row.step == STORE__ITEM_STEP__KIND__DELETE)
        row.options = change->node->options;
    apply_feed(a, &row);
}

/* Removes the rows of one item. */
static void item_drop(struct apply *a, const struct item_change *change, uint64_t number,
                      const Store__ItemRow *row)
{
    const struct span node = span_text(change->step->node);

    keyspace_item_id(&a->key, a->group, change->user, node, span_text(row->id));
    apply_delete(a, KEYSPACE_ITEMS);
    keyspace_item_number(&a->key, a->group, change->user, node, number);
    apply_delete(a, KEYSPACE_ITEMS);
    change->node->count--;
    change->node->size -= row->payload.len;
    item_count(a, change, 0, -(int64_t)row->payload.len);
}

/* Returns the removed item, or NULL. */
static const Store__ItemRow *item_drop_id(struct apply *a, const struct item_change *change)
{
    const uint64_t number =
        item_number(a, change->user, change->step->node, change->step->item);
    const Store__ItemRow *row =
        number ? item_row(a, change->user, change->step->node, number) : NULL;
    if (row)
        item_drop(a, change, number, row);
    return row;
}

/* Removes the oldest items until the node is within its limit. */
static void item_make_space(struct apply *a, const struct item_change *change)
{
    const uint32_t capacity = item_capacity(change->command, change->node->options);

    if (change->node->count <= capacity)
        return;
    keyspace_item_node(&a->key, a->group, change->user, KEYSPACE_ITEM_NUMBER,
                       span_text(change->step->node));
    const struct apply_list oldest =
        apply_list_prefix(a, KEYSPACE_ITEMS, change->node->count - capacity);
    for (size_t i = 0; i < oldest.count; i++) {
        const Store__ItemRow *row = APPLY_UNPACK(a, oldest.rows[i].value, store__item_row);
        if (row)
            item_drop(a, change, keyspace_tail_u64(oldest.rows[i].key, sizeof(uint64_t)), row);
    }
}

static void item_make_node(struct apply *a, struct item_change *change)
{
    Store__ItemNodeRow *node = RPC_MESSAGE_NEW(a->arena, store__item_node_row);

    node->options = RPC_MESSAGE_NEW(a->arena, store__item_options);
    if (change->step->options)
        item_set_options(a, node->options, change->step->options);
    change->node = node;
    item_count(a, change, 1, 0);
}

static void item_publish(struct apply *a, const struct item_change *change)
{
    const struct span node = span_text(change->step->node);
    Store__ItemRow row = STORE__ITEM_ROW__INIT;

    const Store__ItemRow *former = item_drop_id(a, change);
    /* Without a read position, a room's unread messages count from its bookmark's time. */
    const bool keeps_time = former && span_is(node, READ_CONVERSATION_BOOKMARKS) &&
                            apply_has_level(a, LEVEL_BOOKMARK_TIMES);
    row.id = change->step->item;
    row.payload = change->step->payload;
    if (a->session)
        row.publisher = apply_session_address(a);
    row.stamp_us = keeps_time ? former->stamp_us : a->stamp_us;
    keyspace_item_number(&a->key, a->group, change->user, node, change->number);
    apply_put_new(a, KEYSPACE_ITEMS, &row.base);
    keyspace_item_id(&a->key, a->group, change->user, node, span_text(row.id));
    apply_put_number(a, KEYSPACE_ITEMS, change->number);
    change->node->count++;
    change->node->size += row.payload.len;
    item_count(a, change, 0, (int64_t)row.payload.len);
    item_make_space(a, change);
    item_notify(a, change);
}

static void item_purge(struct apply *a, const struct item_change *change)
{
    static const enum keyspace_item what[] = {KEYSPACE_ITEM_ID, KEYSPACE_ITEM_NUMBER};

    for (size_t i = 0; i < COUNT_OF(what); i++) {
        keyspace_item_node(&a->key, a->group, change->user, what[i],
                           span_text(change->step->node));
        apply_delete_prefix(a, KEYSPACE_ITEMS);
    }
    item_count(a, change, 0, -(int64_t)change->node->size);
    change->node->size = 0;
    change->node->count = 0;
}

static void item_delete_node(struct apply *a, const struct item_change *change)
{
    const bool is_quiet = change->node->options->is_delete_quiet;

    item_purge(a, change);
    apply_item_index_node(a, change->user, span_text(change->step->node), false);
    keyspace_item_node(&a->key, a->group, change->user, KEYSPACE_ITEM_NODE,
                       span_text(change->step->node));
    apply_delete(a, KEYSPACE_ITEMS);
    item_count(a, change, -1, 0);
    if (!is_quiet)
        item_notify(a, change);
}

/* A wall applies to the retraction of an item as to the item. A PEP node needs no publisher,
 * because the wall applies to its owner. */
static void item_retract(struct apply *a, struct item_change *change)
{
    const Store__ItemStep *s = change->step;
    const Store__ItemRow *item =
        !strchr(change->command->user, '@') && read_wall_exists(a->view)
            ? apply_item_find(a, change->user, s->node, s->item)
            : NULL;

    change->publisher = item ? item->publisher : NULL;
    (void)item_drop_id(a, change);
    if (s->is_told || !change->node->options->is_retract_quiet)
        item_notify(a, change);
}

static void item_step(struct apply *a, struct item_change *change)
{
    const Store__ItemStep *s = change->step;

    if (s->kind == STORE__ITEM_STEP__KIND__PUBLISH &&
        !apply_conversation_prepare(a, change->user, s, change->number))
        return;
    change->node = apply_item_node(a, change->user, s->node);
    if (!change->node)
        item_make_node(a, change);
    switch (s->kind) {
    case STORE__ITEM_STEP__KIND__PUBLISH:
        item_publish(a, change);
        break;
    case STORE__ITEM_STEP__KIND__RETRACT:
        item_retract(a, change);
        break;
    case STORE__ITEM_STEP__KIND__PURGE:
        item_purge(a, change);
        if (!change->node->options->is_retract_quiet)
            item_notify(a, change);
        break;
    case STORE__ITEM_STEP__KIND__CONFIGURE:
        if (s->options)
            item_set_options(a, change->node->options, s->options);
        item_make_space(a, change);
        if (change->node->options->is_configure_told)
            item_notify(a, change);
        break;
    case STORE__ITEM_STEP__KIND__DELETE:
        item_delete_node(a, change);
        return; /* no row to write */
    case STORE__ITEM_STEP__KIND__CREATE:
    case _STORE__ITEM_STEP__KIND_IS_INT_SIZE:
        break;
    }
    apply_item_node_put(a, change->user, s->node, change->node);
}

/* first: the number of the first step in this entry. */
static bool item_steps(struct apply *a, const Store__ItemsChange *c, struct span payer,
                       size_t first)
{
    if (!item_is_good(c)) {
        apply_outcome(a, STORE__RESULT__OUTCOME__MALFORMED);
        return false;
    }
    if (!item_check(a, c, payer))
        return false;
    for (size_t i = 0; i < c->n_steps; i++) {
        struct item_change change = {.user = span_text(c->user),
                                     .payer = payer,
                                     .command = c,
                                     .step = c->steps[i],
                                     .number =
                                         a->index << APPLY_ITEM_NUMBER_SHIFT | (first + i)};
        item_step(a, &change);
    }
    return true;
}

bool apply_item_steps(struct apply *a, const Store__ItemsChange *c, struct span payer)
{
    return item_steps(a, c, payer, 0);
}

/* The outcome is that of the last step that failed. */
static void item_batch(struct apply *a, const Store__ItemsChange *c)
{
    Store__ItemsChange one = *c;

    if (a->session || c->person || c->n_batch > APPLY_ITEM_STEPS_MAX) {
        apply_outcome(a, STORE__RESULT__OUTCOME__MALFORMED);
        return;
    }
    for (size_t i = 0; i < c->n_batch; i++) {
        one.user = c->batch[i]->user;
        one.steps = &c->batch[i]->step;
        one.n_steps = c->batch[i]->step != NULL;
        if (apply_has_user(a, span_text(one.user)))
            (void)item_steps(a, &one, span_text(one.user), i);
    }
}

void apply_item_change(struct apply *a, const Store__ItemsChange *c)
{
    const struct span user = span_text(c->user);

    if (c->n_batch > 0) {
        item_batch(a, c);
        return;
    }
    if (!apply_is_requester(a, user))
        return;
    if (c->pubsub) {
        apply_pubsub_change(a, c);
        return;
    }
    if (item_is_good(c) && !item_has_owner(a, user)) {
        apply_outcome(a, STORE__RESULT__OUTCOME__NOT_FOUND);
        return;
    }
    if (!apply_item_steps(a, c, user) || !c->person)
        return;
    apply_account_person(a, user, c->person);
    apply_homes_user_changed(a, user);
}

/* ---- Subscribers ------------------------------------------------------------------------ */

static void item_index(struct apply *a, struct span owner, struct span node,
                       const char *subscriber, bool is_added)
{
    CLEANUP(strbuf_done) struct strbuf path = {0};

    if (!apply_has_level(a, LEVEL_PEP_RENAMES))
        return;
    strbuf_printf(&path, "%.*s/%.*s", SPAN_ARG(owner), SPAN_ARG(node));
    keyspace_mention(&a->key, a->group, span_text(subscriber), KEYSPACE_MENTION_PEP,
                     strbuf_span(&path));
    if (is_added)
        apply_put_bytes(a, KEYSPACE_MENTIONS, SPAN(""));
    else
        apply_delete(a, KEYSPACE_MENTIONS);
}

void apply_item_index_node(struct apply *a, struct span owner, struct span node, bool is_added)
{
    /* The pubsub service has an index of its own. */
    const bool is_user = routing_domain(owner).size < owner.size;
    const Store__ItemNodeRow *row =
        is_user ? apply_item_node(a, owner, apply_text(a, node)) : NULL;

    for (size_t i = 0; row && i < row->options->n_subscribers; i++)
        item_index(a, owner, node, row->options->subscribers[i], is_added);
}

void apply_item_index(struct apply *a, struct span owner, bool is_added)
{
    keyspace_item_node(&a->key, a->group, owner, KEYSPACE_ITEM_NODE, SPAN_NONE);
    const struct apply_list nodes = apply_list_prefix(a, KEYSPACE_ITEMS, SIZE_MAX);

    for (size_t i = 0; i < nodes.count; i++)
        apply_item_index_node(a, owner, span_from(keyspace_text_at(nodes.rows[i].key, 1), 1),
                              is_added);
}

/* Removes a user from the subscriber list. */
static void item_unsubscribe(Store__ItemOptions *o, const char *user)
{
    size_t left = 0;

    for (size_t i = 0; i < o->n_subscribers; i++)
        if (strcmp(o->subscribers[i], user) != 0)
            o->subscribers[left++] = o->subscribers[i];
    o->n_subscribers = left;
}

static void item_add_subscriber(struct apply *a, Store__ItemOptions *o, char *user)
{
    char **list = arena_zeroed(a->arena, (o->n_subscribers + 1) * sizeof(char *));

    for (size_t i = 0; i < o->n_subscribers; i++)
        list[i] = o->subscribers[i];
    list[o->n_subscribers++] = user;
    o->subscribers = list;
}

/* Other servers can invent users, so they must not take all subscriptions of a node. */
static bool item_has_space_for(struct apply *a, const Store__ItemOptions *o, struct span user)
{
    size_t federated = 0, of_domain = 0;

    if (o->n_subscribers >= APPLY_ITEM_SUBSCRIBERS_MAX)
        return false;
    if (!apply_has_level(a, LEVEL_FEDERATED_PEP) ||
        apply_peer_of(a, user) != ROUTING_FEDERATION)
        return true;
    for (size_t i = 0; i < o->n_subscribers; i++) {
        const struct span other = span_text(o->subscribers[i]);
        federated += apply_peer_of(a, other) == ROUTING_FEDERATION;
        of_domain += span_equal(routing_domain(other), routing_domain(user));
    }
    return federated < APPLY_ITEM_FEDERATED_MAX &&
           of_domain < APPLY_ITEM_FEDERATED_PER_DOMAIN_MAX &&
           user.size <= APPLY_ITEM_FEDERATED_SIZE_MAX;
}

void apply_item_subscribe(struct apply *a, const Store__ItemSubscribe *c)
{
    const struct span user = span_text(c->user), owner = span_text(c->owner);

    if (!apply_is_requester(a, user))
        return;
    if (!apply_is_bare(owner) || !item_is_name(c->node)) {
        apply_outcome(a, STORE__RESULT__OUTCOME__MALFORMED);
        return;
    }
    Store__ItemNodeRow *node = apply_item_node(a, owner, c->node);
    /* NOLINTNEXTLINE(readability-suspicious-call-argument): the owner's list */
    const bool is_blocked = apply_is_blocked(a, owner, READ_PRIVACY_OTHER, user) ||
                            read_wall_separates(a->view, owner, user);
    if (!node || node->options->access != STORE__ITEM_ACCESS__ACCESS_OPEN || is_blocked) {
        apply_outcome(a, STORE__RESULT__OUTCOME__NOT_FOUND);
        return;
    }
    item_unsubscribe(node->options, c->user);
    if (!c->is_cancelled && !item_has_space_for(a, node->options, user)) {
        apply_refuse(a, REFUSAL_OVER_QUOTA);
        return;
    }
    if (!c->is_cancelled)
        item_add_subscriber(a, node->options, c->user);
    apply_item_node_put(a, owner, c->node, node);
    item_index(a, owner, span_text(c->node), c->user, !c->is_cancelled);
}

void apply_item_rename_subscriber(struct apply *a, struct span from, struct span to)
{
    keyspace_text(&a->key, a->group, from);
    strbuf_add_byte(&a->key, KEYSPACE_MENTION_PEP);
    const struct apply_list rows = apply_list_prefix(a, KEYSPACE_MENTIONS, SIZE_MAX);
    const char *former = apply_text(a, from);
    char *user = span_is_none(to) ? NULL : apply_text(a, to);

    for (size_t i = 0; i < rows.count; i++) {
        const struct span path = span_from(keyspace_text_at(rows.rows[i].key, 1), 1);
        const struct span owner = address_bare_of(path);
        const char *name = apply_text(a, span_from(path, owner.size + 1));
        Store__ItemNodeRow *node = apply_item_node(a, owner, name);
        apply_delete_key(a, KEYSPACE_MENTIONS, rows.rows[i].key);
        if (!node)
            continue;
        item_unsubscribe(node->options, former);
        if (user) {
            item_unsubscribe(node->options, user);
            item_add_subscriber(a, node->options, user);
            item_index(a, owner, span_text(name), user, true);
        }
        apply_item_node_put(a, owner, name, node);
    }
}

void apply_item_forget(struct apply *a, struct span user)
{
    apply_item_index(a, user, false);
    keyspace_text(&a->key, a->group, user);
    apply_delete_prefix(a, KEYSPACE_ITEMS);
}
