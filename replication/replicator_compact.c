/* SPDX-License-Identifier: Apache-2.0 */
#include "base/util/err.h"
#include "replication/log/raftdb.h"
#include "replication/replicator_core.h"
#include "replication/state/statedb.h"
#include "replication/state/statedb_flush.h"

enum { FLUSHES_HELD_MAX = 4 }; /* limit of unflushed state, in multiples of flush_size */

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

/* The number of entries up to index that compaction retains. */
static uint64_t upkeep_kept(const struct replicator *r, uint64_t index)
{
    const uint64_t kept = r->config->keep_entries;
    if (r->pinned_index >= index || index - r->pinned_index <= kept)
        return kept;
    const uint64_t wanted = index - r->pinned_index;
    return wanted < kept * REPLICATOR_PINNED_MAX ? wanted : kept * REPLICATOR_PINNED_MAX;
}

/* Deletes entries only after the state with their effects is synced to disk. If the latest
 * membership is not flushed yet, compaction waits for the next flush. */
void replicator_compact_compact(struct replicator *r)
{
    const struct replica_config *c = r->config;
    const struct statedb_applied *flushed = statedb_get_flushed(r->statedb);
    const uint64_t kept = upkeep_kept(r, flushed->index);
    if (r->is_failed || replicator_install_is_under_way(r) ||
        flushed->index < r->first_index + kept + c->compact_after ||
        flushed->configuration_index != r->run.configuration_index)
        return;
    const struct consensus_event event = {
        .type = CONSENSUS_COMPACTED,
        .now_ms = r->io.now_ms(r->io.arg),
        .snapshot = {.index = flushed->index,
                     .term = flushed->term,
                     .configuration_index = r->run.configuration_index,
                     .configuration = strbuf_span(&r->run.configuration)},
        .trailing = (uint32_t)kept,
    };
    const struct logrecord_snapshot snapshot = {.index = event.snapshot.index,
                                                .term = event.snapshot.term,
                                                .configuration_index =
                                                    r->run.configuration_index,
                                                .first_index = event.snapshot.index - kept + 1,
                                                .stamp_us = r->run.stamp_us,
                                                .configuration = event.snapshot.configuration};
    int rc = statedb_flush_sync(r->statedb);
    if (rc == 0)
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
    if (r->first_index > r->pinned_index && r->first_index - r->pinned_index > 1) {
        r->pinned_index = UINT64_MAX;
        r->io.outrun(r->io.arg);
    }
}
