/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/ha/state_repair.h"

#include <stdio.h>

#include "base/sys/log.h"
#include "cluster/ha/node_view.h"
#include "cluster/ha/self_check.h"
#include "replication/replica.h"
#include "replication/replica_repair.h"
#include "replication/state/statedb_damage.h"

static bool repair_is_damaged(const struct state_repair_node *n)
{
    return n->integrity == CLUSTER_INTEGRITY_DAMAGED ||
           n->integrity == CLUSTER_INTEGRITY_REPAIRING;
}

bool state_repair_has_state(const Store__NodeRow *row, const struct cluster_report *report)
{
    if (report->applied_index == 0)
        return false;
    if (row)
        return row->role != STORE__NODE_ROLE__NODE_WITNESS;
    return report->is_serving; /* a witness never serves */
}

/* Prefers the node that is furthest ahead. */
uint64_t state_repair_source(const struct state_repair_node *others, size_t count)
{
    const struct state_repair_node *best = NULL;
    for (const struct state_repair_node *n = others; n < others + count; n++)
        if (n->has_state && !repair_is_damaged(n) &&
            (!best || n->applied_index > best->applied_index))
            best = n;
    return best ? best->id : 0;
}

void state_repair_plan(struct state_repair *r, uint64_t self,
                       const struct state_repair_node *others, size_t count, uint64_t now_ms)
{
    const uint64_t source = state_repair_source(others, count);
    bool must_wait = r->is_backing_off, is_source_damaged = false;
    for (const struct state_repair_node *n = others; n < others + count; n++) {
        /* Of two that began at once, the one with the higher id steps back. */
        must_wait |=
            n->integrity == CLUSTER_INTEGRITY_REPAIRING && (!r->source || n->id < self);
        is_source_damaged |= n->id == r->source && repair_is_damaged(n);
    }
    if (source != 0)
        r->seen_ms = now_ms;
    if (must_wait)
        r->source = 0;
    else if (source != 0 || is_source_damaged || now_ms - r->seen_ms >= STATE_REPAIR_TIMEOUT_MS)
        r->source = source;
}

/* Uses the Raft group, because the node table may be unreadable. */
static size_t repair_others(const struct node_view *view, const struct replica_group *group,
                            uint64_t now_ms,
                            struct state_repair_node ret_others[MEMBERSHIP_MAX])
{
    size_t count = 0;
    for (size_t i = 0; i < group->member_count; i++) {
        const struct node_view_sighting *seen = node_view_sighting(view, group->members[i].id);
        if (!seen || seen->id == view->self || !seen->is_up || seen->heard_ms == 0 ||
            now_ms - seen->heard_ms >= STATE_REPAIR_TIMEOUT_MS)
            continue;
        const Store__NodeRow *row = node_view_find(view, seen->id);
        ret_others[count++] =
            (struct state_repair_node){.id = seen->id,
                                       .applied_index = seen->report.applied_index,
                                       .integrity = seen->report.integrity,
                                       .has_state = state_repair_has_state(row, &seen->report)};
    }
    return count;
}

bool state_repair_look(struct state_repair *r, const struct node_view *view,
                       const struct replica_group *group, struct replica *replica,
                       struct cluster_report *report, uint64_t now_ms)
{
    struct state_repair_node others[MEMBERSHIP_MAX];
    struct replica_repair_status status;
    const size_t count = repair_others(view, group, now_ms, others);
    const uint64_t former = r->source;
    replica_repair_status(replica, &status);
    statedb_damage_set_replaceable(replica_view(replica),
                                   state_repair_source(others, count) != 0);
    r->is_damaged = status.is_state_damaged;
    /* Even a quick repair must release the clients, whose sessions may have met the damage. */
    if (r->is_damaged ? r->impaired_ms == 0
                      : r->impaired_ms > 0 && now_ms - r->impaired_ms > SELF_CHECK_STEP_MS) {
        replica_status_impair(replica, IMPAIRMENT_STATE_DAMAGED, r->is_damaged);
        r->impaired_ms = r->is_damaged ? now_ms : 0;
    }
    report->integrity = CLUSTER_INTEGRITY_INTACT;
    if (!r->is_damaged) {
        r->source = 0;
        return false;
    }
    state_repair_plan(r, view->self, others, count, now_ms);
    if (r->source != 0 && former == 0)
        log_warn("cluster: repairing the damaged state from another node");
    replica_repair(replica, r->source);
    report->integrity = r->source ? CLUSTER_INTEGRITY_REPAIRING : CLUSTER_INTEGRITY_DAMAGED;
    report->check_index = 0; /* its hash must not outvote a salvaged state */
    return status.is_halted;
}

bool state_repair_describe(struct replica *replica, struct cluster_report *report)
{
    struct replica_repair_status status;
    replica_repair_status(replica, &status);
    if (!status.is_state_damaged)
        return false;
    const bool is_replaceable = statedb_damage_is_replaceable(replica_view(replica));
    (void)snprintf(
        report->trouble, sizeof(report->trouble), "the state database is damaged%s%s; %s",
        status.state_file[0] ? ": " : "", status.state_file,
        is_replaceable ? "it is being repaired" : "no node with an intact copy is up");
    (void)snprintf(report->hint, sizeof(report->hint), "%s",
                   is_replaceable ? "wait for the repair, then check this node's disk"
                                  : "start a node with an intact copy; if there is none, and "
                                    "no node has data_dir/former-ID, restore a "
                                    "backup, or stop this node and run presenced --salvage");
    return true;
}
