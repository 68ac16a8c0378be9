/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/ha/handover.h"

#include "cluster/ha/node_view.h"
#include "replication/raft/level_past.h"
#include "replication/replica.h"

enum { HANDOVER_SILENT_MS = 2000 }; /* four reports */

static bool handover_is_pair(const struct node_view *view, const struct replica_group *group)
{
    for (size_t i = 0; i < view->row_count; i++) {
        const Store__NodeRow *row = view->rows[i];
        if (row->is_removed || row->role != STORE__NODE_ROLE__NODE_FULL ||
            row->level < LEVEL_PAIR)
            return false;
    }
    return view->row_count == 2 && group->member_count == 2;
}

static bool handover_is_fit(const struct cluster_report *report)
{
    return report->is_ready && report->is_serving && !report->impairment &&
           report->integrity == CLUSTER_INTEGRITY_INTACT && report->behind <= VOTERS_BEHIND_MAX;
}

enum handover_verdict handover_judge(const struct node_view *view,
                                     const struct replica_group *group, uint64_t now_ms)
{
    if (!handover_is_pair(view, group))
        return HANDOVER_NONE;
    if (!group->history.is_voter)
        return HANDOVER_DONE;
    const struct node_view_sighting *seen = node_view_sighting(view, group->history.partner);
    if (!seen || !seen->is_up || seen->report.is_leaving ||
        now_ms - seen->heard_ms > HANDOVER_SILENT_MS)
        return HANDOVER_NONE;
    return handover_is_fit(&seen->report) ? HANDOVER_OFFER : HANDOVER_WAIT;
}
