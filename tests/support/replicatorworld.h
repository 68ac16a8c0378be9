/* SPDX-License-Identifier: Apache-2.0 */
/* Test fixture: the replicators of two or three nodes in one thread, with real databases.
 * Messages arrive at once unless the test drops them, and the test advances the clock. */
#pragma once

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "replication/log/log_writer.h"
#include "replication/log/raftdb.h"
#include "replication/raft/command.h"
#include "replication/raft/raft_rpc.h"
#include "replication/raft/read_index.h"
#include "replication/replicator.h"
#include "replication/snapshot/checkpoint.h"
#include "replication/state/state_check.h"
#include "replication/state/statedb.h"
#include "replication/state/statedb_disk.h"
#include "replication/state/statedb_flush.h"
#include "tests/support/tempdir.h"
#include "tests/support/unit.h"

enum { NODES_MAX = 3, MAIL_MAX = 4096, WRITES_MAX = 64, PATH_SIZE = 128, OPEN = 1 };

struct node {
    struct world *world;
    uint64_t id;
    char dir[PATH_SIZE];
    struct replica_config config;
    struct raftdb *raftdb;
    struct statedb *statedb;
    struct replicator_shared shared;
    struct replicator *replicator; /* NULL while the node is down */
    struct log_writer_request *writes[WRITES_MAX];
    size_t write_count;
    struct statedb_flush *flush;
    bool is_turn_asked, is_cut_off, is_full, is_stuck, is_flush_stuck, is_closed;
    uint64_t wake_ms;
    uint64_t wanted_index; /* of a requested snapshot; 0: none */
    size_t wake_count;     /* timer ticks so far */
    size_t run_count;      /* entries applied in the last step */
    size_t run_count_max;
    size_t received_size; /* bytes of messages */
};

struct letter {
    uint64_t from, to;
    struct strbuf bytes;
};

struct world {
    struct tempdir dir;
    uint64_t now_ms;
    struct node nodes[NODES_MAX]; /* id = position + 1 */
    struct letter mail[MAIL_MAX];
    size_t mail_count, mail_read;
    enum raft_rpc_kind lost_kind; /* drop the next lost_count of this kind */
    size_t lost_count;
    uint64_t last_round; /* of the last ReadIndex request */
    size_t answer_count;
    bool checks_clocks; /* of the nodes that start from now on */
    int64_t clocks_ahead_us[NODES_MAX];
    uint64_t loaded_max; /* as in struct raftdb_config */
    int expected_rc;     /* the expected node failure; 0 once it happened */
};

/* One client proposal. Its rc is OPEN until it completes. */
struct call {
    struct proposal proposal;
    size_t order; /* completion order, from 1 */
};

/* ---- The replicator's I/O interface ------------------------------------------------------ */

static inline uint64_t w_now_ms(void *arg)
{
    return ((struct node *)arg)->world->now_ms;
}

static inline uint64_t w_now_us(void *arg)
{
    const struct node *n = arg;
    return w_now_ms(arg) * 1000 + (uint64_t)n->world->clocks_ahead_us[n->id - 1];
}

static inline uint64_t w_steady_us(void *arg)
{
    return w_now_ms(arg) * 1000;
}

static inline void w_turn(void *arg)
{
    ((struct node *)arg)->is_turn_asked = true;
}

static inline void w_wake(uint64_t at_ms, void *arg)
{
    ((struct node *)arg)->wake_ms = at_ms;
}

static inline void w_append(struct log_writer_request *request, void *arg)
{
    struct node *n = arg;
    assert_true(n->write_count < WRITES_MAX);
    n->writes[n->write_count++] = request;
}

static inline void w_flush(void *arg)
{
    struct node *n = arg;
    if (!n->flush)
        n->flush = statedb_flush_begin(n->statedb);
}

static inline bool world_loses(struct world *w, struct span message)
{
    struct arena arena = {0};
    struct raft_rpc m;
    assert_int_equal(raft_rpc_parse(message, &arena, &m), 0);
    arena_done(&arena);
    if (m.kind == RAFT_RPC_READ_ASK)
        w->last_round = m.round;
    if (w->lost_count == 0 || m.kind != w->lost_kind)
        return false;
    w->lost_count--;
    return true;
}

static inline void w_send(uint64_t to, struct span message, void *arg)
{
    const struct node *n = arg;
    struct world *w = n->world;
    if (world_loses(w, message))
        return;
    assert_true(w->mail_count < MAIL_MAX);
    struct letter *letter = &w->mail[w->mail_count++];
    *letter = (struct letter){.from = n->id, .to = to};
    strbuf_add(&letter->bytes, message);
}

static inline void w_fetch(uint64_t index, uint64_t from, void *arg)
{
    (void)from;
    ((struct node *)arg)->wanted_index = index;
}

static inline void w_retire(struct statedb_disk *base, void *arg)
{
    (void)arg;
    statedb_disk_close(base);
}

static inline int w_check_space(void *arg)
{
    return ((struct node *)arg)->is_full ? ERR_NO_SPACE : 0;
}

static inline void w_answer(struct proposal *p, void *arg)
{
    CONTAINER_OF(p, struct call, proposal)->order = ++((struct node *)arg)->world->answer_count;
}

static inline void w_answer_read(struct read_index_read *read, void *arg)
{
    (void)read, (void)arg; /* the result is in read->rc */
}

static inline void w_applied(uint64_t index, void *arg)
{
    (void)index;
    struct node *n = arg;
    if (++n->run_count > n->run_count_max)
        n->run_count_max = n->run_count;
}

static inline void w_changed(void *arg)
{
    (void)arg;
}

static inline void w_failed(int rc, const char *why, void *arg)
{
    struct world *w = ((struct node *)arg)->world;
    if (rc != w->expected_rc)
        fail_msg("%s: %s", err_name(rc), why);
    w->expected_rc = 0;
}

static inline void w_closed(void *arg)
{
    ((struct node *)arg)->is_closed = true;
}

/* ---- Nodes ------------------------------------------------------------------------------ */

static inline void node_start(struct world *w, uint64_t id, bool is_founder, uint64_t boot_id)
{
    struct node *n = &w->nodes[id - 1];
    struct strbuf why = {0};
    char log_path[PATH_SIZE + 16], state_path[PATH_SIZE + 16];
    const struct replicator_io world = {.now_ms = w_now_ms,
                                        .now_us = w_now_us,
                                        .steady_us = w->checks_clocks ? w_steady_us : NULL,
                                        .turn = w_turn,
                                        .wake = w_wake,
                                        .append = w_append,
                                        .flush = w_flush,
                                        .fetch = w_fetch,
                                        .retire = w_retire,
                                        .send = w_send,
                                        .check_space = w_check_space,
                                        .answer = w_answer,
                                        .answer_read = w_answer_read,
                                        .applied = w_applied,
                                        .changed = w_changed,
                                        .failed = w_failed,
                                        .closed = w_closed,
                                        .arg = n};
    *n = (struct node){.world = w, .id = id, .wake_ms = UINT64_MAX};
    const struct tempdir dir = w->dir; /* a copy, since n->dir is part of *w too */
    (void)snprintf(n->dir, sizeof(n->dir), "%s/n%d", dir.path, (int)id);
    (void)snprintf(log_path, sizeof(log_path), "%s/n%d/raftdb", dir.path, (int)id);
    (void)snprintf(state_path, sizeof(state_path), "%s/n%d/statedb", dir.path, (int)id);
    (void)mkdir(n->dir, 0700);
    n->config = (struct replica_config){.data_dir = n->dir,
                                        .node_name = "n",
                                        .node_id = id,
                                        .is_founder = is_founder,
                                        .seed = (uint32_t)id * 7,
                                        .in_flight_max = 20000,
                                        .in_flight_size_max = 64 << 20,
                                        .flush_size = 64 << 20,
                                        .unapplied_max = 200000,
                                        .keep_entries = 100000,
                                        .compact_after = 100000,
                                        .election_timeout_ms = 500,
                                        .heartbeat_timeout_ms = 100};
    const struct raftdb_config log = {.path = log_path,
                                      .node_id = id,
                                      .node_name = "n",
                                      .may_create = true,
                                      .loaded_max = w->loaded_max};
    assert_int_equal(raftdb_open(&log, &n->raftdb, &why), 0);
    assert_int_equal(statedb_open(state_path, true, &n->statedb, &why), 0);
    assert_int_equal(replicator_new(&n->config, &world, boot_id, n->raftdb, n->statedb,
                                    &n->shared, &n->replicator, &why),
                     0);
    strbuf_done(&why);
}

/* As if its process had been killed. */
static inline void node_kill(struct node *n)
{
    if (!n->replicator)
        return;
    for (size_t i = 0; i < n->write_count; i++)
        log_writer_request_free(n->writes[i]);
    if (n->flush) {
        statedb_flush_write(n->flush);
        (void)statedb_flush_end(n->flush);
        statedb_flush_free(n->flush);
    }
    replicator_free(n->replicator);
    n->replicator = NULL;
    statedb_close(n->statedb);
    raftdb_close(n->raftdb);
}

static inline void node_write(struct node *n)
{
    uint64_t generation = 0, index = 0;
    const size_t count = n->write_count;
    n->write_count = 0;
    for (size_t i = 0; i < count; i++)
        log_writer_request_put(n->writes[i], n->raftdb, &generation, &index);
    const int rc = raftdb_batch_commit(n->raftdb);
    replicator_written(n->replicator, rc, generation, index);
}

static inline void node_end_flush(struct node *n)
{
    struct statedb_flush *flush = n->flush;
    n->flush = NULL;
    statedb_flush_write(flush);
    const int rc = statedb_flush_end(flush);
    statedb_flush_free(flush);
    replicator_flushed(n->replicator, rc);
}

/* Runs one pending event of the node. Returns false if there is none. */
static inline bool node_step(struct node *n)
{
    n->run_count = 0;
    if (!n->replicator)
        return false;
    if (n->is_turn_asked) {
        n->is_turn_asked = false;
        replicator_turn(n->replicator);
    } else if (n->write_count > 0 && !n->is_stuck) {
        node_write(n);
    } else if (n->flush && !n->is_flush_stuck) {
        node_end_flush(n);
    } else if (n->wake_ms <= n->world->now_ms && !n->is_closed) {
        n->wake_ms = UINT64_MAX;
        n->wake_count++;
        replicator_tick(n->replicator);
    } else {
        return false;
    }
    return true;
}

/* ---- The cluster ------------------------------------------------------------------------- */

static inline bool world_deliver(struct world *w)
{
    if (w->mail_read == w->mail_count) {
        w->mail_read = w->mail_count = 0;
        return false;
    }
    struct letter letter = w->mail[w->mail_read++];
    struct node *to = &w->nodes[letter.to - 1];
    if (to->replicator && !to->is_cut_off && !w->nodes[letter.from - 1].is_cut_off) {
        to->received_size += letter.bytes.size;
        replicator_received(to->replicator, letter.from, strbuf_span(&letter.bytes));
    }
    strbuf_done(&letter.bytes);
    return true;
}

/* Advances the clock. Fails after 10,000 steps in one millisecond, to catch a busy loop. */
static inline void world_pass(struct world *w, uint64_t ms)
{
    for (const uint64_t end = w->now_ms + ms; w->now_ms < end; w->now_ms++) {
        bool is_busy = true;
        for (int steps = 0; is_busy; steps++) {
            assert_true(steps < 10000);
            is_busy = world_deliver(w);
            for (size_t i = 0; i < NODES_MAX; i++)
                is_busy = node_step(&w->nodes[i]) || is_busy;
        }
    }
}

static inline bool is_up(const struct node *n)
{
    return n->replicator && atomic_cell_get(&n->shared.is_ready);
}

static inline struct node *leader_of(struct world *w)
{
    struct node *leader = NULL;
    for (size_t i = 0; i < NODES_MAX; i++)
        if (w->nodes[i].replicator && !w->nodes[i].is_cut_off &&
            atomic_cell_get(&w->nodes[i].shared.is_leader))
            leader = &w->nodes[i];
    assert_non_null(leader);
    return leader;
}

static inline void add_voter(struct world *w, uint64_t id)
{
    replicator_change(leader_of(w)->replicator, CONSENSUS_MEMBER_SET, id, MEMBERSHIP_STANDBY);
    world_pass(w, 500);
    replicator_change(leader_of(w)->replicator, CONSENSUS_CATCH_UP, id, MEMBERSHIP_VOTER);
    world_pass(w, 1000);
    assert_true(replicator_is_caught_up(leader_of(w)->replicator, id));
    replicator_change(leader_of(w)->replicator, CONSENSUS_MEMBER_SET, id, MEMBERSHIP_VOTER);
    world_pass(w, 1000);
}

/* Node 1 bootstraps a cluster, and the others join it. */
static inline struct world *world_new(uint64_t count)
{
    struct world *w = mem_zeroed(1, sizeof(*w));
    tempdir_make(&w->dir);
    w->now_ms = 100000;
    node_start(w, 1, true, 11);
    world_pass(w, 100);
    for (uint64_t id = 2; id <= count; id++) {
        node_start(w, id, false, id * 11);
        add_voter(w, id);
        assert_true(is_up(&w->nodes[id - 1]));
    }
    return w;
}

static inline void world_free(struct world *w)
{
    for (size_t i = 0; i < NODES_MAX; i++)
        node_kill(&w->nodes[i]);
    for (; w->mail_read < w->mail_count; w->mail_read++)
        strbuf_done(&w->mail[w->mail_read].bytes);
    tempdir_remove(&w->dir);
    free(w);
}

static inline void propose_command(struct node *n, struct call *call,
                                   const Store__Command *command)
{
    proposal_release(&call->proposal);
    *call = (struct call){.proposal = {.rc = 0}};
    proposal_fill(&call->proposal, command);
    call->proposal.rc = OPEN;
    replicator_propose(n->replicator, &call->proposal);
}

static inline void propose(struct node *n, struct call *call)
{
    Store__SettingSet set = STORE__SETTING_SET__INIT;
    set.name = UNCONST("k");
    set.value = UNCONST("v");
    propose_command(n, call, STORE_COMMAND(SETTING_SET, setting_set, &set));
}

static inline void release(struct call *calls, size_t count)
{
    for (size_t i = 0; i < count; i++)
        proposal_release(&calls[i].proposal);
}

static inline void propose_many(struct world *w, struct node *n, size_t count)
{
    struct call *calls = mem_zeroed(count, sizeof(*calls));
    for (size_t i = 0; i < count; i++)
        propose(n, &calls[i]);
    world_pass(w, 100);
    assert_int_equal(calls[count - 1].proposal.rc, 0);
    release(calls, count);
    free(calls);
}

/* Gives node `to` the snapshot that it requested, taken from node `from`. */
static inline void node_fetch(const struct node *to, const struct node *from)
{
    char path[PATH_SIZE + 16];
    struct strbuf manifest = {0}, why = {0};
    struct statedb_disk *base = NULL;
    Store__Checkpoint about, *copy = NULL;
    (void)snprintf(path, sizeof(path), "%s/copy", to->dir);
    replicator_describe_state(from->replicator, &about);
    assert_int_equal(statedb_flush_all(from->statedb), 0);
    assert_int_equal(statedb_checkpoint(from->statedb, path), 0);
    assert_int_equal(checkpoint_list(path, &about, 1, &manifest), 0);
    assert_int_equal(checkpoint_parse(strbuf_span(&manifest), &copy), 0);
    assert_int_equal(statedb_disk_open(path, false, &base, &why), 0);
    replicator_fetched(to->replicator, copy, base);
    strbuf_done(&manifest);
    strbuf_done(&why);
}
