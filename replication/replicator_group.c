/* SPDX-License-Identifier: Apache-2.0 */
/* Group commit on the leader. The proposals that arrive in one loop iteration become one
 * append.
 *
 * A commit costs syncs, packets and wake-ups on every node, however few entries it has. Entries
 * that arrive while one is running therefore wait for its end and share the next. Nothing waits
 * when the log is committed. */
#include "base/util/mem.h"
#include "replication/raft/command.h"
#include "replication/replicator_core.h"

/* Behind a slower commit, appends are pipelined. Between sites every commit is slower. */
enum { GROUP_WAIT_MAX_MS = 10, GROUP_WAIT_FAR_MS = 2 };

static void group_clear(struct replicator_group *g)
{
    strbuf_done(&g->bytes);
    g->bytes = (struct strbuf){0};
    g->count = 0;
}

static bool group_is_committing(const struct replicator *r)
{
    return consensus_commit(r->consensus) < consensus_last(r->consensus);
}

void replicator_group_add(struct replicator *r, struct span entry)
{
    struct replicator_group *g = &r->group;
    if (g->term != consensus_term(r->consensus))
        group_clear(g);
    g->term = consensus_term(r->consensus);
    if (g->count == 0)
        g->due_ms = r->io.now_ms(r->io.arg) +
                    (r->time.round_trip_ms ? GROUP_WAIT_FAR_MS : GROUP_WAIT_MAX_MS);
    if (g->count == g->capacity) {
        g->capacity = g->capacity ? g->capacity * 2 : 16;
        g->entries = mem_resized(g->entries, g->capacity, sizeof(*g->entries));
    }
    g->entries[g->count++].size = entry.size;
    strbuf_add(&g->bytes, entry);
}

void replicator_group_turn(struct replicator *r)
{
    struct replicator_group *g = &r->group;
    const uint64_t now_ms = r->io.now_ms(r->io.arg);
    if (g->term != consensus_term(r->consensus))
        group_clear(g); /* the proposers resend them to the new leader */
    if (g->count == 0 || (now_ms < g->due_ms && group_is_committing(r)) ||
        replicator_time_is_awaited(r))
        return;
    const uint64_t stamp_us = replicator_time_stamp(r);
    char *block = consensus_block_new(g->bytes.size), *at = block;
    memcpy(block, g->bytes.data, g->bytes.size);
    for (size_t i = 0; i < g->count; i++) {
        command_stamp(at, stamp_us);
        g->entries[i].ptr = at;
        at += g->entries[i].size;
    }
    const struct consensus_event event = {.type = CONSENSUS_PROPOSED,
                                          .now_ms = now_ms,
                                          .block = block,
                                          .payloads = g->entries,
                                          .payload_count = g->count};
    group_clear(g);
    if (replicator_step(r, &event) < 0)
        proposal_dedupe_reset(&r->filter); /* a leadership transfer is in progress */
}

uint64_t replicator_group_wake_ms(const struct replicator *r)
{
    return r->group.count && !replicator_time_is_awaited(r) ? r->group.due_ms : UINT64_MAX;
}

void replicator_group_done(struct replicator *r)
{
    group_clear(&r->group);
    free(r->group.entries);
}
