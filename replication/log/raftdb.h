/* SPDX-License-Identifier: Apache-2.0 */
/* Raft log storage: this node's log, term and vote, synced to disk (log_record.h).
 *
 * Each write starts only after the previous one is synced, so a recovered log must have no gap.
 * raftdb_load() verifies contiguous indexes, checksums and non-decreasing terms. A lost tail is
 * detected by complete writes after a damaged one (wal_check.h), by a mark (log_mark.h) and by
 * the state's applied row, which is never ahead of the synced log (startup_image.h). A node
 * that fails these checks must not vote, because it has lost acknowledged data.
 *
 * Threads: a batch is filled and committed on one thread (the log writer); the rest on the
 * replication thread; raftdb_read() on any. Errors: ERR_STORAGE, ERR_CORRUPT. */
#pragma once

#include <stdint.h>

#include "base/util/arena.h"
#include "base/util/strbuf.h"
#include "replication/log/log_record.h"

struct damage;
struct raftdb;
struct rocks;

struct raftdb_config {
    const char *path;
    uint32_t group;
    uint64_t node_id;
    const char *node_name;
    bool may_create;
    bool is_salvage;     /* read-only, and ends before the first damaged write */
    uint64_t loaded_max; /* entries up to the snapshot that raftdb_load() reads; 0: all */
};

/* Opens the database. If allowed, creates an empty one and records this node as its owner. On
 * failure a sentence is added to why: ERR_FOREIGN if it belongs to another node, ERR_NOT_FOUND,
 * ERR_CORRUPT, ERR_STORAGE. */
int raftdb_open(const struct raftdb_config *config, struct raftdb **ret_db, struct strbuf *why);
void raftdb_close(struct raftdb *db);

/* Whether this open created the database. */
bool raftdb_is_new(const struct raftdb *db);

/* Bootstraps a new cluster in an empty log: entry 1 is this membership. Synced. term is the
 * highest that the node has seen. */
int raftdb_found(struct raftdb *db, uint64_t term, struct span membership);

/* The same for a cluster restored from a staged state: the empty log starts after this
 * snapshot. */
int raftdb_bootstrap_restored(struct raftdb *db, uint64_t term,
                              const struct log_record_snapshot *snapshot);

struct raftdb_boot {
    struct log_record_vote vote;
    struct log_record_snapshot
        snapshot;          /* its strings are valid until the database is closed */
    uint64_t first_index;  /* of the log; last_index + 1 when it is empty */
    uint64_t loaded_index; /* first_index, or later because of loaded_max */
    uint64_t last_index;   /* 0: neither entries nor snapshot */
};

/* Reads and verifies the log from loaded_index on; older entries are verified when they are
 * read. Calls each() for every entry in order, with a borrowed payload. On ERR_CORRUPT a
 * sentence is added to why. */
int raftdb_load(struct raftdb *db,
                void (*each)(uint64_t index, const struct log_record *r, void *arg), void *arg,
                struct raftdb_boot *ret_boot, struct strbuf *why);

/* Writes term and vote, synced. */
int raftdb_write_vote(struct raftdb *db, const struct log_record_vote *vote);

/* Writes the snapshot's description and drops the log below its first_index; synced. */
int raftdb_compact(struct raftdb *db, const struct log_record_snapshot *snapshot);

/* The records that hold one index (log_record.h); 0 means no record. A write is synced. */
enum raftdb_index { RAFTDB_ASIDE = 'a', RAFTDB_DIVERGED = 'c', RAFTDB_OFFERED = 'o' };
int raftdb_read_index(const struct raftdb *db, enum raftdb_index what, uint64_t *ret_index);
int raftdb_write_index(struct raftdb *db, enum raftdb_index what, uint64_t index);

/* Location of the state (statedb_dir.h): 0 for statedb/, else the index of the staged state. */
int raftdb_get_aside(const struct raftdb *db, uint64_t *ret_index);
/* Records that location; synced. */
int raftdb_set_aside(struct raftdb *db, uint64_t index);

/* The index of the log's snapshot; 0: none. A state that ends before it cannot be replayed. */
int raftdb_get_snapshot_index(struct raftdb *db, uint64_t *ret_index, struct strbuf *why);

/* Records that the state diverged at this entry; raftdb_load() fails from then on. Synced. */
int raftdb_mark_diverged(struct raftdb *db, uint64_t index);
#define RAFTDB_LOST    UINT64_MAX /* as index: the cluster was recovered without this node */
#define RAFTDB_REMOVED (UINT64_MAX - 1) /* as index: an administrator removed this node */

/* Whether the log has lost what it had synced: a read found damage, or raftdb_note_lost() was
 * called. Any thread. */
bool raftdb_is_lost(const struct raftdb *db);
void raftdb_note_lost(const struct raftdb *db);

/* Reads what raftdb_batch_positions() wrote last; nothing if that fails. */
void raftdb_read_positions(const struct raftdb *db, struct strbuf *ret_bytes);

/* Reads one entry into buffer, which the payload points to. ERR_CORRUPT if it is missing or
 * damaged. */
int raftdb_read(const struct raftdb *db, uint64_t index, struct strbuf *buffer,
                struct log_record *ret_record);

/* Consecutive entries that were read together. Zeroed is empty. */
enum { RAFTDB_RUN_ENTRIES_MAX = 256, RAFTDB_RUN_SIZE = 128 << 10 };
struct raftdb_run {
    uint64_t first_index;
    size_t count;
    struct log_record records[RAFTDB_RUN_ENTRIES_MAX];
    struct arena arena; /* their payloads */
};

/* Replaces the run with the entries from `from` to at most `to`; it ends once it has
 * RAFTDB_RUN_SIZE bytes. Much faster than reading them singly. Errors as raftdb_read(). */
int raftdb_read_run(const struct raftdb *db, uint64_t from, uint64_t to,
                    struct raftdb_run *run);

/* ---- Batched, synced writes -------------------------------------------------------------- */

/* These add to the database's single, reused batch. */
void raftdb_batch_truncate(struct raftdb *db, uint64_t from);
void raftdb_batch_put(struct raftdb *db, uint64_t index, const struct log_record *r);
void raftdb_batch_positions(struct raftdb *db, struct span bytes);
/* Empties the log and starts it after this snapshot, whose state is staged. */
void raftdb_batch_install(struct raftdb *db, const struct log_record_snapshot *snapshot);
/* Writes the batch, syncs it and empties it. After a failure all later writes fail, because the
 * disk's contents are unknown. */
int raftdb_batch_commit(struct raftdb *db);

/* Releases cache memory. Any thread; blocks. */
void raftdb_cool(const struct raftdb *db);

/* The database itself. */
const struct rocks *raftdb_rocks(const struct raftdb *db);

/* The record of damaged files (damage.h). Any thread. */
struct damage *raftdb_damage(const struct raftdb *db);

/* Bytes on disk, an estimate. Any thread. */
uint64_t raftdb_size(const struct raftdb *db);
/* The same for the entries from this index on. */
uint64_t raftdb_size_from(const struct raftdb *db, uint64_t index);

/* Deletes the files that hold only entries dropped by raftdb_compact(). RocksDB would keep most
 * of a long log's files until as much is written again. Any thread; blocks. */
void raftdb_free_space(const struct raftdb *db, uint64_t first_index);
