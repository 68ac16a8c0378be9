/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/transfer/log_retention.h"

#include "base/sys/log.h"
#include "cluster/ha/node_view.h"
#include "replication/replica.h"

static bool retention_is_active(const struct log_retention_facts *f)
{
    return (f->is_linked || f->is_receiving) && f->stalled_ms < LOG_RETENTION_STALLED_MS;
}

enum log_retention_verdict log_retention_judge(const struct log_retention_facts *facts)
{
    const bool is_active = retention_is_active(facts);
    const uint64_t percent =
        is_active ? LOG_RETENTION_ACTIVE_PERCENT : LOG_RETENTION_ABSENT_PERCENT;
    if (facts->disk_free < facts->disk_reserve / 100 * percent)
        return LOG_RETENTION_NO_SPACE;
    if (is_active)
        return LOG_RETENTION_KEEP;
    if (facts->is_compacted)
        return LOG_RETENTION_COMPACTED;
    if (facts->away_ms >= facts->retention_ms)
        return LOG_RETENTION_EXPIRED;
    return facts->is_log_smaller ? LOG_RETENTION_KEEP : LOG_RETENTION_TOO_LARGE;
}

static struct log_retention_member retention_recall(const struct log_retention *r, uint64_t id,
                                                    uint64_t now_ms)
{
    for (size_t i = 0; i < r->count; i++)
        if (r->members[i].id == id)
            return r->members[i];
    return (struct log_retention_member){.id = id, .moved_ms = now_ms};
}

/* seen may be NULL. Without a report the applied index is 0, so that nothing is compacted. */
static void retention_observe(struct log_retention_member *m,
                              const struct node_view_sighting *seen, uint64_t commit_index,
                              uint64_t now_ms)
{
    const bool is_linked = seen && seen->is_up;
    const uint64_t applied = seen ? seen->report.applied_index : 0;
    if (is_linked && (!m->is_linked || applied != m->applied_index || applied >= commit_index ||
                      seen->heard_ms == 0 || seen->report.snapshot.is_active))
        m->moved_ms = now_ms;
    m->is_linked = is_linked;
    m->was_linked |= is_linked;
    m->applied_index = applied;
}

static void retention_log_verdict(const char *name, enum log_retention_verdict verdict)
{
    static const char *const reasons[] = {
        [LOG_RETENTION_EXPIRED] = "replication.log_retention has passed",
        [LOG_RETENTION_TOO_LARGE] = "a snapshot is smaller",
        [LOG_RETENTION_NO_SPACE] = "the disk is short of space",
    };
    if (reasons[verdict])
        log_info("cluster: the log was compacted, so a node will need a snapshot",
                 LOG_STR("peer", name), LOG_STR("why", reasons[verdict]));
}

void log_retention_look(struct log_retention *r, const struct node_view *view,
                        struct replica *replica, uint64_t retention_ms, uint64_t now_ms,
                        uint64_t now_us)
{
    const struct log_retention before = *r;
    struct replica_status status;
    replica_status(replica, &status);
    /* A member that connects before the next look gets a snapshot that is newer than this. */
    uint64_t index = view->row_count > 1 ? status.applied_index : UINT64_MAX;
    r->count = 0;
    for (size_t i = 0; i < view->row_count; i++) {
        const Store__NodeRow *row = view->rows[i];
        if (row->node_id == view->self || row->is_removed || row->takeover)
            continue;
        const struct node_view_sighting *seen = node_view_sighting(view, row->node_id);
        struct log_retention_member *m = &r->members[r->count++];
        *m = retention_recall(&before, row->node_id, now_ms);
        retention_observe(m, seen, status.commit_index, now_ms);
        /* The node table remembers an absence across this node's restarts. */
        const uint64_t down_ms =
            row->is_down && now_us > row->down_us ? (now_us - row->down_us) / 1000 : 0;
        const uint64_t stalled_ms = now_ms - m->moved_ms;
        const bool is_before_log = m->applied_index + 1 < status.first_index;
        struct log_retention_facts facts = {
            .is_linked = m->is_linked || (!m->was_linked && stalled_ms < LOG_RETENTION_LINK_MS),
            .is_receiving = seen && seen->report.snapshot.is_active,
            .is_compacted = is_before_log && seen && seen->heard_ms > 0,
            .stalled_ms = stalled_ms,
            .away_ms = MAX(down_ms, stalled_ms),
            .retention_ms = retention_ms,
            .disk_free = status.disk_free,
            .disk_reserve = status.free_space_min};
        facts.is_log_smaller =
            !retention_is_active(&facts) &&
            replica_retain_is_smaller(replica, is_before_log ? status.first_index - 1
                                                             : m->applied_index);
        if (facts.is_compacted && !m->is_compacted)
            retention_log_verdict(row->name, m->verdict);
        m->is_compacted = facts.is_compacted;
        m->verdict = log_retention_judge(&facts);
        if (m->verdict == LOG_RETENTION_KEEP && m->applied_index < index)
            index = m->applied_index;
    }
    replica_retain(replica, index);
}
