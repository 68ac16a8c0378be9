/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/ha/observed_state.h"

#include <string.h>

#include "cluster/ha/placement.h"
#include "cluster/ha/self_check.h"

bool observed_state_answers(const struct cluster_node *node)
{
    if (node->report.is_releasing && impairment_stops_voting(node->report.impairment))
        return false;
    return node->is_self || (node->is_up && node->silent_ms <= OBSERVED_STATE_SILENT_MS);
}

void observed_state_await(struct cluster_nodes *nodes, uint64_t up_ms)
{
    for (size_t i = 0; i < nodes->count; i++) {
        struct cluster_node *node = &nodes->nodes[i];
        const bool has_failed = !node->is_up && node->why[0];
        node->is_awaited =
            node->silent_ms == UINT64_MAX &&
            up_ms < (has_failed ? OBSERVED_STATE_START_MS : OBSERVED_STATE_LINK_MS);
    }
}

bool observed_state_lacks_quorum(const struct cluster_node *nodes, size_t count)
{
    size_t voter_count = 0, up_count = 0;
    bool is_standby = false;

    for (const struct cluster_node *node = nodes; node < nodes + count; node++) {
        const bool answers = observed_state_answers(node);
        if (answers && !node->is_self && node->report.leader_id != 0)
            return false;
        if (node->is_self && node->report.pair_wait != PAIR_WAIT_NONE)
            return true;
        is_standby |= node->is_self && node->is_member && !node->is_voter;
        voter_count += node->is_voter;
        up_count += node->is_voter && (answers || node->is_awaited);
    }
    return (voter_count > 1 || is_standby) && up_count * 2 <= voter_count;
}

static bool observed_state_is_backup(const struct cluster_nodes *nodes,
                                     const struct cluster_node *node)
{
    for (size_t i = 0; node->group[0] && i < nodes->count; i++)
        if (strcmp(nodes->nodes[i].group, node->group) == 0 &&
            !observed_state_answers(&nodes->nodes[i]))
            return true;
    return false;
}

static void observed_state_set(const struct cluster_nodes *nodes, struct cluster_node *node)
{
    node->is_down = !observed_state_answers(node);
    /* A new group's nodes are Unknown too, until the leader's next look is committed. */
    if (node->state_reason == FAILOVER_HA_NOT_ENABLED)
        return;
    if (node->report.is_releasing && node->silent_ms <= OBSERVED_STATE_SILENT_MS) {
        node->state = node->group[0] ? FAILOVER_FAILED_OVER_NO_SERVICES : FAILOVER_FAILED_MODE;
        node->state_reason = FAILOVER_CRITICAL_SERVICE_DOWN;
    } else if (node->is_down) {
        node->state_reason = node->state == FAILOVER_DOWN ? node->state_reason : FAILOVER_LOST;
        node->state = FAILOVER_DOWN;
    } else if (observed_state_is_backup(nodes, node)) {
        node->state = FAILOVER_BACKUP;
        node->state_reason = FAILOVER_PEER_DOWN;
    } else if (!failover_is_serving(node->state)) { /* no other node can take its users */
        node->state = FAILOVER_NORMAL;
        node->state_reason = FAILOVER_PEER_DOWN;
    }
}

void observed_state_apply(struct cluster_nodes *nodes, const struct cluster_nodes *previous,
                          uint64_t now_us)
{
    nodes->has_no_quorum = observed_state_lacks_quorum(nodes->nodes, nodes->count);
    for (size_t i = 0; nodes->has_no_quorum && i < nodes->count; i++) {
        struct cluster_node *node = &nodes->nodes[i];
        const struct cluster_node *before = observed_state_find(previous, node->id);
        node->logged_state = node->state;
        observed_state_set(nodes, node);
        if (node->state != node->logged_state)
            node->state_us = before && before->state == node->state ? before->state_us : now_us;
    }
}

const struct cluster_node *observed_state_find(const struct cluster_nodes *nodes, uint64_t id)
{
    for (size_t i = 0; nodes && nodes->has_no_quorum && i < nodes->count; i++)
        if (nodes->nodes[i].id == id)
            return &nodes->nodes[i];
    return NULL;
}

static bool observed_state_serves(const struct cluster_nodes *nodes, uint64_t id)
{
    for (size_t i = 0; i < nodes->count; i++)
        if (nodes->nodes[i].id == id)
            return self_check_can_serve(&nodes->nodes[i]);
    return false;
}

void observed_state_place(const struct cluster_nodes *nodes, struct placement *placement)
{
    for (size_t i = 0; i < placement->count; i++) {
        if (nodes && nodes->own.is_releasing) {
            placement->nodes[i].state = observed_state_serves(nodes, placement->nodes[i].id)
                                            ? FAILOVER_NORMAL
                                            : FAILOVER_DOWN;
            continue;
        }
        const struct cluster_node *node = observed_state_find(nodes, placement->nodes[i].id);
        if (node)
            placement->nodes[i].state = node->is_down ? FAILOVER_DOWN : node->state;
    }
}
