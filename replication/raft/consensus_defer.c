/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/raft/consensus_defer.h"

#include "replication/raft/consensus_backlog.h"

/* ---- Leader ----------------------------------------------------------------------------- */

static bool defer_is_holding(const struct consensus_core_follower *f)
{
    return f->held_to > f->held_after;
}

/* Held entries follow a committed entry of this term, so their predecessor has this term. */
static int defer_release(struct consensus *c, struct consensus_core_follower *f, uint64_t to)
{
    if (to > f->held_to)
        to = f->held_to;
    if (to <= f->held_after)
        return 0;
    const struct raft_append_entries in = {.version = f->version,
                                           .term = raft_current_term(&c->raft),
                                           .prev_log_index = f->held_after,
                                           .prev_log_term = raft_current_term(&c->raft),
                                           .n_entries = (unsigned)(to - f->held_after),
                                           .leader_commit = c->commit};
    f->held_after = to;
    return consensus_core_append(c, f->id, &in, to <= c->commit);
}

int consensus_defer_append(struct consensus *c, uint64_t to,
                           const struct raft_append_entries *in)
{
    struct consensus_core_follower *f = consensus_core_follower(c, to);
    if (f && consensus_backlog_concerns(c, f, in)) {
        const int rc = defer_release(c, f, UINT64_MAX);
        return rc < 0 ? rc : consensus_backlog_add(c, f, in);
    }
    if (!f || !f->is_deferred)
        return consensus_core_append(c, to, in, false);
    if (defer_is_holding(f) && in->prev_log_index == f->held_to && in->n_entries > 0) {
        f->held_to += in->n_entries;
        return 0;
    }
    const int rc = defer_release(c, f, UINT64_MAX);
    if (rc < 0)
        return rc;
    if (in->n_entries == 0 || in->prev_log_index < c->commit) /* heartbeat, or catching up */
        return consensus_core_append(c, to, in, false);
    if (consensus_defer_wake_ms(c) == UINT64_MAX)
        c->deferral.moved_ms = c->raft.now;
    f->version = in->version;
    f->held_after = in->prev_log_index;
    f->held_to = in->prev_log_index + in->n_entries;
    return 0;
}

uint64_t consensus_defer_wake_ms(const struct consensus *c)
{
    for (size_t i = 0; i < MEMBERSHIP_MAX && c->deferral.followers[i].id; i++)
        if (defer_is_holding(&c->deferral.followers[i]))
            return c->deferral.moved_ms + CONSENSUS_DEFER_STALL_MS;
    return UINT64_MAX;
}

static void defer_choose(struct consensus *c)
{
    const struct membership *members = consensus_membership(c);
    const struct membership_member *self = membership_find(members, c->config.id);
    if (!self || self->role != MEMBERSHIP_VOTER)
        return;
    size_t needed = membership_voter_count(members) / 2;
    for (size_t i = 0; i < members->count; i++) {
        const struct membership_member *m = &members->members[i];
        struct consensus_core_follower *f =
            m == self ? NULL : consensus_core_follower(c, m->id);
        if (needed > 0 && m != self && m->role == MEMBERSHIP_VOTER &&
            consensus_match(c, m->id) >= c->commit)
            needed--;
        else if (f)
            f->is_deferred = true;
    }
    c->deferral.is_chosen = true;
    c->deferral.chosen_ms = c->raft.now;
}

int consensus_defer_conclude(struct consensus *c, bool has_committed)
{
    struct consensus_core_deferral *d = &c->deferral;
    const bool is_changing = consensus_is_changing(c);
    if (has_committed)
        d->moved_ms = c->raft.now;
    if (!d->is_chosen) {
        if (has_committed && !is_changing)
            defer_choose(c);
        return 0;
    }
    d->is_chosen = !is_changing && c->raft.now < consensus_defer_wake_ms(c) &&
                   c->raft.now < d->chosen_ms + CONSENSUS_DEFER_CHOICE_MS;
    for (size_t i = 0; i < MEMBERSHIP_MAX && d->followers[i].id; i++) {
        struct consensus_core_follower *f = &d->followers[i];
        const int rc = defer_release(c, f, d->is_chosen ? c->commit : UINT64_MAX);
        if (rc < 0)
            return rc;
        f->is_deferred = f->is_deferred && d->is_chosen;
    }
    return 0;
}

/* ---- Follower --------------------------------------------------------------------------- */

/* Drops the reply to a message that carries only a commit index, unless it is a rejection. */
static void defer_drop_answer(struct consensus *c)
{
    struct consensus_update *u = c->update;
    if (u->message_count == 1 && u->messages[0].type == CONSENSUS_APPEND_RESULT &&
        u->messages[0].rejected == 0)
        u->message_count = 0;
}

void consensus_defer_received(struct consensus *c, const struct consensus_message *in)
{
    if (in->entry_count == 0) {
        defer_drop_answer(c);
        return;
    }
    /* Raft paper, section 5.3 (Log Matching): if the message's last entry is in our log, so are
     * all of the leader's entries before it. */
    const uint64_t last = in->prev_log_index + in->entry_count;
    struct consensus_entry e;
    if (in->term != raft_current_term(&c->raft) || in->leader_commit < last ||
        c->is_installing || !consensus_entry(c, last, &e) ||
        e.term != in->entries[in->entry_count - 1].term)
        return;
    /* Stop at a membership change: the core may apply it only once it is on our disk. */
    while (c->apply_to < last && consensus_entry(c, c->apply_to + 1, &e) &&
           e.type != CONSENSUS_CHANGE)
        c->apply_to++;
    if (c->apply_to > c->commit)
        c->commit = c->apply_to;
    c->update->may_defer_write = c->apply_to >= last;
}
