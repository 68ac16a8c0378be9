/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/ha/leases.h"

#include "base/sys/log.h"
#include "cluster/ha/cluster_status.h"
#include "cluster/ha/node_view.h"
#include "cluster/link/links.h"
#include "replication/raft/command.h"
#include "replication/replica.h"

enum { LEASES_YIELD_MS = 5000 }; /* between attempts to transfer leadership */

/* ---- Reports and link events ------------------------------------------------------------- */

static size_t leases_rows(const struct node_view *view, const struct links *links,
                          struct liveness_node ret_nodes[LIVENESS_NODES_MAX])
{
    for (size_t i = 0; i < view->row_count; i++) {
        const Store__NodeRow *row = view->rows[i];
        ret_nodes[i] =
            (struct liveness_node){.id = row->node_id,
                                   .epoch = row->epoch,
                                   .is_removed = row->is_removed,
                                   .is_down = row->is_down,
                                   .is_linked = links_is_up(links, row->node_id),
                                   .is_calling = links_is_called_by(links, row->node_id)};
    }
    return view->row_count;
}

static bool leases_take(struct leases *l, uint64_t id, const struct cluster_report *report,
                        uint64_t commit_index, uint64_t now_ms)
{
    const struct liveness_node_report health = {.epoch = report->epoch,
                                                .applied_index = report->applied_index,
                                                .stall_ms = report->stall_ms,
                                                .is_releasing = report->is_releasing,
                                                .gone = report->gone,
                                                .gone_count = report->gone_count};
    return liveness_report(&l->liveness, id, &health, commit_index, now_ms);
}

void leases_report(struct leases *l, const struct node_view *view, const struct links *links,
                   const struct replica_group *group, struct cluster_report *report,
                   uint64_t now_ms)
{
    struct liveness_node nodes[LIVENESS_NODES_MAX];
    const Store__NodeRow *self = node_view_find(view, view->self);
    const size_t count = leases_rows(view, links, nodes);
    const uint64_t commit_index = node_view_commit_index(view, group->leader);
    report->gone_count = liveness_gone(&l->liveness, nodes, count, report->gone);
    (void)leases_take(l, view->self, report, MAX(commit_index, report->commit_index), now_ms);
    if ((self && self->is_down) ||
        liveness_late_ms(&l->liveness, view->self, now_ms) > LIVENESS_LATE_MS)
        report->is_ready = false;
}

bool leases_received(struct leases *l, uint64_t from, const struct cluster_report *report,
                     uint64_t commit_index, uint64_t now_ms)
{
    return leases_take(l, from, report, commit_index, now_ms);
}

bool leases_link(struct leases *l, uint64_t peer, int rc)
{
    return liveness_link(&l->liveness, peer, rc == UV_ECONNREFUSED);
}

/* ---- Proposing verdicts ------------------------------------------------------------------ */

static void leases_send(struct replica *replica, const struct liveness_verdict *verdict,
                        const Store__NodeRow *row)
{
    Store__Command command = STORE__COMMAND__INIT;
    Store__NodeDown down = STORE__NODE_DOWN__INIT;
    Store__NodeUp up = STORE__NODE_UP__INIT;
    if (verdict->action == LIVENESS_DOWN) {
        log_warn("cluster: a node is down", LOG_STR("peer", row->name));
        down.node_id = verdict->id;
        down.epoch = verdict->epoch;
        command = *STORE_COMMAND(NODE_DOWN, node_down, &down);
    } else { /* repeat the NodeUp that the node proposed at its start */
        log_info("cluster: a node is up again, it was only unreachable",
                 LOG_STR("peer", row->name));
        up.node_id = verdict->id;
        up.node_name = row->name;
        up.epoch = verdict->epoch;
        up.boot_id = row->boot_id;
        up.level = row->level;
        command = *STORE_COMMAND(NODE_UP, node_up, &up);
    }
    replica_append(replica, &command);
}

/* Only the leader marks nodes down, so an unhealthy leader must transfer leadership. */
static void leases_yield(struct leases *l, const struct node_view *view,
                         const struct replica_group *group, struct replica *replica,
                         uint64_t now_ms)
{
    const Store__NodeRow *self = node_view_find(view, view->self);
    if (!group->is_leader || group->member_count < 2 || !self || self->epoch == 0 ||
        liveness_is_healthy(&l->liveness, view->self, now_ms) ||
        (l->yielded_ms > 0 && now_ms - l->yielded_ms < LEASES_YIELD_MS))
        return;
    l->yielded_ms = now_ms;
    log_warn("cluster: this node is the leader and unhealthy, transferring leadership");
    replica_change(replica, CONSENSUS_TRANSFER, 0, MEMBERSHIP_VOTER);
}

void leases_look(struct leases *l, const struct node_view *view, const struct links *links,
                 const struct replica_group *group, struct replica *replica, uint64_t now_ms)
{
    struct liveness_node nodes[LIVENESS_NODES_MAX];
    struct liveness_verdict verdicts[LIVENESS_NODES_MAX];
    const size_t count = leases_rows(view, links, nodes);
    const size_t verdict_count =
        liveness_judge(&l->liveness, nodes, count, view->self,
                       group->is_leader ? group->term : 0, now_ms, verdicts);
    for (size_t i = 0; i < verdict_count; i++)
        leases_send(replica, &verdicts[i], node_view_find(view, verdicts[i].id));
    leases_yield(l, view, group, replica, now_ms);
}

void leases_show(const struct leases *l, struct cluster_nodes *nodes, uint64_t now_ms)
{
    for (size_t i = 0; i < nodes->count; i++)
        nodes->nodes[i].late_ms = liveness_late_ms(&l->liveness, nodes->nodes[i].id, now_ms);
}
