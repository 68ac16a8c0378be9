/* SPDX-License-Identifier: Apache-2.0 */
/* Installs another node's snapshot when the leader has compacted the entries that this node
 * needs (Raft paper, section 7).
 *
 *     core requests it -> fetch() -> replicator_fetched() -> core accepts
 *         -> log emptied, synced -> (no flush running) -> states exchanged -> core continues
 *
 * Until the core accepts the snapshot, this node votes and appends entries as usual. A crash
 * before the log write leaves the old state and the old log. A crash after it leaves an empty
 * log that starts after the new state, which the next start moves into place
 * (statedb_dir.h). */
#include "base/sys/log.h"
#include "base/util/err.h"
#include "replication/log/log_writer.h"
#include "replication/replicator_core.h"
#include "replication/snapshot/checkpoint.h"
#include "replication/state/keyspace.h"
#include "replication/state/statedb_disk.h"
#include "replication/state/statedb_flush.h"

static struct span install_configuration(const Store__Checkpoint *about)
{
    return span_of(about->configuration.data, about->configuration.len);
}

static struct consensus_snapshot install_snapshot(const Store__Checkpoint *about)
{
    return (struct consensus_snapshot){.index = about->index,
                                       .term = about->term,
                                       .configuration_index = about->configuration_index,
                                       .configuration = install_configuration(about)};
}

static void install_end(struct replicator *r, struct statedb_disk *retired)
{
    checkpoint_free(r->install.about);
    r->install = (struct replicator_install){.stage = INSTALL_NONE};
    r->repair.is_staged = r->repair.is_log_behind = false;
    r->io.retire(retired, r->io.arg);
}

/* Offers the snapshot to the core as if the current leader had sent it. Without a leader, the
 * snapshot stays staged. */
static void install_offer(struct replicator *r)
{
    const struct consensus_event event = {.type = CONSENSUS_PULLED,
                                          .now_ms = r->io.now_ms(r->io.arg),
                                          .snapshot = install_snapshot(r->install.about)};
    const bool is_old = r->install.about->index <= r->apply_to;
    const int rc = is_old ? ERR_INVALID : replicator_step(r, &event);
    if (r->install.stage == INSTALL_READY && rc != ERR_NOT_LEADER)
        install_end(r, r->install.base); /* obsolete: the log has caught up */
}

struct log_record_snapshot replicator_install_record(const Store__Checkpoint *about)
{
    return (struct log_record_snapshot){.index = about->index,
                                        .term = about->term,
                                        .configuration_index = about->configuration_index,
                                        .first_index = about->index + 1,
                                        .stamp_us = about->stamp_us,
                                        .configuration = install_configuration(about)};
}

void replicator_install_log(struct replicator *r, const struct consensus_update *u)
{
    const struct log_record_snapshot snapshot = replicator_install_record(r->install.about);
    /* Goes through the log writer, so that it is ordered after all earlier writes. */
    struct log_writer_request *request =
        log_writer_request_new(u->generation, 0, snapshot.first_index);
    log_writer_request_install(request, &snapshot);
    r->install.stage = INSTALL_LOGGING;
    r->install.generation = u->generation;
    r->io.append(request, r->io.arg);
}

void replicator_install_logged(struct replicator *r, uint64_t generation)
{
    if (r->install.stage == INSTALL_LOGGING && generation == r->install.generation)
        r->install.stage = INSTALL_LOGGED;
}

/* Looks up the result of this node's oldest proposal in flight in the new state. Returns 1, 0
 * or an error. */
static int install_find_result(const struct replicator *r, struct strbuf *key,
                               struct strbuf *value)
{
    keyspace_proposal(key, r->config->group, r->own.node, r->own.epoch,
                      r->own.in_flight.head->sequence);
    return statedb_get(statedb_view(r->statedb), KEYSPACE_PROPOSALS, strbuf_span(key), value);
}

/* Answers this node's proposals that the snapshot covers, from the results stored in the state.
 * Their entries will never be applied here, and the leader would drop a resent copy. */
static void install_answer_own(struct replicator *r)
{
    struct strbuf key = {0}, value = {0};
    int rc = 0;
    while (!r->is_failed && r->own.in_flight.head &&
           (rc = install_find_result(r, &key, &value)) == 1) {
        const struct command_header header = {.proposer_node = r->own.node,
                                              .proposer_epoch = r->own.epoch,
                                              .sequence = r->own.in_flight.head->sequence};
        struct proposal *p = proposer_applied(&r->own, &header);
        p->result = store__result__unpack(NULL, value.size, (const uint8_t *)value.data);
        p->rc = p->result ? 0 : ERR_UNKNOWN;
        r->io.answer(p, r->io.arg);
    }
    if (rc < 0)
        replicator_fail_state(r, rc, "cannot read the state database");
    strbuf_done(&key);
    strbuf_done(&value);
}

/* is_log_kept: the log has the snapshot's entries, so the core needs only its membership. */
static void install_exchange(struct replicator *r, bool is_log_kept)
{
    const Store__Checkpoint *about = r->install.about;
    const struct consensus_event event = {.type = is_log_kept ? CONSENSUS_CHANGED
                                                              : CONSENSUS_INSTALLED,
                                          .now_ms = r->io.now_ms(r->io.arg),
                                          .index = about->configuration_index,
                                          .payload = install_configuration(about),
                                          .snapshot = install_snapshot(about)};
    const bool has_news = !is_log_kept || about->configuration_index > r->run.applied;
    if (replicator_repair_is_needed(r))
        log_info("store: the damaged state is replaced", LOG_U64("index", about->index));
    r->repair = (struct replicator_repair){0};
    struct statedb_disk *const former = statedb_exchange(r->statedb, r->install.base);
    r->install.base = NULL;
    r->run.applied = about->index;
    r->apply_to = MAX(r->apply_to, about->index);
    r->run.check = (struct state_check){0}; /* the recorded hashes belong to the old state */
    if (!is_log_kept)
        r->first_index = about->index + 1;
    r->run.stamp_us = about->stamp_us;
    r->run.has_new_time = true;
    commit_batch_note(&r->run, about->configuration_index, install_configuration(about));
    const int rc = has_news ? replicator_step(r, &event) : 0;
    install_end(r, former);
    replicator_history_load(r);
    if (rc < 0) {
        replicator_fail(r, ERR_CORRUPT, "the consensus core refused the snapshot it requested");
        return;
    }
    install_answer_own(r);
    r->io.applied(r->run.applied, r->io.arg);
    replicator_submit_look_up(r);
}

/* Replaces a damaged state (replicator_repair.c). The log is emptied only if the leader can no
 * longer bring it up to date. */
static void install_repair(struct replicator *r)
{
    const uint64_t index = r->install.about->index;
    const struct consensus_event event = {.type = CONSENSUS_PULLED,
                                          .now_ms = r->io.now_ms(r->io.arg),
                                          .snapshot = install_snapshot(r->install.about)};
    r->repair.is_staged = true;
    if (index < r->run.applied) {
        install_end(r, r->install.base);
    } else if (index > r->apply_to && r->repair.is_log_behind) {
        r->repair.is_log_behind = false;
        if (replicator_step(r, &event) != ERR_NOT_LEADER && r->install.stage == INSTALL_READY)
            install_end(r, r->install.base); /* our log has that entry, but needs a later one */
    } else if (index <= MIN(r->apply_to, consensus_durable(r->consensus)) &&
               !statedb_flush_is_busy(r->statedb)) {
        const int rc = raftdb_set_aside(r->raftdb, index);
        if (rc < 0)
            replicator_fail(r, rc, "cannot write to the log database");
        else
            install_exchange(r, true);
    }
}

void replicator_install_turn(struct replicator *r)
{
    if (r->install.stage == INSTALL_READY && replicator_repair_is_needed(r))
        install_repair(r);
    else if (r->install.stage == INSTALL_READY)
        install_offer(r);
    if (r->install.stage == INSTALL_LOGGED && !statedb_flush_is_busy(r->statedb))
        install_exchange(r, false);
}
