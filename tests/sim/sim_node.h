/* SPDX-License-Identifier: Apache-2.0 */
/* One node of a simulated cluster: the real replicator and storage code on virtual time. Writes
 * take time, and a crash may interrupt them. Each node has its own clocks.
 *
 * Single-threaded. */
#pragma once

#include "replication/replicator.h"
#include "tests/sim/sim_net.h"

struct sim_node;

#define SIM_NODE_EPOCH_US INT64_C(1800000000000000) /* the true time at the start */

struct sim_node_config {
    const char *dir;     /* empty or absent before the first start */
    size_t number;       /* its index in the network */
    const uint64_t *ids; /* current node ids, by index; must outlive the node */
    bool is_founder, is_witness;
    struct sim_clock *clock;
    struct sim_net *net;
    struct prng *prng; /* of the simulation */
    /* See replica_config. Runs are short, so these are small. */
    uint64_t flush_size, keep_entries, compact_after;
    uint64_t *fetched_count; /* incremented for each snapshot fetched */
    /* Called after each batch of entries is applied, after each change of role, term or leader,
     * and when a proposal or read completes. */
    void (*applied)(struct sim_node *node, void *arg);
    void (*changed)(struct sim_node *node, void *arg);
    /* If this is set, the node checks its clock (trusted_time.h). */
    void (*timed)(const struct replica_time *time, uint64_t steady_us, void *arg);
    void (*answered)(struct proposal *p, void *arg);
    void (*read_ready)(struct read_index_read *read, void *arg);
    void *arg;
};

/* The current behavior of the node's disk and clocks. */
struct sim_node_weather {
    uint64_t sync_max_us, flush_max_us; /* longest duration of a write */
    int64_t wall_offset_us;
    uint32_t clock_rate; /* clock speed, in thousandths */
    bool is_full;        /* no disk space for proposals */
};

struct sim_node *sim_node_new(const struct sim_node_config *config);
void sim_node_free(struct sim_node *node); /* running or not; NULL is fine */

void sim_node_set_weather(struct sim_node *node, const struct sim_node_weather *weather);

/* Puts the wall clock off by this much, in addition to the weather. */
void sim_node_step_clock(struct sim_node *node, int64_t step_us);

/* Starts the node from its disk. Returns 0 or an error; only a disk fault should cause one. */
int sim_node_start(struct sim_node *node, struct strbuf *why);

/* is_power_cut: unsynced data may be lost. Otherwise only the process dies. */
void sim_node_crash(struct sim_node *node, bool is_power_cut);

/* Pauses the process until that time. Disk writes in progress complete afterwards. */
void sim_node_pause(struct sim_node *node, uint64_t until_us);

/* No write of the log or the state completes before that time, also after a restart. */
void sim_node_hang_disk(struct sim_node *node, uint64_t until_us);

/* Whether its store has failed because its log was set back (positions.h). */
bool sim_node_was_set_back(const struct sim_node *node);

bool sim_node_is_running(const struct sim_node *node);
size_t sim_node_number(const struct sim_node *node);
/* Whether its store has failed. The caller must then crash and restart it. */
bool sim_node_has_failed(const struct sim_node *node);
/* NULL while it does not run. */
struct replicator *sim_node_replicator(const struct sim_node *node);
const struct replicator_shared *sim_node_shared(const struct sim_node *node);
struct statedb *sim_node_state(const struct sim_node *node);
struct raftdb *sim_node_log(const struct sim_node *node);

/* From the network. */
void sim_node_received(struct sim_node *node, size_t from, enum sim_net_connection connection,
                       struct span message);
