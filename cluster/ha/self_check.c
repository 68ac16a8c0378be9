/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/ha/self_check.h"

enum {
    SELF_CHECK_FRESH_MS =
        1500, /* of a report that shows a quorum; degraded mode waits for it */
    SELF_CHECK_SILENT_MS = 4000, /* of one that shows a serving node */
};

struct self_check_others {
    bool can_serve, has_quorum;
    bool is_polled, is_heard; /* some node's report had to be fetched; some node's arrived */
    bool is_behind;           /* this node lags, or cannot send to its leader */
};

bool self_check_can_serve(const struct cluster_node *node)
{
    const struct cluster_report *report = &node->report;
    return !node->is_self && !node->is_witness && !node->is_removed &&
           node->silent_ms <= SELF_CHECK_SILENT_MS && !report->is_leaving &&
           !report->impairment && report->is_serving;
}

static struct self_check_others self_check_look(const struct self_check_input *in)
{
    struct self_check_others o = {.is_behind = in->leader_id == 0};
    for (size_t i = 0; in->nodes && i < in->nodes->count; i++) {
        const struct cluster_node *node = &in->nodes->nodes[i];
        o.is_behind |= node->is_self ? node->late_ms > LIVENESS_LATE_MS
                                     : node->id == in->leader_id && !node->is_up;
        o.can_serve |= self_check_can_serve(node);
        if (node->is_self || node->silent_ms > SELF_CHECK_FRESH_MS)
            continue;
        o.has_quorum |= self_check_can_serve(node) && node->report.is_ready;
        o.is_polled |= node->report.is_polled;
        o.is_heard |= !node->report.is_polled;
    }
    return o;
}

static enum impairment self_check_cause(struct self_check *s, const struct self_check_input *in,
                                        const struct self_check_others *o)
{
    uint32_t all = in->impairments;
    s->unreachable_ms =
        o->is_polled && !o->is_heard ? s->unreachable_ms + SELF_CHECK_STEP_MS : 0;
    s->behind_ms =
        in->is_serving && o->is_behind && o->has_quorum ? s->behind_ms + SELF_CHECK_STEP_MS : 0;
    if (s->unreachable_ms >= SELF_CHECK_GRACE_MS)
        all |= IMPAIRMENT_BIT(IMPAIRMENT_UNREACHABLE);
    if (s->behind_ms >= SELF_CHECK_GRACE_MS)
        all |= IMPAIRMENT_BIT(IMPAIRMENT_NO_PROGRESS);
    return all ? (enum impairment)__builtin_ctz(all) : IMPAIRMENT_NONE;
}

/* Whether the other nodes may have this cause too, and not have reported it yet. */
static bool self_check_may_be_shared(enum impairment cause)
{
    return cause == IMPAIRMENT_DISK_HUNG || cause == IMPAIRMENT_STALLED ||
           cause == IMPAIRMENT_DISK_RESERVE;
}

/* These causes do not come back by themselves, so they need no hold time. */
static bool self_check_ends_at_once(enum impairment reason)
{
    return reason == IMPAIRMENT_STATE_DAMAGED || reason == IMPAIRMENT_OLD_LEVEL;
}

void self_check_step(struct self_check *s, const struct self_check_input *in)
{
    struct impairment_verdict *v = &s->verdict;
    const struct self_check_others o = self_check_look(in);
    const enum impairment cause = self_check_cause(s, in, &o);
    if (cause && !v->reason)
        s->hold_ms = s->hold_ms && s->clear_ms < s->hold_ms + SELF_CHECK_STEADY_MS
                         ? MIN(2 * s->hold_ms, (uint64_t)SELF_CHECK_HOLD_MAX_MS)
                         : SELF_CHECK_HOLD_MS;
    /* A node that is still catching up would fail again at once. */
    const bool is_recovering = v->reason && s->behind_ms > 0;
    s->clear_ms = cause || is_recovering ? 0 : s->clear_ms + SELF_CHECK_STEP_MS;
    if (cause ||
        s->clear_ms >= (self_check_ends_at_once(v->reason) ? SELF_CHECK_STEP_MS : s->hold_ms))
        v->reason = cause;
    s->served_ms = cause && o.can_serve ? s->served_ms + SELF_CHECK_STEP_MS : 0;
    const bool may_begin =
        cause && (!self_check_may_be_shared(cause) || s->served_ms >= SELF_CHECK_SHARED_MS);
    v->is_releasing = v->reason == IMPAIRMENT_DUPLICATE ||
                      (v->reason && o.can_serve && (v->is_releasing || may_begin));
    v->has_quorum_elsewhere = o.has_quorum;
}
