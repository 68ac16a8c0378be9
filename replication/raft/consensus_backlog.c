/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/raft/consensus_backlog.h"

static bool backlog_is_empty(const struct consensus_core_backlog *b)
{
    return b->after == b->to;
}

bool consensus_backlog_concerns(const struct consensus *c,
                                const struct consensus_core_follower *f,
                                const struct raft_append_entries *in)
{
    return !backlog_is_empty(&f->backlog) ||
           (in->n_entries > 0 &&
            in->prev_log_index + CONSENSUS_BACKLOG_ENTRIES_MAX < c->commit);
}

int consensus_backlog_add(struct consensus *c, struct consensus_core_follower *f,
                          const struct raft_append_entries *in)
{
    struct consensus_core_backlog *b = &f->backlog;
    if (in->prev_log_index != b->to) { /* new, or the core has gone back */
        b->from = b->after = in->prev_log_index;
        b->after_term = in->prev_log_term;
    } else if (backlog_is_empty(b)) {
        b->after_term = in->prev_log_term;
    }
    b->to = in->prev_log_index + in->n_entries;
    f->version = in->version;
    if (in->n_entries > 0)
        return 0;
    /* A heartbeat must follow what the member was really sent, or it would be rejected. */
    struct raft_append_entries heartbeat = *in;
    heartbeat.prev_log_index = b->after;
    heartbeat.prev_log_term = b->after_term;
    return consensus_core_append(c, f->id, &heartbeat, false);
}

/* Only one batch is sent until it is acknowledged: the member may be gone, or reject it. */
static bool backlog_is_ready(const struct consensus *c, const struct consensus_core_follower *f)
{
    const struct consensus_core_backlog *b = &f->backlog;
    return !backlog_is_empty(b) && (b->after == b->from || consensus_match(c, f->id) > b->from);
}

static int backlog_send(struct consensus *c, struct consensus_core_follower *f)
{
    struct consensus_core_backlog *b = &f->backlog;
    const uint64_t left = b->to - b->after;
    const struct raft_append_entries in = {.version = f->version,
                                           .term = raft_current_term(&c->raft),
                                           .prev_log_index = b->after,
                                           .prev_log_term = b->after_term,
                                           .n_entries = left < CONSENSUS_BACKLOG_ENTRIES_MAX
                                                            ? (unsigned)left
                                                            : CONSENSUS_BACKLOG_ENTRIES_MAX,
                                           .leader_commit = c->commit};
    struct consensus_message *m =
        consensus_core_part(c, f->id, &in, CONSENSUS_BACKLOG_SIZE_MAX);
    if (!m)
        return consensus_core_break(c);
    m->may_compress = f->accepts_compressed;
    b->after += m->entry_count;
    b->after_term = m->entries[m->entry_count - 1].term;
    b->due_ms = c->raft.now + CONSENSUS_BACKLOG_PAUSE_MS;
    return 0;
}

int consensus_backlog_conclude(struct consensus *c)
{
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < MEMBERSHIP_MAX && c->deferral.followers[i].id; i++) {
        struct consensus_core_follower *f = &c->deferral.followers[i];
        /* If the entries were compacted, the core finds out by its next heartbeat. */
        if (f->backlog.after < c->raft.trail.offset)
            f->backlog = (struct consensus_core_backlog){.due_ms = f->backlog.due_ms};
        else if (backlog_is_ready(c, f) && c->raft.now >= f->backlog.due_ms)
            rc = backlog_send(c, f);
    }
    return rc;
}

uint64_t consensus_backlog_wake_ms(const struct consensus *c)
{
    uint64_t due_ms = UINT64_MAX;
    for (size_t i = 0; i < MEMBERSHIP_MAX && c->deferral.followers[i].id; i++) {
        const struct consensus_core_follower *f = &c->deferral.followers[i];
        if (backlog_is_ready(c, f) && f->backlog.due_ms < due_ms)
            due_ms = f->backlog.due_ms;
    }
    return due_ms;
}
