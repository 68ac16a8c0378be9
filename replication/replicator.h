/* SPDX-License-Identifier: Apache-2.0 */
/* One replica of a Raft group, from proposal to state change. It has no thread, clock, network
 * or randomness of its own: replica.c drives it in a process, tests/sim in a simulation.
 *
 *     own proposals ─┬─ leader: core -> log writer -> durable -> core -> commit -> apply
 *                    └─ else: a batch of entries to the leader      (one state batch) │
 *                                 answers, the applied index to the listeners <───────┘
 *
 * It writes term and vote synchronously. Log and state are written asynchronously, and the I/O
 * interface (struct replicator_io) reports completion. Other threads read struct
 * replicator_shared.
 *
 * Threads: one. No function of the I/O interface may call back before it returns. */
#pragma once

#include <stdint.h>

#include "base/event/atomic_cell.h"
#include "base/util/strbuf.h"
#include "presenced/store/v1/checkpoint.pb-c.h"
#include "replication/raft/consensus.h"
#include "replication/replica.h"

struct commit_news;
struct log_writer_request;
struct statedb_disk;
struct raftdb;
struct read_index_read;
struct replica_time;
struct replicator;
struct statedb;

/* For any thread to read; see struct replica_status. */
struct replicator_shared {
    struct atomic_cell is_leader, is_ready, is_failed, is_closing, is_needed, is_stuck,
        is_in_pair;
    struct atomic_cell is_halted, pair_wait;
    struct atomic_cell epoch, leader_id, term, first_index, last_index, commit_index;
    struct atomic_cell check_index, check_hash, round_trip_ms, election_extra_ms;
    struct atomic_cell in_flight_count, in_flight_size, disk_free, disk_size;
};

struct replicator_io {
    uint64_t (*now_ms)(void *arg); /* monotonic */
    uint64_t (*now_us)(void *arg); /* the system's wall clock */
    /* The monotonic clock, read now. NULL: entries are stamped by now_us(), unchecked. */
    uint64_t (*steady_us)(void *arg);
    /* The trusted time was updated. May be NULL. */
    void (*timed)(const struct replica_time *time, void *arg);
    /* Requests replicator_turn() after all pending input is processed. */
    void (*turn)(void *arg);
    /* Schedules replicator_tick() for this time, replacing the previous deadline. */
    void (*wake)(uint64_t at_ms, void *arg);
    /* Writes and syncs the requests in order, then calls replicator_written(). */
    void (*append)(struct log_writer_request *request, void *arg);
    /* Flushes the state unless a flush is running, then calls replicator_flushed(). */
    void (*flush)(void *arg);
    /* The entries we need were compacted: fetch a snapshot at this index or later, from this
     * member or another, then call replicator_fetched(). Repeated until resolved. */
    void (*fetch)(uint64_t index, uint64_t from, void *arg);
    /* Disposes of a database that is not our state: closes it after its last reader and deletes
     * its files. */
    void (*retire)(struct statedb_disk *base, void *arg);
    /* Sends a message, which may be lost. The message is borrowed. */
    void (*send)(uint64_t to, struct span message, void *arg);
    /* Checks free disk space, like free_space_check(). */
    int (*check_space)(void *arg);
    /* Returns the proposal to the caller; p->rc is the outcome. */
    void (*answer)(struct proposal *p, void *arg);
    void (*answer_read)(struct read_index_read *read, void *arg);
    void (*applied)(uint64_t index, void *arg);
    void (*changed)(void *arg); /* role, term, leader, readiness */
    void (*failed)(int rc, const char *why, void *arg);
    void (*closed)(void *arg); /* closing is complete; call replicator_free() */
    void *arg;
};

/* config has its defaults filled in; it and the databases are borrowed. boot_id: random for
 * each process start, not 0. Checks the log against the state. ERR_CORRUPT or ERR_STORAGE, with
 * a sentence added to why. */
int replicator_new(const struct replica_config *config, const struct replicator_io *io,
                   uint64_t boot_id, struct raftdb *raftdb, struct statedb *statedb,
                   struct replicator_shared *shared, struct replicator **ret_replicator,
                   struct strbuf *why);
/* Call when no I/O is pending. NULL is fine. */
void replicator_free(struct replicator *r);

/* Bootstraps a new cluster with this node as its only member. ERR_EXISTS if there is a log;
 * ERR_STORAGE. */
int replicator_found(struct replicator *r);

/* See replica_exclude(). */
void replicator_exclude(struct replicator *r, bool is_lost);

/* Fills in this node's view of the Raft group. */
void replicator_look(const struct replicator *r, struct replica_group *group);
/* A digest of that log entry (history.h); 0 if the log does not have it. */
uint32_t replicator_history_digest(const struct replicator *r, uint64_t index);
/* Borrowed until the next call. */
const struct membership *replicator_membership(const struct replicator *r);
/* See consensus_is_caught_up(). */
bool replicator_is_caught_up(const struct replicator *r, uint64_t member);
/* The users that the new entries affect. Valid during the applied() callback. */
const struct commit_news *replicator_news(const struct replicator *r);
/* The highest log index that is synced to this node's disk. */
uint64_t replicator_durable(const struct replicator *r);

/* ---- I/O events ------------------------------------------------------------------------ */

void replicator_turn(struct replicator *r);
void replicator_tick(struct replicator *r);
void replicator_written(struct replicator *r, int rc, uint64_t generation, uint64_t index);
void replicator_flushed(struct replicator *r, int rc);
/* Delivers a snapshot requested by io.fetch() at any earlier time, verified and opened.
 * Takes ownership. */
void replicator_fetched(struct replicator *r, Store__Checkpoint *about,
                        struct statedb_disk *base);

/* See replica_repair(). */
void replicator_repair(struct replicator *r, uint64_t source);

/* Delivers the initial state of a restored single-node cluster; takes ownership. Does nothing
 * if a log exists. */
void replicator_bootstrap_restored(struct replicator *r, Store__Checkpoint *about,
                                   struct statedb_disk *base);

/* A message from an authenticated member; its content is not trusted. */
void replicator_received(struct replicator *r, uint64_t from, struct span message);

/* ---- Snapshots for other nodes --------------------------------------------------------- */

/* Describes the current state for a checkpoint manifest (checkpoint.h), without the file list.
 * Its strings are borrowed until the next call. */
void replicator_describe_state(const struct replicator *r, Store__Checkpoint *ret_about);
/* For 250 ms, applies only entries that are on disk, so that a refused flush succeeds when the
 * caller retries. */
void replicator_log_expect_flush(struct replicator *r);
/* See replica_retain(). */
void replicator_pin(struct replicator *r, uint64_t index);

/* ---- Requests -------------------------------------------------------------------------- */

/* See replica_time_confirm(). */
void replicator_time_confirm(struct replicator *r);
void replicator_propose(struct replicator *r, struct proposal *p);
void replicator_read(struct replicator *r, struct read_index_read *read);
/* Appends an entry without a proposer if this node is the leader: see replica_append(). */
void replicator_append_unowned(struct replicator *r, struct span entry);
/* Leader only, one change at a time; the caller retries a refused change. */
void replicator_change(struct replicator *r, enum consensus_event_type type, uint64_t member,
                       enum membership_role role);
/* One step of the handover of this node's vote (pair.h). Repeat it until replicator_look()
 * shows a standby, or the time is up. The process must then stop. */
void replicator_pair_hand_over(struct replicator *r);
/* Makes this node the only member (pair.h). It then elects itself. */
enum pair_takeover replicator_pair_take_over(struct replicator *r);
/* Refuses new requests. Calls io.closed when all proposals in flight are answered, or have
 * timed out after some seconds (ERR_UNKNOWN). */
void replicator_close(struct replicator *r);
