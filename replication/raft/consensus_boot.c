/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/raft/consensus_boot.h"

#include <raft.h>
#include <stdlib.h>

#include "base/util/err.h"
#include "base/util/macros.h"
#include "replication/raft/consensus_core.h"

static bool boot_is_older_valid(const struct consensus_boot *b)
{
    struct consensus_term_run before = {.term = 0, .last_index = b->older_index - 1};
    for (size_t i = 0; i < b->older_count; i++) {
        if (b->older[i].term <= before.term || b->older[i].last_index <= before.last_index)
            return false;
        before = b->older[i];
    }
    return b->has_snapshot && b->entry_count > 0 && before.last_index + 1 == b->start_index &&
           before.term <= b->entries[0].term;
}

int consensus_boot_check(const struct consensus_boot *b)
{
    const uint64_t end = b->start_index + b->entry_count;
    uint64_t term = b->has_snapshot ? 0 : 1;
    struct membership m;
    if (b->start_index == 0 || b->applied >= end || (b->term == 0 && b->entry_count > 0))
        return ERR_CORRUPT;
    if (b->older_count > 0 && !boot_is_older_valid(b))
        return ERR_CORRUPT;
    if (b->has_snapshot
            ? (b->snapshot.index == 0 || b->start_index > b->snapshot.index + 1 ||
               end <= b->snapshot.index || membership_parse(b->snapshot.configuration, &m) < 0)
            : (b->start_index != 1 ||
               (b->entry_count > 0 && b->entries[0].type != CONSENSUS_CHANGE)))
        return ERR_CORRUPT;
    for (size_t i = 0; i < b->entry_count; i++) {
        const struct consensus_entry *e = &b->entries[i];
        if (e->term < term || e->term > b->term || e->type < CONSENSUS_COMMAND ||
            e->type > CONSENSUS_CHANGE ||
            (e->type == CONSENSUS_CHANGE && membership_parse(e->payload, &m) < 0))
            return ERR_CORRUPT;
        term = e->term;
    }
    return 0;
}

void consensus_boot_membership(const struct consensus_boot *b, struct membership *ret_members,
                               size_t *ret_committed)
{
    *ret_members = (struct membership){0};
    *ret_committed = b->entry_count;
    if (b->has_snapshot)
        (void)membership_parse(b->snapshot.configuration, ret_members);
    for (size_t i = 0; i < b->entry_count; i++)
        if (b->entries[i].type == CONSENSUS_CHANGE &&
            (!b->has_snapshot || b->start_index + i > b->snapshot.configuration_index)) {
            (void)membership_parse(b->entries[i].payload, ret_members);
            if (b->start_index + i <= b->applied)
                *ret_committed = i;
        }
}

/* Puts the boot image's older entries before those that libraft was started with. Its start
 * event would need memory for each entry, although it keeps only one record for each term. */
static void boot_add_older(const struct consensus_boot *b, struct raft_trail *trail)
{
    struct raft_trail longer = *trail;
    longer.size = (unsigned)b->older_count + trail->size;
    longer.records = raft_calloc(longer.size, sizeof(*longer.records));
    if (!longer.records)
        abort();
    longer.front = longer.back = 0;
    longer.offset = b->older_index - 1;
    for (size_t i = 0; i < b->older_count && b->older[i].term < b->entries[0].term; i++) {
        longer.records[longer.back].index = b->older[i].last_index;
        longer.records[longer.back++].term = b->older[i].term;
    }
    for (unsigned i = trail->front; i != trail->back; i = (i + 1) % trail->size)
        longer.records[longer.back++] = trail->records[i];
    raft_free(trail->records);
    *trail = longer;
}

static struct raft_entry *boot_entries(const struct consensus_boot *b)
{
    struct raft_entry *entries = raft_calloc(b->entry_count + 1, sizeof(*entries));
    if (!entries)
        abort();
    for (size_t i = 0; i < b->entry_count; i++) {
        const struct consensus_entry *e = &b->entries[i];
        entries[i].term = e->term;
        entries[i].type = (enum raft_entry_type)e->type;
        entries[i].buf.base = UNCONST(e->payload.ptr);
        entries[i].buf.len = e->payload.size;
    }
    return entries;
}

void consensus_boot_prepare(struct consensus *c, const struct consensus_boot *b, bool is_sole,
                            struct raft_snapshot_metadata *metadata, struct raft_event *event)
{
    event->start.term = b->term;
    event->start.voted_for = b->voted_for;
    event->start.start_index = b->start_index;
    if (b->has_snapshot) {
        metadata->index = b->snapshot.index;
        metadata->term = b->snapshot.term;
        metadata->configuration_index = b->snapshot.configuration_index;
        event->start.metadata = metadata;
        strbuf_add(&c->snapshot_configuration, b->snapshot.configuration);
        c->snapshot = b->snapshot;
        c->snapshot.configuration = strbuf_span(&c->snapshot_configuration);
    }
    if (is_sole && !c->is_held) { /* see leave_term() in consensus.c */
        event->start.term++;
        event->start.voted_for = c->config.id;
        c->update->has_vote = true;
        c->update->term = event->start.term;
        c->update->voted_for = event->start.voted_for;
    }
    event->start.n_entries = (unsigned)b->entry_count;
    event->start.entries = boot_entries(b);
    c->last = c->durable = c->posted = b->start_index + b->entry_count - 1;
    c->commit = c->apply_to = b->applied;
    if (c->is_held) {
        c->commit = c->last; /* the only voter's disk is a majority */
        c->raft.id = 0;      /* or the core would elect itself in this step */
    }
}

void consensus_boot_finish(struct consensus *c, const struct consensus_boot *b,
                           struct raft_event *event)
{
    c->raft.id = c->config.id;
    raft_free(event->start.entries);
    if (b->older_count > 0)
        boot_add_older(b, &c->raft.trail);
}
