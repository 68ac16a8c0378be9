/* SPDX-License-Identifier: Apache-2.0 */
/* The state of another node in the place of ours, when the leader has no longer the log that
 * would bring ours up to date.
 *
 *     core wants it -> world.fetch() -> replicator_fetched() -> core agrees
 *         -> log emptied, synced -> (no flush under way) -> states exchanged -> core goes on
 *
 * Until the core agrees this node votes and takes entries as ever. What a crash leaves: before
 * the log's write, the old state and the old log; after it, an empty log that begins behind the
 * new state, which the next start puts in its place (statedb_dir.h). */
#include "base/util/err.h"
#include "replication/log/logwriter.h"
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

bool replicator_install_is_under_way(const struct replicator *r)
{
    return r->install.stage > INSTALL_READY;
}

static void install_end(struct replicator *r, struct statedb_disk *retired)
{
    checkpoint_free(r->install.about);
    r->install = (struct replicator_install){.stage = INSTALL_NONE};
    r->io.retire(retired, r->io.arg);
}

/* The core takes it as from the leader of today; without one it waits. */
static void install_offer(struct replicator *r)
{
    const struct consensus_event event = {.type = CONSENSUS_PULLED,
                                          .now_ms = r->io.now_ms(r->io.arg),
                                          .snapshot = install_snapshot(r->install.about)};
    const bool is_old = r->install.about->index <= r->apply_to;
    const int rc = is_old ? ERR_INVALID : replicator_step(r, &event);
    if (r->install.stage == INSTALL_READY && rc != ERR_NOT_LEADER)
        install_end(r, r->install.base); /* the log has got there by itself */
}

struct logrecord_snapshot replicator_install_record(const Store__Checkpoint *about)
{
    return (struct logrecord_snapshot){.index = about->index,
                                       .term = about->term,
                                       .configuration_index = about->configuration_index,
                                       .first_index = about->index + 1,
                                       .stamp_us = about->stamp_us,
                                       .configuration = install_configuration(about)};
}

void replicator_install_log(struct replicator *r, const struct consensus_update *u)
{
    const struct logrecord_snapshot snapshot = replicator_install_record(r->install.about);
    /* By way of the log writer: behind all that it was given before. */
    struct logwriter_request *request =
        logwriter_request_new(u->generation, 0, snapshot.first_index);
    logwriter_request_install(request, &snapshot);
    r->install.stage = INSTALL_LOGGING;
    r->install.generation = u->generation;
    r->io.append(request, r->io.arg);
}

void replicator_install_logged(struct replicator *r, uint64_t generation)
{
    if (r->install.stage == INSTALL_LOGGING && generation == r->install.generation)
        r->install.stage = INSTALL_LOGGED;
}

/* Whether the new state has the result of the node's oldest proposal in flight: 1, 0, or an
 * error. */
static int install_find_result(const struct replicator *r, struct strbuf *key,
                               struct strbuf *value)
{
    keyspace_proposal(key, r->config->group, r->own.node, r->own.epoch,
                      r->own.in_flight.head->sequence);
    return statedb_get(statedb_view(r->statedb), KEYSPACE_PROPOSALS, strbuf_span(key), value);
}

/* Own proposals that the passed over part of the log held: nobody will apply them here, and the
 * leader would let no copy of them pass. Their results are rows of the state. */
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
        replicator_fail(r, rc, "cannot read the state database");
    strbuf_done(&key);
    strbuf_done(&value);
}

static void install_exchange(struct replicator *r)
{
    const Store__Checkpoint *about = r->install.about;
    const struct consensus_event event = {.type = CONSENSUS_INSTALLED,
                                          .now_ms = r->io.now_ms(r->io.arg),
                                          .snapshot = install_snapshot(about)};
    struct statedb_disk *const former = statedb_exchange(r->statedb, r->install.base);
    r->install.base = NULL;
    r->run.applied = r->apply_to = about->index;
    r->run.check = (struct statecheck){0}; /* no verdict on the former state */
    r->first_index = about->index + 1;
    if (about->stamp_us > r->run.stamp_us)
        r->run.stamp_us = about->stamp_us;
    commit_batch_note(&r->run, about->configuration_index, install_configuration(about));
    const int rc = replicator_step(r, &event);
    install_end(r, former);
    if (rc < 0) {
        replicator_fail(r, ERR_CORRUPT, "the consensus core refused the snapshot it requested");
        return;
    }
    install_answer_own(r);
    r->io.applied(r->run.applied, r->io.arg);
    replicator_submit_look_up(r);
}

void replicator_install_turn(struct replicator *r)
{
    if (r->install.stage == INSTALL_READY)
        install_offer(r);
    if (r->install.stage == INSTALL_LOGGED && !statedb_flush_is_busy(r->statedb))
        install_exchange(r);
}
