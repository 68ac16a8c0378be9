/* SPDX-License-Identifier: Apache-2.0 */
#include "base/util/err.h"
#include "replication/log/raftdb.h"
#include "replication/replicator_core.h"
#include "replication/state/statedb.h"
#include "replication/state/statedb_flush.h"

enum {
    FLUSHES_HELD_MAX = 4,  /* limit of unflushed state, in multiples of flush_size */
    PINNED_STEPS = 8,      /* see is_compaction_due() */
    ENTRIES_MAX = 1 << 30, /* of the log; libraft counts them in 32 bits */
};

bool replicator_compact_is_behind(const struct replicator *r)
{
    return statedb_flush_is_busy(r->statedb) &&
           statedb_flush_size(r->statedb) > FLUSHES_HELD_MAX * r->config->flush_size;
}

/* Requests a flush early enough to keep memory use and the replay at the next start small. */
void replicator_compact_turn(struct replicator *r)
{
    const uint64_t late_count = r->run.applied - statedb_get_flushed(r->statedb)->index;
    if (!statedb_flush_is_busy(r->statedb) &&
        (statedb_flush_size(r->statedb) > r->config->flush_size ||
         late_count > r->config->compact_after))
        r->unwritten.is_flush_wanted = true;
}

/* The first entry that compaction retains if the state at this index is on disk. keep_entries
 * counts from the pin too: a member may have applied entries that it lost in a crash. */
static uint64_t first_to_keep(const struct replicator *r, uint64_t index)
{
    const uint64_t oldest = index > ENTRIES_MAX ? index - ENTRIES_MAX : 0;
    const uint64_t pinned = MAX(r->pinned_index, oldest);
    const uint64_t needed = MIN(pinned, index);
    return needed >= r->first_index + r->config->keep_entries
               ? needed + 1 - r->config->keep_entries
               : r->first_index;
}

/* While the log is pinned, the snapshot's index still advances now and then, because the next
 * start reads all entries after it. */
static bool is_compaction_due(const struct replicator *r, uint64_t index, uint64_t first)
{
    const struct replica_config *c = r->config;
    const uint64_t snapshot = consensus_snapshot_index(r->consensus);
    return index > snapshot && (first > r->first_index + c->compact_after ||
                                (index >= snapshot + PINNED_STEPS * c->compact_after &&
                                 index > r->first_index + c->keep_entries + c->compact_after));
}

/* Deletes entries only after the state with their effects is synced to disk. If the latest
 * membership is not flushed yet, compaction waits for the next flush. */
void replicator_compact_compact(struct replicator *r)
{
    const struct statedb_applied *flushed = statedb_get_flushed(r->statedb);
    const uint64_t first = first_to_keep(r, flushed->index);
    if (r->is_failed || replicator_install_is_under_way(r) || replicator_repair_is_halted(r) ||
        !is_compaction_due(r, flushed->index, first) ||
        flushed->configuration_index != r->run.configuration_index)
        return;
    const struct consensus_event event = {
        .type = CONSENSUS_COMPACTED,
        .now_ms = r->io.now_ms(r->io.arg),
        .snapshot = {.index = flushed->index,
                     .term = flushed->term,
                     .configuration_index = r->run.configuration_index,
                     .configuration = strbuf_span(&r->run.configuration)},
        .trailing = (uint32_t)(flushed->index + 1 - first),
    };
    const struct log_record_snapshot snapshot = {.index = event.snapshot.index,
                                                 .term = event.snapshot.term,
                                                 .configuration_index =
                                                     r->run.configuration_index,
                                                 .first_index = first,
                                                 .stamp_us = r->run.stamp_us,
                                                 .configuration = event.snapshot.configuration};
    int rc = statedb_flush_sync(r->statedb);
    if (rc < 0) {
        replicator_fail_state(r, rc, "cannot write a snapshot");
        return;
    }
    rc = raftdb_compact(r->raftdb, &snapshot);
    if (rc < 0) {
        replicator_fail(r, rc, "cannot write a snapshot");
        return;
    }
    if (replicator_step(r, &event) < 0) {
        replicator_fail(r, ERR_CORRUPT, "the consensus core refused a snapshot");
        return;
    }
    r->first_index = snapshot.first_index;
}
