/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/ha/admission.h"

#include "cluster/ha/placement.h"
#include "cluster/ha/self_check.h"

static bool admission_is_placed(const struct placement *placement, uint64_t id)
{
    for (size_t i = 0; i < placement->count; i++)
        if (placement->nodes[i].id == id)
            return failover_is_serving(placement->nodes[i].state);
    return false;
}

/* The log alone is not enough: an impaired node releases its clients to a drained one. Without
 * a quorum no drain is in force (observed_state.h). */
static bool admission_has_other(const struct admission_input *in)
{
    for (size_t i = 0; in->nodes && !in->nodes->has_no_quorum && i < in->nodes->count; i++) {
        const struct cluster_node *node = &in->nodes->nodes[i];
        if (admission_is_placed(in->placement, node->id) &&
            (node->is_awaited || self_check_can_serve(node)))
            return true;
    }
    return false;
}

static enum admission_reason admission_find_reason(const struct admission_input *in)
{
    if (in->is_witness)
        return ADMISSION_WITNESS;
    if (in->is_removed)
        return ADMISSION_REMOVED;
    if (in->is_releasing)
        return ADMISSION_IMPAIRED;
    return in->is_drained && admission_has_other(in) ? ADMISSION_DRAINED : ADMISSION_OPEN;
}

struct admission admission_evaluate(const struct admission_input *in)
{
    struct admission a = {.reason = admission_find_reason(in),
                          .is_provisional = in->is_drained || in->is_releasing};
    if (a.reason == ADMISSION_OPEN)
        return a;
    a.is_refusing = true;
    a.is_unfit = a.reason != ADMISSION_DRAINED;
    return a;
}

const char *admission_text(const struct admission *admission)
{
    switch (admission->reason) {
    case ADMISSION_OPEN:
        break;
    case ADMISSION_WITNESS:
        return "a witness serves no clients";
    case ADMISSION_REMOVED:
        return "the node was removed from the cluster";
    case ADMISSION_IMPAIRED:
        return "the node is impaired, and has released its clients";
    case ADMISSION_DRAINED:
        return "the node is drained or failed over, and refuses clients";
    }
    return "";
}

bool admission_is_in_minority(const struct cluster_nodes *nodes)
{
    size_t voter_count = 0, heard_count = 0;
    for (size_t i = 0; nodes && i < nodes->count; i++) {
        const struct cluster_node *node = &nodes->nodes[i];
        voter_count += node->is_voter;
        heard_count +=
            node->is_voter && (node->is_self || node->silent_ms < ADMISSION_MINORITY_MS);
    }
    return voter_count > 0 && heard_count * 2 <= voter_count;
}
