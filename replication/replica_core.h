/* SPDX-License-Identifier: Apache-2.0 */
/* Private to replica*.c. */
#pragma once

#include "base/event/atomic_cell.h"
#include "base/event/mailbox.h"
#include "base/event/wheel.h"
#include "replication/commit_watch.h"
#include "replication/config_watch.h"
#include "replication/log/store_metrics.h"
#include "replication/replica.h"
#include "replication/replica_time.h"
#include "replication/replicator.h"

/* A struct replica_time for any thread to read. */
struct replica_time_cells {
    struct atomic_cell log_us, basis, has_majority;
    int64_t offset_us; /* replication thread only, like the next two */
    int64_t earliest_offset_us;
    bool is_doubted;
};

struct replica {
    struct replica_config config;
    char *data_dir;
    char *node_name;
    struct loop *loop;
    bool is_loop_started;
    struct raftdb *raftdb;
    struct statedb *statedb;
    struct replica_events events;
    struct replicator_shared shared;
    struct pool *files; /* one thread, for snapshot files */
    struct checkpoint_install *taker;
    struct index_service *index;  /* NULL on a witness */
    struct atomic_cell mail_size; /* bytes of queued messages from other nodes */
    struct atomic_cell impairments[IMPAIRMENTS], health, is_measured, store_size;
    struct atomic_cell takeover; /* enum pair_takeover */
    struct replica_time_cells time;
    struct config_watch_hub config_hub;
    struct atomic_cell damage;   /* a bit for each database, as last measured */
    struct atomic_cell sized_ms; /* when store_size was measured */
    struct metric *received_bytes, *applied_entries;

    /* Owned by the replication thread. */
    struct replicator *replicator;
    struct log_writer *writer;
    struct state_writer *flusher;
    struct checkpoint_source *checkpoint_source;
    struct commit_watch listeners;
    struct wheel_timer notify_all; /* notifies the listeners that were skipped */
    struct store_metrics metrics;
    struct message turn, tick_due;
    struct wheel_timer tick;
    bool is_tick_queued;
    uint64_t freed_index; /* the log's first index at the last raftdb_free_space() */
};

/* Builds the replicator's I/O interface from the replica's thread, clocks, disks and events. */
struct replicator_io replica_io_callbacks(struct replica *r);

/* Calls events.log_lost if the store has failed because of its log. */
void replica_io_report_log(const struct replica *r, const char *why);

/* For replicator_io.timed. */
void replica_time_updated(const struct replica_time *time, void *arg);

/* Returns a read to its originating loop with its rc. Any thread. */
void replica_io_answer_read(struct read_index_read *read, void *arg);
