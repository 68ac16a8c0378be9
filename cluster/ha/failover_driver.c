/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/ha/failover_driver.h"

#include "base/sys/log.h"
#include "base/sys/metric.h"
#include "cluster/ha/cluster_status.h"
#include "cluster/ha/node_view.h"
#include "replication/raft/command.h"
#include "replication/replica.h"

enum {
    FAILOVER_DRIVER_SILENT_MS = 2000, /* four missed reports */
    FAILOVER_DRIVER_SECOND_US = 1000 * 1000,
};

static_assert((int)FAILOVER_DOWN == STORE__NODE_CONDITION__CONDITION_DOWN, "the same numbers");
static_assert((int)FAILOVER_STOPPED == STORE__NODE_REASON__REASON_STOPPED, "the same numbers");
static_assert((int)FAILOVER_ORDER_DRAIN == STORE__ORDER_KIND__ORDER_DRAIN, "the same numbers");

/* ---- Node health ------------------------------------------------------------------------- */

static enum failover_health failover_driver_impaired(enum impairment reason)
{
    return reason == IMPAIRMENT_STALLED || reason == IMPAIRMENT_UNREACHABLE ||
                   reason == IMPAIRMENT_OLD_LEVEL
               ? FAILOVER_HEALTH_SERVICE
               : FAILOVER_HEALTH_STORE;
}

/* Returns false if the node has just recovered, but its NodeUp is not in the log yet. */
static bool failover_driver_health(const struct node_view *view,
                                   const struct liveness *liveness, const Store__NodeRow *row,
                                   uint64_t now_ms, enum failover_health *ret_health)
{
    const struct node_view_sighting *seen = node_view_sighting(view, row->node_id);
    const bool is_silent =
        !seen || seen->heard_ms == 0 || now_ms - seen->heard_ms > FAILOVER_DRIVER_SILENT_MS;
    if (!row->is_down)
        *ret_health = FAILOVER_HEALTH_OK;
    else if (seen && seen->report.is_leaving)
        *ret_health = FAILOVER_HEALTH_STOPPED;
    else if (!is_silent && seen->report.impairment)
        *ret_health = failover_driver_impaired(seen->report.impairment);
    else if (is_silent || (!seen->is_up && row->node_id != view->self)) /* self has no link */
        *ret_health = FAILOVER_HEALTH_GONE;
    else if (seen->report.epoch != row->epoch)
        *ret_health = FAILOVER_HEALTH_STARTING;
    else if (seen->report.stall_ms >= LIVENESS_STALL_MS)
        *ret_health = FAILOVER_HEALTH_SERVICE;
    else if (liveness_late_ms(liveness, row->node_id, now_ms) > LIVENESS_LATE_MS)
        *ret_health = FAILOVER_HEALTH_STORE;
    else
        return false;
    return true;
}

static bool failover_driver_find(const struct node_view *view, const struct liveness *liveness,
                                 const Store__NodeRow *row, uint64_t now_ms,
                                 struct failover_node *ret_node)
{
    const struct node_view_sighting *seen = node_view_sighting(view, row->node_id);
    *ret_node = (struct failover_node){.state = (enum failover_state)row->condition,
                                       .reason = (enum failover_reason)row->reason,
                                       .since_us = row->condition_us,
                                       .epoch = row->condition_epoch,
                                       .epoch_now = row->epoch,
                                       .up_us = row->up_us,
                                       .order = (enum failover_order)row->order,
                                       .has_users = seen && seen->report.session_count > 0};
    return failover_driver_health(view, liveness, row, now_ms, &ret_node->health);
}

/* ---- Proposing state changes ------------------------------------------------------------- */

struct failover_driver_news {
    Store__NodeState states[CLUSTER_NODES_MAX];
    Store__NodeState *list[CLUSTER_NODES_MAX];
    size_t count;
};

static void failover_driver_add(struct failover_driver_news *news, const Store__NodeRow *row,
                                const struct failover_node *node)
{
    const bool is_fulfilled = node->is_order_done && row->order != 0;
    const bool is_change =
        (int)node->state != (int)row->condition || (int)node->reason != (int)row->reason;
    if (!is_change && !is_fulfilled && node->epoch == row->condition_epoch)
        return;
    if (is_change)
        log_info("cluster: node state changed", LOG_STR("peer", row->name),
                 LOG_STR("state", failover_state_text(node->state)),
                 LOG_STR("reason", failover_reason_text(node->reason)));
    Store__NodeState *state = &news->states[news->count];
    store__node_state__init(state);
    state->node_id = row->node_id;
    state->condition = (Store__NodeCondition)node->state;
    state->reason = (Store__NodeReason)node->reason;
    state->epoch = node->epoch;
    state->order_us = is_fulfilled ? row->order_us : 0;
    news->list[news->count++] = state;
}

/* The node's partner in a group with high availability; NULL if it has none, or that was
 * removed or never started. */
static const Store__NodeRow *failover_driver_partner(const struct node_view *view,
                                                     const Store__GroupRow *group,
                                                     uint64_t node_id)
{
    for (size_t i = 0; group && group->is_ha && i < group->n_node_ids; i++) {
        const Store__NodeRow *row = node_view_find(view, group->node_ids[i]);
        if (row && row->node_id != node_id && !row->is_removed && row->epoch > 0)
            return row;
    }
    return NULL;
}

static void failover_driver_step(const struct node_view *view, const struct liveness *liveness,
                                 const Store__NodeRow *row, uint64_t now_ms, uint64_t now_us,
                                 struct failover_driver_news *news)
{
    const Store__GroupRow *group = node_view_group(view, row->node_id);
    const Store__NodeRow *partner = failover_driver_partner(view, group, row->node_id);
    struct failover_node node, other;
    if (row->is_removed || row->epoch == 0 || (partner && partner->node_id < row->node_id) ||
        !failover_driver_find(view, liveness, row, now_ms, &node))
        return; /* a pair is stepped once, from its lower node id */
    if (!partner) {
        failover_step_alone(&node, group && !group->is_ha, now_us);
    } else {
        if (!failover_driver_find(view, liveness, partner, now_ms, &other))
            return;
        failover_step(&node, &other, (uint64_t)group->fallback_s * FAILOVER_DRIVER_SECOND_US,
                      now_us);
        failover_driver_add(news, partner, &other);
    }
    failover_driver_add(news, row, &node);
}

void failover_driver_look(const struct node_view *view, const struct liveness *liveness,
                          const struct replica_group *group, struct replica *replica,
                          uint64_t now_ms, uint64_t now_us)
{
    struct failover_driver_news news = {.count = 0};
    Store__NodeStates states = STORE__NODE_STATES__INIT;
    if (!group->is_leader)
        return;
    for (size_t i = 0; i < view->row_count; i++)
        failover_driver_step(view, liveness, view->rows[i], now_ms, now_us, &news);
    if (news.count == 0)
        return;
    states.states = news.list;
    states.n_states = news.count;
    replica_append(replica, STORE_COMMAND(NODE_STATES, node_states, &states));
}

/* ---- Metrics ---------------------------------------------------------------------------- */

static struct failover_driver_shown *failover_driver_shown_of(struct failover_driver *s,
                                                              uint64_t id)
{
    for (size_t i = 0; i < s->count; i++)
        if (s->shown[i].id == id)
            return &s->shown[i];
    if (s->count == LIVENESS_NODES_MAX)
        return NULL;
    s->shown[s->count] = (struct failover_driver_shown){.id = id};
    return &s->shown[s->count++];
}

void failover_driver_show(struct failover_driver *s, const struct cluster_nodes *nodes)
{
    for (size_t i = 0; i < nodes->count; i++) {
        const struct cluster_node *node = &nodes->nodes[i];
        struct failover_driver_shown *shown = failover_driver_shown_of(s, node->id);
        if (!shown || (shown->metric && shown->state == (int)node->state))
            continue;
        if (shown->metric)
            metric_set(shown->metric, 0);
        shown->state = (int)node->state;
        shown->metric =
            metric_gauge("cluster_node_state", "1 if the node is in this state.", "node",
                         node->name, "state", failover_state_text(node->state));
        metric_set(shown->metric, 1);
    }
}
