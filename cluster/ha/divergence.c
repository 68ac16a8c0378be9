/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/ha/divergence.h"

#include "base/sys/log.h"
#include "cluster/ha/node_view.h"
#include "replication/raft/command.h"
#include "replication/replica.h"

bool divergence_find(const struct divergence_report *reports, size_t count, size_t voters,
                     uint64_t *ret_index, uint64_t *ret_hash)
{
    for (size_t i = 0; i < count; i++) {
        size_t same = 0, other = 0;
        for (size_t k = 0; reports[i].index > 0 && k < count; k++) {
            if (reports[k].index != reports[i].index)
                continue;
            same += reports[k].hash == reports[i].hash && !reports[k].is_standby;
            other += reports[k].hash != reports[i].hash;
        }
        if (other > 0 && same > voters / 2) {
            *ret_index = reports[i].index;
            *ret_hash = reports[i].hash;
            return true;
        }
    }
    return false;
}

void divergence_look(uint64_t *judged_index, const struct node_view *view,
                     const struct replica_group *group, struct replica *replica)
{
    struct divergence_report reports[CLUSTER_NODES_MAX];
    uint64_t index = 0, hash = 0;
    size_t voters = 0;
    Store__StateVerdict verdict = STORE__STATE_VERDICT__INIT;
    for (size_t i = 0; i < group->member_count; i++)
        voters += group->members[i].role == MEMBERSHIP_VOTER;
    if (!group->is_leader ||
        !divergence_find(reports, node_view_checks(view, group, reports), voters, &index,
                         &hash) ||
        index <= *judged_index)
        return;
    *judged_index = index;
    log_error("cluster: a node's state has diverged, it will be stopped");
    verdict.index = index;
    verdict.hash = hash;
    replica_append(replica, STORE_COMMAND(STATE_VERDICT, state_verdict, &verdict));
}
