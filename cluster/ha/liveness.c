/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/ha/liveness.h"

#include <string.h>

#include "base/util/macros.h"

/* ---- Observations ------------------------------------------------------------------------ */

static const struct liveness_sighting *liveness_sighting(const struct liveness *l, uint64_t id)
{
    for (size_t i = 0; i < l->count; i++)
        if (l->sightings[i].id == id)
            return &l->sightings[i];
    return NULL;
}

/* Finds or adds a node's entry. If the array is full, the last entry is reused until
 * liveness_forget() drops the nodes that left the table. */
static struct liveness_sighting *liveness_see(struct liveness *l, uint64_t id)
{
    const struct liveness_sighting *seen = liveness_sighting(l, id);
    if (seen)
        return &l->sightings[seen - l->sightings];
    const size_t at = l->count < LIVENESS_NODES_MAX ? l->count++ : LIVENESS_NODES_MAX - 1;
    l->sightings[at] = (struct liveness_sighting){.id = id};
    return &l->sightings[at];
}

static bool liveness_is_in(const struct liveness_node *nodes, size_t count, uint64_t id)
{
    for (size_t i = 0; i < count; i++)
        if (nodes[i].id == id)
            return true;
    return false;
}

static void liveness_forget(struct liveness *l, const struct liveness_node *nodes, size_t count)
{
    size_t left = 0;
    for (size_t i = 0; i < l->count; i++)
        if (liveness_is_in(nodes, count, l->sightings[i].id))
            l->sightings[left++] = l->sightings[i];
    l->count = left;
}

/* ---- Reports ---------------------------------------------------------------------------- */

/* Measures apply lag. The mark is a commit index that the node must apply; once it has, the
 * mark moves to the current commit index. Returns the age of an unreached mark, or 0.
 * Reaching an old mark proves little, so a late node stays late until it has applied what was
 * committed at its previous report. */
static uint64_t liveness_mark(struct liveness_sighting *seen, uint64_t applied_index,
                              uint64_t commit_index, uint64_t now_ms)
{
    if (now_ms - seen->mark_ms > LIVENESS_LATE_MS)
        seen->mark_index = seen->commit_index;
    seen->commit_index = commit_index;
    if (applied_index < seen->mark_index)
        return now_ms - seen->mark_ms;
    seen->mark_index = commit_index;
    seen->mark_ms = now_ms;
    return 0;
}

bool liveness_report(struct liveness *l, uint64_t id, const struct liveness_node_report *report,
                     uint64_t commit_index, uint64_t now_ms)
{
    struct liveness_sighting *seen = liveness_see(l, id);
    const uint64_t late_ms = liveness_mark(seen, report->applied_index, commit_index, now_ms);
    const bool is_news = report->gone_count > seen->gone_count;
    seen->gone_count = MIN(report->gone_count, LIVENESS_GONE_MAX);
    if (seen->gone_count > 0)
        memcpy(seen->gone, report->gone, seen->gone_count * sizeof(seen->gone[0]));

    if (report->epoch == 0 || report->is_releasing || report->stall_ms >= LIVENESS_STALL_MS ||
        late_ms > LIVENESS_LATE_MS) {
        seen->healthy_since_ms = 0;
        return is_news;
    }
    if (seen->healthy_since_ms == 0 || seen->epoch != report->epoch ||
        now_ms - seen->healthy_ms >= LIVENESS_LEASE_MS)
        seen->healthy_since_ms = now_ms;
    seen->epoch = report->epoch;
    seen->healthy_ms = now_ms;
    return is_news;
}

bool liveness_link(struct liveness *l, uint64_t id, bool is_refused)
{
    struct liveness_sighting *seen = liveness_see(l, id);
    const bool is_news = seen->is_refused != is_refused;
    seen->is_refused = is_refused;
    return is_news;
}

uint64_t liveness_late_ms(const struct liveness *l, uint64_t id, uint64_t now_ms)
{
    const struct liveness_sighting *seen = liveness_sighting(l, id);
    /* A mark is checked only at the node's next report, so a recent mark does not indicate
     * lag. */
    if (!seen || seen->mark_ms == 0 || now_ms - seen->mark_ms <= LIVENESS_LEADER_GRACE_MS)
        return 0;
    return now_ms - seen->mark_ms;
}

bool liveness_is_healthy(const struct liveness *l, uint64_t id, uint64_t now_ms)
{
    const struct liveness_sighting *seen = liveness_sighting(l, id);
    return seen && seen->healthy_ms > 0 && now_ms - seen->healthy_ms < LIVENESS_LEASE_MS;
}

/* ---- Dead processes ---------------------------------------------------------------------- */

static bool liveness_is_gone(const struct liveness *l, const struct liveness_node *node)
{
    const struct liveness_sighting *seen = liveness_sighting(l, node->id);
    return seen && seen->is_refused && !node->is_linked && !node->is_calling;
}

size_t liveness_gone(const struct liveness *l, const struct liveness_node *nodes, size_t count,
                     uint64_t ret_gone[LIVENESS_GONE_MAX])
{
    size_t gone = 0;
    for (size_t i = 0; i < count && gone < LIVENESS_GONE_MAX; i++)
        if (!nodes[i].is_removed && liveness_is_gone(l, &nodes[i]))
            ret_gone[gone++] = nodes[i].id;
    return gone;
}

static bool liveness_reports_gone(const struct liveness_sighting *seen, uint64_t id)
{
    for (size_t i = 0; i < seen->gone_count; i++)
        if (seen->gone[i] == id)
            return true;
    return false;
}

/* Whether this node and all other healthy nodes consider `node` dead. */
static bool liveness_all_miss(const struct liveness *l, const struct liveness_node *nodes,
                              size_t count, uint64_t self, const struct liveness_node *node,
                              uint64_t now_ms)
{
    if (!liveness_is_gone(l, node))
        return false;
    for (size_t i = 0; i < count; i++) {
        const struct liveness_node *other = &nodes[i];
        const struct liveness_sighting *seen = liveness_sighting(l, other->id);
        if (other->id == self || other->id == node->id || other->is_removed || other->is_down ||
            liveness_is_gone(l, other) || !liveness_is_healthy(l, other->id, now_ms))
            continue;
        if (!liveness_reports_gone(seen, node->id))
            return false;
    }
    return true;
}

/* ---- Verdicts ---------------------------------------------------------------------------- */

/* A new epoch starts a new lease, regardless of what was observed of the previous
 * incarnation. */
static void liveness_take_rows(struct liveness *l, const struct liveness_node *nodes,
                               size_t count, uint64_t now_ms)
{
    liveness_forget(l, nodes, count);
    for (size_t i = 0; i < count; i++) {
        struct liveness_sighting *seen = liveness_see(l, nodes[i].id);
        if (seen->row_epoch == nodes[i].epoch && seen->since_ms > 0)
            continue;
        seen->row_epoch = nodes[i].epoch;
        seen->since_ms = now_ms;
        seen->is_refused = false;
        seen->proposed_ms = 0;
    }
}

static bool liveness_is_over(const struct liveness *l, const struct liveness_sighting *seen,
                             const struct liveness_node *node, uint64_t now_ms)
{
    const uint64_t grace_ms = node->is_linked ? LIVENESS_LEASE_MS : LIVENESS_LEADER_GRACE_MS;
    const bool is_of_this_incarnation = seen->epoch >= node->epoch;
    const uint64_t heard_ms = is_of_this_incarnation && seen->healthy_ms > seen->since_ms
                                  ? seen->healthy_ms
                                  : seen->since_ms;
    return now_ms - heard_ms >= LIVENESS_LEASE_MS && now_ms - l->elected_ms >= grace_ms;
}

static bool liveness_is_back(const struct liveness_sighting *seen,
                             const struct liveness_node *node, uint64_t now_ms)
{
    return seen->epoch == node->epoch && seen->healthy_since_ms > 0 &&
           now_ms - seen->healthy_since_ms >= LIVENESS_BACK_MS &&
           now_ms - seen->healthy_ms < LIVENESS_BACK_MS;
}

size_t liveness_judge(struct liveness *l, const struct liveness_node *nodes, size_t count,
                      uint64_t self, uint64_t term, uint64_t now_ms,
                      struct liveness_verdict ret_verdicts[LIVENESS_NODES_MAX])
{
    size_t verdict_count = 0;
    if (count > LIVENESS_NODES_MAX)
        count = LIVENESS_NODES_MAX;
    liveness_take_rows(l, nodes, count, now_ms);
    if (l->term != term || now_ms - l->looked_ms >= LIVENESS_LEADER_GRACE_MS)
        l->elected_ms = now_ms;
    l->term = term;
    l->looked_ms = now_ms;
    for (size_t i = 0; term > 0 && i < count; i++) {
        const struct liveness_node *node = &nodes[i];
        struct liveness_sighting *seen = liveness_see(l, node->id);
        if (node->is_removed || node->epoch == 0 ||
            (seen->proposed_ms > 0 && now_ms - seen->proposed_ms < LIVENESS_AGAIN_MS))
            continue;
        const bool is_change =
            node->is_down
                ? liveness_is_back(seen, node, now_ms)
                : node->id != self && (liveness_is_over(l, seen, node, now_ms) ||
                                       liveness_all_miss(l, nodes, count, self, node, now_ms));
        if (!is_change)
            continue;
        seen->proposed_ms = now_ms;
        ret_verdicts[verdict_count++] =
            (struct liveness_verdict){.action = node->is_down ? LIVENESS_UP : LIVENESS_DOWN,
                                      .id = node->id,
                                      .epoch = node->epoch};
    }
    return verdict_count;
}
