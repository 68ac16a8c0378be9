/* SPDX-License-Identifier: Apache-2.0 */
/* Starts the Raft core: from the log on disk, from the first entry of a new cluster, or after a
 * state restored from a backup. */
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "replication/log/raftdb.h"
#include "replication/replicator_core.h"
#include "replication/startup_image.h"
#include "replication/state/statedb.h"

enum { IN_FLIGHT_ENTRIES_MAX = 8192 }; /* unacknowledged entries per follower */

/* A machine that was set back with its memory has the same boot id, but not the same clock. */
static uint64_t boot_draw(void *arg)
{
    const struct replicator *r =
        CONTAINER_OF((struct commit_batch *)arg, struct replicator, run);
    return (r->boot_id + r->run.applied) * 0x9e3779b97f4a7c15ULL + r->io.now_us(r->io.arg);
}

static int boot_start(struct replicator *r, struct strbuf *why)
{
    CLEANUP(startup_image_done) struct startup_image image = {0};
    int rc = startup_image_load(r->raftdb, r->statedb, &image, why);
    if (rc < 0)
        return rc;
    r->run.stamp_us = image.stamp_us;
    r->run.has_new_time = true;
    r->time.trusted.is_started = false;
    r->first_index = image.boot.older_index;
    r->run.applied = r->apply_to = image.boot.applied;
    commit_batch_note(&r->run, image.configuration_index, image.configuration);

    const struct consensus_config core = {.id = r->config->node_id,
                                          .seed = r->config->seed,
                                          .election_timeout_ms = r->config->election_timeout_ms,
                                          .heartbeat_timeout_ms =
                                              r->config->heartbeat_timeout_ms,
                                          .in_flight_max = IN_FLIGHT_ENTRIES_MAX,
                                          .read_entry = commit_batch_read_back,
                                          .draw = boot_draw,
                                          .holds_only_voter = true,
                                          .arg = &r->run};
    struct consensus_update update;
    rc = consensus_new(&core, &image.boot, r->io.now_ms(r->io.arg), &r->consensus, &update);
    if (rc < 0) {
        strbuf_add_text(why, "the log violates a Raft invariant: it is damaged");
        raftdb_note_lost(r->raftdb);
        return rc;
    }
    r->run.core = r->consensus;
    r->positions.start =
        (struct positions_mark){.boot_id = r->boot_id,
                                .term = image.boot.term,
                                .index = image.boot.start_index + image.boot.entry_count - 1};
    if (r->positions.committed >
        consensus_last(r->consensus)) { /* a recovery has cut the log */
        r->positions.committed = consensus_last(r->consensus);
        r->positions.is_changed = true;
    }
    replicator_history_load(r);
    replicator_carry_out(r, &update);
    if (r->is_failed) {
        strbuf_add_text(why, "cannot write term and vote to the log database");
        return ERR_STORAGE;
    }
    replicator_ask_turn(r);
    return 0;
}

/* Restarts the core after its empty log has been replaced. */
static int boot_again(struct replicator *r, struct strbuf *why)
{
    struct consensus *blank = r->consensus;
    const int rc = boot_start(r, why);
    if (r->consensus != blank)
        consensus_free(blank);
    return rc;
}

int replicator_boot_found(struct replicator *r, struct strbuf *why)
{
    CLEANUP(strbuf_done) struct strbuf bytes = {0};
    struct membership self = {.count = 0};
    (void)membership_set(&self, r->config->node_id, MEMBERSHIP_VOTER);
    membership_format(&self, &bytes);
    const int rc = raftdb_found(r->raftdb, consensus_term(r->consensus), strbuf_span(&bytes));
    if (rc < 0) {
        strbuf_add_text(why, "cannot write the first log entry");
        return rc;
    }
    return boot_again(r, why);
}

int replicator_boot(struct replicator *r, struct strbuf *why)
{
    CLEANUP(strbuf_done) struct strbuf saved = {0};
    raftdb_read_positions(r->raftdb, &saved);
    positions_load(&r->positions, strbuf_span(&saved));
    uint64_t offered = 0;
    r->pair.is_marked =
        raftdb_read_index(r->raftdb, RAFTDB_OFFERED, &offered) < 0 || offered > 0;
    const int rc = boot_start(r, why);
    return rc == 0 && r->config->is_founder && consensus_last(r->consensus) == 0
               ? replicator_boot_found(r, why)
               : rc;
}

int replicator_boot_behind(struct replicator *r, const Store__Checkpoint *about,
                           struct statedb_disk *base, struct strbuf *why)
{
    const struct log_record_snapshot snapshot = replicator_install_record(about);
    const int rc =
        raftdb_bootstrap_restored(r->raftdb, consensus_term(r->consensus), &snapshot);
    struct statedb_disk *const former = rc < 0 ? base : statedb_exchange(r->statedb, base);
    r->io.retire(former, r->io.arg);
    if (rc < 0) {
        strbuf_add_text(why, "cannot write the new cluster's log");
        return rc;
    }
    return boot_again(r, why);
}
