/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/ha/voters.h"

#include "base/sys/log.h"
#include "cluster/ha/node_view.h"
#include "replication/replica.h"

/* Drops nodes that have left the table, which would otherwise accumulate. */
static void voters_forget(struct voters *v, const struct voters_node *nodes, size_t count)
{
    size_t left = 0;
    for (size_t i = 0; i < v->count; i++) {
        size_t at = 0;
        while (at < count && nodes[at].id != v->sightings[i].id)
            at++;
        if (at < count)
            v->sightings[left++] = v->sightings[i];
    }
    v->count = left;
}

static struct voters_sighting *voters_see(struct voters *v, uint64_t id, bool is_alive,
                                          uint64_t now_ms)
{
    struct voters_sighting *seen = NULL;
    for (size_t i = 0; i < v->count; i++)
        if (v->sightings[i].id == id)
            seen = &v->sightings[i];
    if (!seen) {
        seen = &v->sightings[v->count++]; /* one entry per row, so it fits */
        *seen = (struct voters_sighting){.id = id, .since_ms = now_ms, .unhealthy_ms = now_ms};
    }
    if (seen->is_alive != is_alive) {
        seen->is_alive = is_alive;
        seen->since_ms = seen->was_alive ? now_ms : 0; /* a new node need not settle */
        seen->was_alive = true;
    }
    return seen;
}

struct voter_plan_step voters_next(struct voters *v, const struct voters_node *nodes,
                                   size_t count, const struct replica_group *group,
                                   uint64_t self, uint64_t now_ms)
{
    struct voter_plan_node rows[VOTER_PLAN_NODES_MAX];
    struct membership members = {.count = 0};
    if (count > VOTER_PLAN_NODES_MAX)
        count = VOTER_PLAN_NODES_MAX;
    voters_forget(v, nodes, count);
    for (size_t i = 0; i < count; i++) {
        const struct replica_member *m = replica_group_member(group, nodes[i].id);
        struct voters_sighting *seen = voters_see(v, nodes[i].id, nodes[i].is_alive, now_ms);
        if (!nodes[i].is_alive || !nodes[i].is_healthy)
            seen->unhealthy_ms = now_ms;
        rows[i] = (struct voter_plan_node){.id = nodes[i].id,
                                           .group = nodes[i].group,
                                           .site = nodes[i].site,
                                           .is_witness = nodes[i].is_witness,
                                           .is_removed = nodes[i].is_removed,
                                           .is_alive = nodes[i].is_alive,
                                           .since_ms = seen->since_ms,
                                           .is_caught_up = m && m->is_caught_up};
        rows[i].is_caught_up &= !nodes[i].is_lagging || (m && m->role == MEMBERSHIP_VOTER);
        rows[i].is_stopping = nodes[i].is_stopping || (m && m->is_stopping);
        rows[i].is_steady =
            now_ms - seen->unhealthy_ms >= VOTERS_SETTLE_MS && now_ms >= v->handover_ms;
    }
    for (size_t i = 0; i < group->member_count; i++)
        (void)membership_set(&members, group->members[i].id, group->members[i].role);
    const struct voter_plan plan = {.nodes = rows,
                                    .node_count = count,
                                    .members = &members,
                                    .leader = self,
                                    .leader_site = v->leader_site,
                                    .is_changing = group->is_changing,
                                    .now_ms = now_ms,
                                    .grace_ms = VOTERS_GRACE_MS,
                                    .settle_ms = VOTERS_SETTLE_MS};
    if (!group->is_leader)
        return (struct voter_plan_step){.action = VOTER_PLAN_NOTHING};
    const struct voter_plan_step step = voter_plan_next(&plan);
    if (step.action == VOTER_PLAN_TRANSFER)
        v->handover_ms = now_ms + VOTERS_HANDOVER_MS;
    return step;
}

/* name: the node's name, for the log message. */
static void voters_do(struct replica *replica, const struct voter_plan_step *step,
                      const char *name)
{
    static const struct {
        enum consensus_event_type type;
        enum membership_role role;
        const char *says;
    } doings[] = {
        [VOTER_PLAN_ADD] = {CONSENSUS_MEMBER_SET, MEMBERSHIP_STANDBY, "becomes a standby"},
        [VOTER_PLAN_CATCH_UP] = {CONSENSUS_CATCH_UP, MEMBERSHIP_STANDBY, "is catching up"},
        [VOTER_PLAN_PROMOTE] = {CONSENSUS_MEMBER_SET, MEMBERSHIP_VOTER, "votes"},
        [VOTER_PLAN_DEMOTE] = {CONSENSUS_MEMBER_SET, MEMBERSHIP_STANDBY, "stops voting"},
        [VOTER_PLAN_REMOVE] = {CONSENSUS_MEMBER_REMOVED, MEMBERSHIP_STANDBY,
                               "leaves the Raft group"},
        [VOTER_PLAN_TRANSFER] = {CONSENSUS_TRANSFER, MEMBERSHIP_VOTER, "takes over as leader"},
    };
    if (step->action == VOTER_PLAN_NOTHING)
        return;
    log_info("cluster: changing a node's Raft role", LOG_STR("peer", name),
             LOG_STR("now", doings[step->action].says));
    replica_change(replica, doings[step->action].type, step->node, doings[step->action].role);
}

void voters_look(struct voters *v, const struct node_view *view,
                 const struct replica_group *group, struct replica *replica, uint64_t now_ms)
{
    struct voters_node nodes[CLUSTER_NODES_MAX];
    const size_t count = node_view_voters(view, nodes);
    const struct voter_plan_step step = voters_next(v, nodes, count, group, view->self, now_ms);
    const Store__NodeRow *row = node_view_find(view, step.node);
    voters_do(replica, &step, row ? row->name : "");
}
