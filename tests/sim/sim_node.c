/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/sim/sim_node.h"

#include <stdio.h>
#include <sys/stat.h>

#include "base/util/err.h"
#include "base/util/mem.h"
#include "replication/log/log_writer.h"
#include "replication/log/raftdb.h"
#include "replication/raft/read_index.h"
#include "replication/state/statedb.h"
#include "replication/state/statedb_dir.h"
#include "replication/state/statedb_disk.h"
#include "replication/state/statedb_flush.h"
#include "tests/sim/sim_fetch.h"
#include "tests/sim/sim_rocksdb.h"

enum {
    PATH_SIZE = 256,
    REQUESTS_MAX = 16384,
    HUNG_LOOK_US = 100 * SIM_CLOCK_MS,
    TURN_MAX_US = 50
};

struct sim_node {
    struct sim_node_config config;
    struct sim_node_weather weather;
    struct replica_config replica;
    char log_path[PATH_SIZE];
    struct raftdb *raftdb;
    struct statedb *statedb;
    struct replicator *replicator;
    struct replicator_shared shared;
    bool has_failed, was_set_back;
    uint64_t hung_until_us;
    int64_t step_us;

    /* The node's clock read local_us when the simulation's clock read since_us. */
    uint64_t local_us, since_us;

    struct sim_clock_event turn, tick, sync, flushed;
    struct log_writer_request *requests[REQUESTS_MAX]; /* to be written by the next sync */
    size_t request_count, syncing_count;
    struct statedb_flush *flush;
    struct sim_fetch *fetch;
};

static uint64_t node_below(struct sim_node *n, uint64_t bound)
{
    return prng_below(n->config.prng, bound);
}

static uint64_t node_local_us(const struct sim_node *n)
{
    const uint64_t passed = n->config.clock->now_us - n->since_us;
    return n->local_us + passed * n->weather.clock_rate / SIM_NET_ALWAYS;
}

/* ---- The replicator's I/O interface ------------------------------------------------------ */

static uint64_t sim_now_ms(void *arg)
{
    return node_local_us(arg) / SIM_CLOCK_MS;
}

static uint64_t sim_now_us(void *arg)
{
    const struct sim_node *n = arg;
    return (uint64_t)((n->config.timed ? SIM_NODE_EPOCH_US : 0) +
                      (int64_t)n->config.clock->now_us + n->weather.wall_offset_us +
                      n->step_us);
}

static uint64_t sim_steady_us(void *arg)
{
    return node_local_us(arg);
}

static void sim_timed(const struct replica_time *time, void *arg)
{
    const struct sim_node *n = arg;
    n->config.timed(time, node_local_us(n), n->config.arg);
}

static void sim_turn(void *arg)
{
    struct sim_node *n = arg;
    sim_clock_set(n->config.clock, &n->turn,
                  n->config.clock->now_us + node_below(n, TURN_MAX_US));
}

static void turn_happens(struct sim_clock_event *event, void *arg)
{
    (void)event;
    replicator_turn(((struct sim_node *)arg)->replicator);
}

static void sim_wake(uint64_t at_ms, void *arg)
{
    struct sim_node *n = arg;
    const uint64_t now_ms = sim_now_ms(n);
    if (at_ms == UINT64_MAX) {
        sim_clock_cancel(n->config.clock, &n->tick);
        return;
    }
    const uint64_t wait_us = at_ms > now_ms ? (at_ms - now_ms) * SIM_CLOCK_MS : 0;
    sim_clock_set(n->config.clock, &n->tick,
                  n->config.clock->now_us + wait_us * SIM_NET_ALWAYS / n->weather.clock_rate +
                      SIM_CLOCK_MS);
}

static void tick_happens(struct sim_clock_event *event, void *arg)
{
    (void)event;
    replicator_tick(((struct sim_node *)arg)->replicator);
}

/* Group commit: one sync for all queued requests, as in the log writer. */
static void begin_sync(struct sim_node *n)
{
    if (n->syncing_count > 0 || n->request_count == 0)
        return;
    n->syncing_count = n->request_count;
    sim_clock_set(n->config.clock, &n->sync,
                  n->config.clock->now_us + 1 + node_below(n, n->weather.sync_max_us));
}

static void sim_append(struct log_writer_request *request, void *arg)
{
    struct sim_node *n = arg;
    if (n->request_count == REQUESTS_MAX)
        abort(); /* no run queues this many */
    n->requests[n->request_count++] = request;
    begin_sync(n);
}

static int write_log(struct sim_node *n, uint64_t *ret_generation, uint64_t *ret_index)
{
    for (size_t i = 0; i < n->syncing_count; i++)
        log_writer_request_put(n->requests[i], n->raftdb, ret_generation, ret_index);
    n->request_count -= n->syncing_count;
    for (size_t i = 0; i < n->request_count; i++)
        n->requests[i] = n->requests[n->syncing_count + i];
    n->syncing_count = 0;
    return raftdb_batch_commit(n->raftdb);
}

/* Postpones the end of a write while the disk hangs. */
static bool is_hung(struct sim_node *n, struct sim_clock_event *write)
{
    const uint64_t now_us = n->config.clock->now_us;
    if (now_us < n->hung_until_us)
        sim_clock_set(n->config.clock, write, now_us + HUNG_LOOK_US);
    return now_us < n->hung_until_us;
}

static void sync_happens(struct sim_clock_event *event, void *arg)
{
    struct sim_node *n = arg;
    if (is_hung(n, event))
        return;
    uint64_t generation = 0, index = 0;
    const int rc = write_log(n, &generation, &index);
    begin_sync(n);
    replicator_written(n->replicator, rc, generation, index);
}

static void sim_flush(void *arg)
{
    struct sim_node *n = arg;
    if (n->flush || !(n->flush = statedb_flush_begin(n->statedb)))
        return;
    sim_clock_set(n->config.clock, &n->flushed,
                  n->config.clock->now_us + 1 + node_below(n, n->weather.flush_max_us));
}

static int end_flush(struct sim_node *n)
{
    struct statedb_flush *flush = n->flush;
    n->flush = NULL;
    statedb_flush_write(flush);
    const int rc = statedb_flush_end(flush);
    statedb_flush_free(flush);
    return rc;
}

static void flushed_happens(struct sim_clock_event *event, void *arg)
{
    struct sim_node *n = arg;
    if (is_hung(n, event))
        return;
    const int rc = end_flush(n);
    replicator_flushed(n->replicator, rc);
}

static void sim_fetch_state(uint64_t index, uint64_t from, void *arg)
{
    const struct sim_node *n = arg;
    for (size_t i = 0; i < n->config.net->node_count; i++)
        if (n->config.ids[i] == from)
            sim_fetch_want(n->fetch, index, i);
}

static void sim_retire(struct statedb_disk *base, void *arg)
{
    (void)arg;
    statedb_disk_remove(base);
}

static void sim_send(uint64_t to, struct span message, void *arg)
{
    struct sim_node *n = arg;
    for (size_t i = 0; i < n->config.net->node_count; i++)
        if (n->config.ids[i] == to)
            sim_net_send(n->config.net, n->config.number, i, SIM_NET_OWN, message);
}

static int sim_check_space(void *arg)
{
    return ((const struct sim_node *)arg)->weather.is_full ? ERR_NO_SPACE : 0;
}

static void sim_answer(struct proposal *p, void *arg)
{
    const struct sim_node *n = arg;
    n->config.answered(p, n->config.arg);
}

static void sim_answer_read(struct read_index_read *read, void *arg)
{
    const struct sim_node *n = arg;
    n->config.read_ready(read, n->config.arg);
}

static void sim_applied(uint64_t index, void *arg)
{
    (void)index;
    struct sim_node *n = arg;
    n->config.applied(n, n->config.arg);
}

static void sim_changed(void *arg)
{
    struct sim_node *n = arg;
    n->config.changed(n, n->config.arg);
}

static void sim_failed(int rc, const char *why, void *arg)
{
    struct sim_node *n = arg;
    n->has_failed = true;
    n->was_set_back = rc == ERR_CORRUPT && strstr(why, "was set back");
}

/* ---- Lifecycle --------------------------------------------------------------------------- */

struct sim_node *sim_node_new(const struct sim_node_config *config)
{
    struct sim_node *n = mem_zeroed(1, sizeof(*n));
    n->config = *config;
    n->weather = (struct sim_node_weather){
        .sync_max_us = 300, .flush_max_us = 5000, .clock_rate = SIM_NET_ALWAYS};
    (void)snprintf(n->log_path, PATH_SIZE, "%s/raftdb", config->dir);
    (void)mkdir(config->dir, 0700);
    n->turn = (struct sim_clock_event){.happens = turn_happens, .arg = n};
    n->tick = (struct sim_clock_event){.happens = tick_happens, .arg = n};
    n->sync = (struct sim_clock_event){.happens = sync_happens, .arg = n};
    n->flushed = (struct sim_clock_event){.happens = flushed_happens, .arg = n};
    n->fetch =
        sim_fetch_new(&(struct sim_fetch_config){.dir = config->dir,
                                                 .number = config->number,
                                                 .clock = config->clock,
                                                 .net = config->net,
                                                 .prng = config->prng,
                                                 .is_witness = config->is_witness,
                                                 .fetched_count = config->fetched_count});
    return n;
}

static int sim_open(struct sim_node *n, struct strbuf *why)
{
    const struct raftdb_config log = {.path = n->log_path,
                                      .node_id = n->config.ids[n->config.number],
                                      .node_name = "n",
                                      .may_create = true,
                                      .loaded_max = n->config.keep_entries / 2};
    int rc = raftdb_open(&log, &n->raftdb, why);
    return rc < 0 ? rc : statedb_dir_open(n->config.dir, n->raftdb, &n->statedb, why);
}

static void sim_close(struct sim_node *n)
{
    statedb_close(n->statedb);
    raftdb_close(n->raftdb);
    n->statedb = NULL;
    n->raftdb = NULL;
}

int sim_node_start(struct sim_node *n, struct strbuf *why)
{
    const struct replicator_io world = {.now_ms = sim_now_ms,
                                        .now_us = sim_now_us,
                                        .steady_us = n->config.timed ? sim_steady_us : NULL,
                                        .timed = sim_timed,
                                        .turn = sim_turn,
                                        .wake = sim_wake,
                                        .append = sim_append,
                                        .flush = sim_flush,
                                        .fetch = sim_fetch_state,
                                        .retire = sim_retire,
                                        .send = sim_send,
                                        .check_space = sim_check_space,
                                        .answer = sim_answer,
                                        .answer_read = sim_answer_read,
                                        .applied = sim_applied,
                                        .changed = sim_changed,
                                        .failed = sim_failed,
                                        .arg = n};
    n->replica =
        (struct replica_config){.data_dir = n->config.dir,
                                .node_name = "n",
                                .node_id = n->config.ids[n->config.number],
                                .is_founder = n->config.is_founder,
                                .is_witness = n->config.is_witness,
                                .seed = (uint32_t)prng_next(n->config.prng) | 1,
                                .in_flight_max = 1024,
                                .in_flight_size_max = 1 << 20,
                                .flush_size = n->config.flush_size,
                                .unapplied_max = 200000,
                                .keep_entries = n->config.keep_entries,
                                .compact_after = n->config.compact_after,
                                .election_timeout_ms = n->config.is_witness ? 1000 : 500,
                                .heartbeat_timeout_ms = 100};
    n->has_failed = false;
    n->shared = (struct replicator_shared){0};
    int rc = sim_open(n, why);
    if (rc == 0)
        rc = replicator_new(&n->replica, &world, prng_next(n->config.prng) | 1, n->raftdb,
                            n->statedb, &n->shared, &n->replicator, why);
    if (rc < 0)
        sim_close(n);
    else
        sim_fetch_start(n->fetch, n->replicator, n->statedb);
    return rc;
}

void sim_node_crash(struct sim_node *n, bool is_power_cut)
{
    uint64_t generation = 0, index = 0;
    if (!n->replicator)
        return;
    sim_fetch_crash(n->fetch);
    sim_clock_cancel(n->config.clock, &n->turn);
    sim_clock_cancel(n->config.clock, &n->tick);
    sim_clock_cancel(n->config.clock, &n->sync);
    sim_clock_cancel(n->config.clock, &n->flushed);
    if (n->syncing_count > 0 && node_below(n, 2))
        (void)write_log(n, &generation, &index); /* written, but never reported */
    if (n->flush && node_below(n, 2))
        (void)end_flush(n);
    sim_rocksdb_crash(n->config.dir, is_power_cut ? n->config.prng : NULL);
    for (size_t i = 0; i < n->request_count; i++)
        log_writer_request_free(n->requests[i]);
    n->request_count = n->syncing_count = 0;
    if (n->flush)
        (void)end_flush(n);
    replicator_free(n->replicator);
    n->replicator = NULL;
    sim_close(n);
    sim_net_forget_node(n->config.net, n->config.number);
}

void sim_node_free(struct sim_node *n)
{
    if (!n)
        return;
    sim_node_crash(n, false);
    sim_fetch_free(n->fetch);
    free(n);
}

void sim_node_set_weather(struct sim_node *n, const struct sim_node_weather *weather)
{
    n->local_us = node_local_us(n);
    n->since_us = n->config.clock->now_us;
    n->weather = *weather;
}

void sim_node_pause(struct sim_node *n, uint64_t until_us)
{
    struct sim_clock_event *const events[] = {&n->turn, &n->tick, &n->sync, &n->flushed};
    for (size_t i = 0; i < COUNT_OF(events); i++)
        if (events[i]->place && events[i]->due_us < until_us)
            sim_clock_set(n->config.clock, events[i], until_us);
}

void sim_node_hang_disk(struct sim_node *n, uint64_t until_us)
{
    n->hung_until_us = until_us;
}

bool sim_node_was_set_back(const struct sim_node *n)
{
    return n->has_failed && n->was_set_back;
}

void sim_node_step_clock(struct sim_node *n, int64_t step_us)
{
    n->step_us = step_us;
}

bool sim_node_is_running(const struct sim_node *n)
{
    return n->replicator != NULL;
}

bool sim_node_has_failed(const struct sim_node *n)
{
    return n->has_failed;
}

size_t sim_node_number(const struct sim_node *n)
{
    return n->config.number;
}

struct replicator *sim_node_replicator(const struct sim_node *n)
{
    return n->replicator;
}

const struct replicator_shared *sim_node_shared(const struct sim_node *n)
{
    return &n->shared;
}

struct statedb *sim_node_state(const struct sim_node *n)
{
    return n->statedb;
}

struct raftdb *sim_node_log(const struct sim_node *n)
{
    return n->raftdb;
}

void sim_node_received(struct sim_node *n, size_t from, enum sim_net_connection connection,
                       struct span message)
{
    if (connection == SIM_NET_OTHER)
        sim_fetch_received(n->fetch, from, message);
    else if (n->replicator)
        replicator_received(n->replicator, n->config.ids[from], message);
}
