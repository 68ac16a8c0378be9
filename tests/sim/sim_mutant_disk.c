/* SPDX-License-Identifier: Apache-2.0 */
/* Mutants that change what nodes write to disk, and when. */
#include <rocksdb/c.h>

#include "replication/log/raftdb.h"
#include "replication/replicator.h"
#include "replication/state/statedb_disk.h"
#include "replication/state/statedb_flush.h"
#include "tests/sim/sim_mutant.h"
#include "tests/sim/sim_rocksdb.h"

enum {
    LOGS_MAX = 16,
    RESULT_KEY_SIZE = 28 /* keyspace_proposal(): no other key has this size */
};

/* The writes to one log that a mutant has postponed. */
static struct mutant_log {
    const struct raftdb *db; /* NULL: free */
    struct log_record_vote vote;
    uint64_t term; /* of the last vote */
    bool has_vote, has_cut, is_cut_due;
} logs[LOGS_MAX];

static rocksdb_writebatch_t *applied; /* the applied index, split from its flush */

static struct mutant_log *mutant_log_of(const struct raftdb *db)
{
    struct mutant_log *free_one = &logs[0];
    for (size_t i = 0; i < LOGS_MAX; i++) {
        if (logs[i].db == db)
            return &logs[i];
        if (!logs[i].db)
            free_one = &logs[i];
    }
    *free_one = (struct mutant_log){.db = db};
    return free_one;
}

/* ---- Wrapped calls ----------------------------------------------------------------------- */

/* NOLINTBEGIN(readability-identifier-naming,bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp):
 * ld names them. */

void __real_raftdb_close(struct raftdb *db);
void __wrap_raftdb_close(struct raftdb *db);
void __wrap_raftdb_close(struct raftdb *db)
{
    if (db)
        mutant_log_of(db)->db = NULL;
    __real_raftdb_close(db);
}

int __real_raftdb_write_vote(struct raftdb *db, const struct log_record_vote *vote);
int __wrap_raftdb_write_vote(struct raftdb *db, const struct log_record_vote *vote);
int __wrap_raftdb_write_vote(struct raftdb *db, const struct log_record_vote *vote)
{
    struct log_record_vote written = *vote;
    if (sim_mutant_is(SIM_MUTANT_FORGOTTEN_VOTE)) {
        written.voted_for = 0;
    } else if (sim_mutant_is(SIM_MUTANT_LATE_TERM)) {
        struct mutant_log *log = mutant_log_of(db);
        written.term = log->term ? log->term : vote->term;
        log->vote = *vote;
        log->term = vote->term;
        log->has_vote = true;
    } else if (sim_mutant_is(SIM_MUTANT_UNSYNCED_VOTE)) {
        sim_rocksdb_lie(sim_mutant_dir(), true);
    }
    const int rc = __real_raftdb_write_vote(db, &written);
    if (sim_mutant_is(SIM_MUTANT_UNSYNCED_VOTE))
        sim_rocksdb_lie(sim_mutant_dir(), false);
    return rc;
}

void __real_raftdb_batch_truncate(struct raftdb *db, uint64_t from);
void __wrap_raftdb_batch_truncate(struct raftdb *db, uint64_t from);
void __wrap_raftdb_batch_truncate(struct raftdb *db, uint64_t from)
{
    if (sim_mutant_is(SIM_MUTANT_LATE_CUT))
        mutant_log_of(db)->has_cut = true;
    else if (!sim_mutant_is(SIM_MUTANT_KEPT_TAIL))
        __real_raftdb_batch_truncate(db, from);
}

void __real_raftdb_batch_put(struct raftdb *db, uint64_t index, const struct log_record *r);
void __wrap_raftdb_batch_put(struct raftdb *db, uint64_t index, const struct log_record *r);
void __wrap_raftdb_batch_put(struct raftdb *db, uint64_t index, const struct log_record *r)
{
    struct mutant_log *log = mutant_log_of(db);
    if (log->is_cut_due)
        __real_raftdb_batch_truncate(db, index);
    log->is_cut_due = false;
    __real_raftdb_batch_put(db, index, r);
}

int __real_raftdb_batch_commit(struct raftdb *db);
int __wrap_raftdb_batch_commit(struct raftdb *db);
int __wrap_raftdb_batch_commit(struct raftdb *db)
{
    const bool is_lying = sim_mutant_is(SIM_MUTANT_UNSYNCED_LOG);
    if (is_lying)
        sim_rocksdb_lie(sim_mutant_dir(), true);
    int rc = __real_raftdb_batch_commit(db);
    if (is_lying)
        sim_rocksdb_lie(sim_mutant_dir(), false);
    struct mutant_log *log = mutant_log_of(db);
    if (rc == 0 && log->has_vote)
        rc = __real_raftdb_write_vote(db, &log->vote);
    log->is_cut_due |= log->has_cut;
    log->has_vote = log->has_cut = false;
    return rc;
}

void __real_replicator_written(struct replicator *r, int rc, uint64_t generation,
                               uint64_t index);
void __wrap_replicator_written(struct replicator *r, int rc, uint64_t generation,
                               uint64_t index);
void __wrap_replicator_written(struct replicator *r, int rc, uint64_t generation,
                               uint64_t index)
{
    __real_replicator_written(r, sim_mutant_is(SIM_MUTANT_FAILED_SYNC) ? 0 : rc, generation,
                              index);
}

int __real_statedb_flush_sync(struct statedb *db);
int __wrap_statedb_flush_sync(struct statedb *db);
int __wrap_statedb_flush_sync(struct statedb *db)
{
    return sim_mutant_is(SIM_MUTANT_EARLY_CUT) ? 0 : __real_statedb_flush_sync(db);
}

void __real_rocksdb_writebatch_put_cf(rocksdb_writebatch_t *batch,
                                      rocksdb_column_family_handle_t *family, const char *key,
                                      size_t key_size, const char *value, size_t value_size);
void __wrap_rocksdb_writebatch_put_cf(rocksdb_writebatch_t *batch,
                                      rocksdb_column_family_handle_t *family, const char *key,
                                      size_t key_size, const char *value, size_t value_size);
void __wrap_rocksdb_writebatch_put_cf(rocksdb_writebatch_t *batch,
                                      rocksdb_column_family_handle_t *family, const char *key,
                                      size_t key_size, const char *value, size_t value_size)
{
    if (sim_mutant_is(SIM_MUTANT_LOST_RESULTS) && key_size == RESULT_KEY_SIZE)
        return;
    if (sim_mutant_is(SIM_MUTANT_SPLIT_FLUSH) &&
        span_is(span_of(key, key_size), STATEDB_DISK_APPLIED_KEY))
        batch = applied = rocksdb_writebatch_create();
    __real_rocksdb_writebatch_put_cf(batch, family, key, key_size, value, value_size);
}

void __real_rocksdb_write(rocksdb_t *db, const rocksdb_writeoptions_t *options,
                          rocksdb_writebatch_t *batch, char **error);
void __wrap_rocksdb_write(rocksdb_t *db, const rocksdb_writeoptions_t *options,
                          rocksdb_writebatch_t *batch, char **error);
void __wrap_rocksdb_write(rocksdb_t *db, const rocksdb_writeoptions_t *options,
                          rocksdb_writebatch_t *batch, char **error)
{
    if (applied) {
        __real_rocksdb_write(db, options, applied, error);
        rocksdb_writebatch_destroy(applied);
        applied = NULL;
    }
    if (!*error)
        __real_rocksdb_write(db, options, batch, error);
}

/* NOLINTEND(readability-identifier-naming,bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)
 */
