/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/apply_group.h"

#include "replication/apply/apply.h"
#include "replication/apply/apply_event.h"
#include "replication/apply/apply_node.h"

enum { GROUP_BY_MAX = 255 }; /* bytes of an administrator's name */

/* ---- Groups ----------------------------------------------------------------------------- */

static bool group_is_name(const char *name)
{
    const size_t size = strlen(name);
    return size > 0 && size <= APPLY_GROUP_NAME_MAX &&
           strspn(name, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_-") ==
               size;
}

static Store__GroupRow *group_get(struct apply *a, const char *name)
{
    keyspace_redundancy(&a->key, a->group, span_text(name));
    return APPLY_GET(a, KEYSPACE_CLUSTER, store__group_row);
}

static void group_put(struct apply *a, const Store__GroupRow *row)
{
    keyspace_redundancy(&a->key, a->group, span_text(row->name));
    apply_put(a, KEYSPACE_CLUSTER, &row->base);
}

/* The group that a node is in, or NULL. */
static Store__GroupRow *group_of(struct apply *a, uint64_t node_id)
{
    keyspace_cluster(&a->key, a->group, KEYSPACE_CLUSTER_GROUP);
    const struct apply_list found = apply_list_prefix(a, KEYSPACE_CLUSTER, SIZE_MAX);
    for (size_t i = 0; i < found.count; i++) {
        Store__GroupRow *row = APPLY_UNPACK(a, found.rows[i].value, store__group_row);
        for (size_t k = 0; row && k < row->n_node_ids; k++)
            if (row->node_ids[k] == node_id)
                return row;
    }
    return NULL;
}

static bool group_has(const Store__GroupRow *row, uint64_t node_id)
{
    for (size_t i = 0; row && i < row->n_node_ids; i++)
        if (row->node_ids[i] == node_id)
            return true;
    return false;
}

/* The reason why a node cannot join the group, or none. */
static enum refusal group_node_fault(struct apply *a, const char *name, uint64_t node_id)
{
    const Store__NodeRow *node = apply_node_get(a, node_id);
    if (!node || node->is_removed || node->role != STORE__NODE_ROLE__NODE_FULL)
        return REFUSAL_NODE_UNKNOWN;
    const Store__GroupRow *other = group_of(a, node_id);
    return other && strcmp(other->name, name) != 0 ? REFUSAL_NODE_TAKEN : REFUSAL_NONE;
}

/* Clears a node's state and order, which are meaningless after its group has changed. */
static void group_reset_node(struct apply *a, uint64_t node_id)
{
    Store__NodeRow *node = apply_node_get(a, node_id);
    if (!node || node->is_removed)
        return;
    node->condition = STORE__NODE_CONDITION__CONDITION_UNKNOWN;
    node->reason = STORE__NODE_REASON__REASON_NONE;
    node->condition_us = a->stamp_us;
    node->condition_epoch = 0;
    node->order = STORE__ORDER_KIND__ORDER_NONE;
    apply_node_change(a, node);
}

static void group_reset(struct apply *a, const Store__GroupRow *row)
{
    for (size_t i = 0; i < row->n_node_ids; i++)
        group_reset_node(a, row->node_ids[i]);
}

static bool group_is_same(const Store__GroupRow *former, const Store__GroupPut *c)
{
    if (!former || former->is_ha != c->is_ha || former->n_node_ids != c->n_node_ids)
        return false;
    for (size_t i = 0; i < c->n_node_ids; i++)
        if (!group_has(former, c->node_ids[i]))
            return false;
    return true;
}

static void group_set(struct apply *a, const Store__GroupPut *c)
{
    const size_t count = c->n_node_ids;
    if (!group_is_name(c->name) || count == 0 || count > APPLY_GROUP_NODES_MAX ||
        (count == 2 && c->node_ids[0] == c->node_ids[1]) ||
        (unsigned)c->assignment > STORE__GROUP_ASSIGNMENT__ASSIGN_NONE ||
        (unsigned)c->mode > STORE__GROUP_PUT__MODE__REPLACE) {
        apply_outcome(a, STORE__RESULT__OUTCOME__MALFORMED);
        return;
    }
    const Store__GroupRow *former = group_get(a, c->name);
    const bool is_creation = c->mode == STORE__GROUP_PUT__MODE__CREATE;
    if (is_creation == (former != NULL)) {
        apply_outcome(a, is_creation ? STORE__RESULT__OUTCOME__EXISTS
                                     : STORE__RESULT__OUTCOME__NOT_FOUND);
        return;
    }
    for (size_t i = 0; i < count; i++) {
        enum refusal fault = group_node_fault(a, c->name, c->node_ids[i]);
        if (fault) {
            apply_refuse(a, fault);
            return;
        }
    }
    Store__GroupRow row = STORE__GROUP_ROW__INIT;
    row.name = c->name;
    row.node_ids = c->node_ids;
    row.n_node_ids = count;
    row.is_ha = c->is_ha;
    row.assignment = c->assignment;
    row.fallback_s = c->fallback_s;
    group_put(a, &row);
    if (group_is_same(former, c))
        return;
    for (size_t i = 0; former && i < former->n_node_ids; i++)
        if (!group_has(&row, former->node_ids[i]))
            group_reset_node(a, former->node_ids[i]);
    group_reset(a, &row);
}

static void group_remove(struct apply *a, const Store__GroupRemove *c)
{
    const Store__GroupRow *row = group_get(a, c->name);
    if (!row) {
        apply_outcome(a, STORE__RESULT__OUTCOME__NOT_FOUND);
        return;
    }
    apply_delete(a, KEYSPACE_CLUSTER);
    group_reset(a, row);
}

void apply_group_replace(struct apply *a, uint64_t former_id, uint64_t node_id)
{
    Store__GroupRow *row = group_of(a, former_id);
    if (!row)
        return;
    for (size_t i = 0; i < row->n_node_ids; i++)
        if (row->node_ids[i] == former_id)
            row->node_ids[i] = node_id;
    group_put(a, row);
}

void apply_group_forget(struct apply *a, uint64_t node_id)
{
    Store__GroupRow *row = group_of(a, node_id);
    size_t left = 0;
    if (!row)
        return;
    for (size_t i = 0; i < row->n_node_ids; i++)
        if (row->node_ids[i] != node_id)
            row->node_ids[left++] = row->node_ids[i];
    row->n_node_ids = left;
    if (left > 0) {
        group_put(a, row);
        group_reset(a, row);
        return;
    }
    keyspace_redundancy(&a->key, a->group, span_text(row->name));
    apply_delete(a, KEYSPACE_CLUSTER);
}

/* ---- Orders ----------------------------------------------------------------------------- */

static void group_take_order(struct apply *a, const Store__NodeOrder *c)
{
    if ((unsigned)c->order > STORE__ORDER_KIND__ORDER_DRAIN || strlen(c->by) > GROUP_BY_MAX) {
        apply_outcome(a, STORE__RESULT__OUTCOME__MALFORMED);
        return;
    }
    Store__NodeRow *row = apply_node_get(a, c->node_id);
    if (!row) {
        apply_outcome(a, STORE__RESULT__OUTCOME__NOT_FOUND);
        return;
    }
    if (row->is_removed) {
        apply_refuse(a, REFUSAL_NODE_REMOVED);
        return;
    }
    row->order = c->order;
    row->order_us = a->stamp_us;
    row->order_by = c->by;
    apply_node_change(a, row);
}

/* ---- States ----------------------------------------------------------------------------- */

static void group_trim_events(struct apply *a)
{
    keyspace_cluster(&a->key, a->group, KEYSPACE_CLUSTER_NODE_EVENT);
    const struct apply_list found = apply_list_prefix(a, KEYSPACE_CLUSTER, SIZE_MAX);
    for (size_t i = 0; i + APPLY_GROUP_EVENTS_MAX < found.count; i++)
        apply_delete_key(a, KEYSPACE_CLUSTER, found.rows[i].key);
}

/* The administrator responsible for a state "On Admin Request". In an HA pair this is the
 * author of the newest order for either node, because an order changes the states of both. */
static char *group_orderer(struct apply *a, const Store__NodeRow *row)
{
    const Store__GroupRow *group = group_of(a, row->node_id);
    for (size_t i = 0; group && group->is_ha && i < group->n_node_ids; i++) {
        const Store__NodeRow *other = apply_node_get(a, group->node_ids[i]);
        if (other && other->order_us > row->order_us)
            row = other;
    }
    return row->order_by;
}

static void group_add_event(struct apply *a, const Store__NodeRow *row,
                            const Store__NodeState *state)
{
    Store__NodeEventRow event = STORE__NODE_EVENT_ROW__INIT;
    event.stamp_us = a->stamp_us;
    event.node_id = row->node_id;
    event.node_name = row->name;
    event.from = row->condition;
    event.to = state->condition;
    event.reason = state->reason;
    if (state->reason == STORE__NODE_REASON__REASON_ADMIN_REQUEST)
        event.by = group_orderer(a, row);
    keyspace_node_event(&a->key, a->group, a->index, row->node_id);
    apply_put(a, KEYSPACE_CLUSTER, &event.base);
    apply_event_node(a, &event);
}

/* Returns whether an event was recorded. */
static bool group_take_state(struct apply *a, const Store__NodeState *state)
{
    Store__NodeRow *row = apply_node_get(a, state->node_id);
    if (!row || row->is_removed)
        return false;
    const bool is_fulfilled =
        state->order_us > 0 && state->order_us == row->order_us && row->order != 0;
    const bool is_event = row->condition != state->condition || row->reason != state->reason;
    if (!is_event && !is_fulfilled && row->condition_epoch == state->epoch)
        return false;
    if (is_event)
        group_add_event(a, row, state);
    if (row->condition != state->condition)
        row->condition_us = a->stamp_us;
    row->condition = state->condition;
    row->reason = state->reason;
    row->condition_epoch = state->epoch;
    if (is_fulfilled)
        row->order = STORE__ORDER_KIND__ORDER_NONE;
    apply_node_change(a, row);
    return is_event;
}

static void group_take_states(struct apply *a, const Store__NodeStates *c)
{
    bool has_event = false;
    for (size_t i = 0; i < c->n_states; i++)
        if ((unsigned)c->states[i]->condition > STORE__NODE_CONDITION__CONDITION_DOWN ||
            (unsigned)c->states[i]->reason > STORE__NODE_REASON__REASON_STOPPED) {
            apply_outcome(a, STORE__RESULT__OUTCOME__MALFORMED);
            return;
        }
    for (size_t i = 0; i < c->n_states; i++)
        has_event = group_take_state(a, c->states[i]) || has_event;
    if (has_event)
        group_trim_events(a);
}

/* ---- Dispatch --------------------------------------------------------------------------- */

void apply_group_command(struct apply *a, const Store__Command *c)
{
    if (c->body_case == STORE__COMMAND__BODY_GROUP_PUT)
        group_set(a, c->group_put);
    else if (c->body_case == STORE__COMMAND__BODY_GROUP_REMOVE)
        group_remove(a, c->group_remove);
    else if (c->body_case == STORE__COMMAND__BODY_NODE_ORDER)
        group_take_order(a, c->node_order);
    else if (c->body_case == STORE__COMMAND__BODY_NODE_STATES)
        group_take_states(a, c->node_states);
    else
        apply_outcome(a, STORE__RESULT__OUTCOME__MALFORMED);
}
