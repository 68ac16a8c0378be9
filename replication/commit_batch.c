/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/commit_batch.h"

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "replication/apply/applier.h"
#include "replication/applying.h"
#include "replication/log/raftdb.h"
#include "replication/raft/command.h"
#include "replication/raft/level_past.h"
#include "replication/read/read_generations.h"
#include "replication/read/read_node.h"
#include "replication/state/keyspace.h"
#include "replication/state/statedb.h"
#include "replication/state/statedb_damage.h"

/* Reads ahead when entries are asked for in order, but only committed ones: those never
 * change. */
static int read_record(struct commit_batch *a, uint64_t index, struct log_record *ret_record)
{
    const bool is_next = index == a->fetched_index + 1;
    a->fetched_index = index;
    if (index - a->ahead.first_index >= a->ahead.count) {
        const uint64_t commit = a->core ? consensus_commit(a->core) : 0;
        const uint64_t durable = a->core ? consensus_durable(a->core) : 0;
        const uint64_t to = MIN(commit, durable);
        if (!is_next || index >= to)
            return raftdb_read(a->raftdb, index, &a->fetched, ret_record);
        const int rc = raftdb_read_run(a->raftdb, index, to, &a->ahead);
        if (rc < 0)
            return rc;
    }
    *ret_record = a->ahead.records[index - a->ahead.first_index];
    return 0;
}

int commit_batch_read_back(uint64_t index, struct consensus_entry *ret_entry, void *arg)
{
    struct log_record record;
    const int rc = read_record(arg, index, &record);
    if (rc < 0)
        return rc;
    *ret_entry = (struct consensus_entry){.term = record.term,
                                          .type = (enum consensus_entry_type)record.type,
                                          .payload = record.payload};
    return 0;
}

/* The first generation begins with the entry that completes the upgrade. */
static int apply_generation(struct commit_batch *a, struct statedb_batch *batch, uint64_t index,
                            const struct consensus_entry *e)
{
    CLEANUP(generations_done) struct generations list = {0};
    CLEANUP(strbuf_done) struct strbuf key = {0}, value = {0};
    const struct statedb_view *view = statedb_batch_view(batch);
    const int rc = read_generations(view, &list);
    if (rc < 0 || !(list.count > 0 ? generations_begins(&list, e)
                                   : read_node_has_level(view, LEVEL_GENERATIONS)))
        return rc;
    a->has_first_generation |= list.count == 0;
    generations_add(&list, index, e);
    generations_format(&list, &value);
    keyspace_cluster(&key, KEYSPACE_GROUP, KEYSPACE_CLUSTER_GENERATIONS);
    statedb_put(batch, KEYSPACE_CLUSTER, strbuf_span(&key), strbuf_span(&value));
    return 0;
}

/* Returns 1 if the command may have changed the command level, 0 or an error. */
static int apply_command(struct commit_batch *a, struct statedb_batch *batch, uint64_t index,
                         const struct consensus_entry *e, struct proposal_queue *done)
{
    struct command_header header = {0};
    Store__Command *command = NULL;
    Store__Result result = STORE__RESULT__INIT;
    if (command_parse(e->payload, &a->arena, &header, &command) < 0)
        (void)command_parse_header(e->payload, &header);
    if (header.stamp_us)
        a->stamp_us = header.stamp_us;
    a->has_new_time |= command && (command->body_case == STORE__COMMAND__BODY_TIME_SET ||
                                   command->body_case == STORE__COMMAND__BODY_TIME_REPAIR);
    commit_watch_note(&a->news, command);
    if (a->is_witness && (!command || !applier_concerns_cluster(command)))
        return 0;
    applying_begin(index, command);
    int rc = applier_apply(batch, index, &header, command, &a->arena, &result);
    applying_end();
    if (rc == 0)
        rc = statedb_damage_read_error(statedb_batch_view(batch));
    if (rc < 0) {
        a->failed_index = index;
        a->failed_kind = applying_kind(command);
        return rc;
    }
    if (command && command->body_case == STORE__COMMAND__BODY_STATE_VERDICT &&
        state_check_compare(&a->check, command->state_verdict->index,
                            command->state_verdict->hash) < 0) {
        a->diverged_index = command->state_verdict->index;
        return ERR_CORRUPT;
    }
    struct proposal *p = proposer_applied(a->own, &header);
    if (p) {
        proposal_set_result(p, &result);
        proposal_queue_push(done, p);
    }
    return command && applier_concerns_cluster(command);
}

void commit_batch_note(struct commit_batch *a, uint64_t index, struct span configuration)
{
    strbuf_clear(&a->configuration);
    strbuf_add(&a->configuration, configuration);
    a->configuration_index = index;
}

void commit_batch_describe(const struct commit_batch *a, Store__Checkpoint *ret_about)
{
    const struct statedb_applied *applied = statedb_get_applied(a->statedb);
    store__checkpoint__init(ret_about);
    ret_about->index = applied->index;
    ret_about->term = applied->term;
    ret_about->hash = applied->hash;
    ret_about->configuration_index = a->configuration_index;
    ret_about->configuration.data = (uint8_t *)a->configuration.data;
    ret_about->configuration.len = a->configuration.size;
    ret_about->stamp_us = a->stamp_us;
}

bool commit_batch_is_overdue(const struct commit_batch *a)
{
    return a->steady_us && a->steady_us(a->clock_arg) > a->until_us;
}

int commit_batch_step(struct commit_batch *a, uint64_t apply_to, struct proposal_queue *done)
{
    struct statedb_batch *batch = statedb_batch_begin(a->statedb);
    uint64_t index = a->applied;
    uint64_t term = statedb_get_applied(a->statedb)->term;
    bool has_change = false;
    int rc = 0;
    a->failed_index = 0;
    a->news.is_chat_only = true;
    a->news.user_count = 0;
    while (rc == 0 && !has_change && index < apply_to &&
           index < a->applied + COMMIT_BATCH_ENTRIES_MAX &&
           statedb_batch_size(batch) < COMMIT_BATCH_SIZE_MAX &&
           (index == a->applied || !commit_batch_is_overdue(a))) {
        struct consensus_entry e;
        index++;
        if (a->given)
            e = a->given[index - a->given_index];
        else if (!consensus_entry(a->core, index, &e))
            rc = commit_batch_read_back(index, &e, a);
        if (rc < 0)
            break;
        if (e.type == CONSENSUS_COMMAND) {
            rc = apply_command(a, batch, index, &e, done);
            arena_reset(&a->arena);
        } else if (e.type == CONSENSUS_CHANGE) {
            commit_batch_note(a, index, e.payload);
            statedb_batch_configuration(batch, index);
            has_change = true;
        }
        if (rc > 0 || (rc == 0 && (e.term != term || e.type == CONSENSUS_BARRIER)))
            rc = apply_generation(a, batch, index, &e);
        term = e.term;
        state_check_note(&a->check, index, statedb_batch_hash(batch));
    }
    if (rc < 0)
        statedb_batch_abandon(batch);
    else
        rc = statedb_batch_commit(batch, index, term);
    if (rc < 0)
        return rc;
    a->news.entry_count = index - a->applied;
    a->applied = index;
    return has_change;
}

void commit_batch_done(struct commit_batch *a)
{
    strbuf_done(&a->configuration);
    strbuf_done(&a->fetched);
    arena_done(&a->ahead.arena);
    arena_done(&a->arena);
}
