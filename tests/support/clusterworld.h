/* SPDX-License-Identifier: Apache-2.0 */
/* Test fixture: the nodes of a cluster in one process, without front ends. The replicas,
 * loopback links and threads are real. Proposals complete on the test's own thread. */
#pragma once

#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "base/event/atomic_cell.h"
#include "base/event/loop.h"
#include "base/sys/entropy.h"
#include "base/sys/monoclock.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "cluster/cluster.h"
#include "replication/raft/command.h"
#include "replication/read/read.h"
#include "replication/read/read_node.h"
#include "replication/replica.h"
#include "tests/support/tempdir.h"
#include "tests/support/unit.h"

enum { CLUSTERWORLD_NODES_MAX = 5, CLUSTERWORLD_DEADLINE_MS = 20000 };

struct clusterworld_node {
    struct tempdir dir;
    char name[8];
    bool is_witness;
    uint64_t id;
    const struct cluster_live *live; /* NULL: none */
    struct cluster *cluster;
    struct replica *replica;
    struct atomic_cell is_removed; /* its store has stopped for that reason */
};

struct clusterworld {
    struct loop *home;
    struct clusterworld_node nodes[CLUSTERWORLD_NODES_MAX];
    uint64_t compact_after, keep_entries, flush_size; /* as in struct replica_config */
    int rc;                                           /* of the last proposal or join */
    Store__Result__Outcome outcome;
    char reason[64], why[160];
    bool is_answered;
};

#define CLUSTERWORLD_UNTIL(w, condition)                                                       \
    do {                                                                                       \
        const uint64_t deadline_ms = monoclock_ms() + CLUSTERWORLD_DEADLINE_MS;                \
        while (!(condition)) {                                                                 \
            (void)uv_run(loop_uv((w)->home), UV_RUN_NOWAIT);                                   \
            if (monoclock_ms() > deadline_ms)                                                  \
                fail_msg("timed out waiting for: %s", #condition);                             \
            (void)poll(NULL, 0, 1);                                                            \
        }                                                                                      \
    } while (0)

static inline void clusterworld_failed(int rc, const char *why, void *arg)
{
    struct clusterworld_node *n = arg;
    if (rc == ERR_REMOVED) {
        atomic_cell_set(&n->is_removed, true);
        return;
    }
    print_error("%s: %s\n", err_name(rc), why);
    abort();
}

/* No case sets a node back. */
static inline void clusterworld_replaced(const char *why, void *arg)
{
    clusterworld_failed(ERR_CORRUPT, why, arg);
}

static inline void clusterworld_send(uint64_t to, struct span message, void *arg)
{
    cluster_send(((struct clusterworld_node *)arg)->cluster, to, message);
}

static inline void clusterworld_wanted(uint64_t index, uint64_t from, void *arg)
{
    cluster_want_state(((struct clusterworld_node *)arg)->cluster, index, from);
}

static inline void clusterworld_look(struct cluster_report *report, void *arg)
{
    (void)report, (void)arg;
}

static inline void clusterworld_closed(void *arg)
{
    (void)arg;
}

static inline void clusterworld_start(struct clusterworld *w, size_t at)
{
    static const char *const addresses[] = {"127.0.0.1"};
    struct clusterworld_node *n = &w->nodes[at];
    struct strbuf why = {0};
    if (!n->id) {
        tempdir_make(&n->dir);
        if (!n->name[0])
            (void)snprintf(n->name, sizeof(n->name), "n%zu", at + 1);
        entropy_fill(&n->id, sizeof(n->id));
    }
    const struct cluster_config cluster = {.data_dir = n->dir.path,
                                           .node_id = n->id,
                                           .node_name = n->name,
                                           .addresses = addresses,
                                           .address_count = 1,
                                           .is_witness = n->is_witness,
                                           .version = "test 1",
                                           .look = clusterworld_look,
                                           .replaced = clusterworld_replaced,
                                           .closed = clusterworld_closed,
                                           .arg = n};
    const struct replica_events events = {.failed = clusterworld_failed,
                                          .send = clusterworld_send,
                                          .wanted = clusterworld_wanted,
                                          .arg = n};
    const struct replica_config replica = {.data_dir = n->dir.path,
                                           .node_name = n->name,
                                           .node_id = n->id,
                                           .may_create = true,
                                           .is_witness = n->is_witness,
                                           .seed = (uint32_t)n->id | 1,
                                           .free_space_min = 1 << 20,
                                           .compact_after = w->compact_after,
                                           .keep_entries = w->keep_entries,
                                           .flush_size = w->flush_size};
    assert_int_equal(cluster_new(&cluster, &n->cluster), 0);
    if (n->live)
        cluster_set_live(n->cluster, n->live);
    if (replica_open(&replica, &events, &n->replica, &why) < 0 ||
        cluster_open(n->cluster, n->replica, &why) < 0)
        fail_msg("%s", why.data);
    strbuf_done(&why);
}

static inline void clusterworld_stop(struct clusterworld *w, size_t at)
{
    struct clusterworld_node *n = &w->nodes[at];
    if (!n->cluster)
        return;
    cluster_close(n->cluster);
    loop_join(cluster_loop(n->cluster));
    replica_free(n->replica);
    cluster_free(n->cluster);
    n->cluster = NULL;
    n->replica = NULL;
}

static inline void clusterworld_open(struct clusterworld *w)
{
    *w = (struct clusterworld){0};
    assert_int_equal(loop_new("home", 1024, &w->home), 0);
    loop_set_owner(w->home, w);
}

static inline void clusterworld_close(struct clusterworld *w)
{
    for (size_t i = 0; i < CLUSTERWORLD_NODES_MAX; i++) {
        clusterworld_stop(w, i);
        if (w->nodes[i].id)
            tempdir_remove(&w->nodes[i].dir);
    }
    loop_stop(w->home);
    loop_run(w->home);
    loop_free(w->home);
}

/* ---- Changes ---------------------------------------------------------------------------- */

static inline void clusterworld_answered(struct proposal *p, void *owner)
{
    struct clusterworld *w = owner;
    w->rc = p->rc;
    if (p->rc == 0) {
        w->outcome = p->result->outcome;
        (void)snprintf(w->reason, sizeof(w->reason), "%s", p->result->reason);
    }
    w->is_answered = true;
    proposal_release(p);
}

/* Waits for a leader: a node that has been without one for long refuses a proposal at once. */
static inline void clusterworld_commit(struct clusterworld *w, size_t at,
                                       const Store__Command *command)
{
    const uint64_t end_ms = monoclock_ms() + CLUSTERWORLD_DEADLINE_MS;
    do {
        struct proposal p = {.home = w->home, .answered = clusterworld_answered};
        w->is_answered = false;
        w->outcome = STORE__RESULT__OUTCOME__REFUSED; /* stays if there is no result */
        proposal_fill(&p, command);
        assert_int_equal(replica_propose(w->nodes[at].replica, &p), 0);
        CLUSTERWORLD_UNTIL(w, w->is_answered);
    } while (w->rc == ERR_NOT_LEADER && monoclock_ms() < end_ms);
}

/* The first node bootstraps a cluster for the domain sim.example. */
static inline void clusterworld_found(struct clusterworld *w)
{
    Store__ClusterInit init = STORE__CLUSTER_INIT__INIT;
    init.cluster_id = (ProtobufCBinaryData){.len = 16, .data = (uint8_t *)"0123456789abcdef"};
    init.domain = (char *)"sim.example";
    init.node_id = w->nodes[0].id;
    init.node_name = w->nodes[0].name;
    replica_found(w->nodes[0].replica);
    clusterworld_commit(w, 0, STORE_COMMAND(CLUSTER_INIT, cluster_init, &init));
    assert_int_equal(w->rc, 0);
}

static inline void clusterworld_set(struct clusterworld *w, size_t at, const char *name,
                                    const char *value)
{
    Store__SettingSet set = STORE__SETTING_SET__INIT;
    set.name = UNCONST(name);
    set.value = UNCONST(value);
    clusterworld_commit(w, at, STORE_COMMAND(SETTING_SET, setting_set, &set));
}

static inline bool clusterworld_has(const struct clusterworld *w, size_t at, const char *name,
                                    const char *value)
{
    Store__SettingRow *row = NULL;
    const bool exists = read_setting(replica_view(w->nodes[at].replica), name, &row) == 1;
    const bool is_same = exists && strcmp(row->value, value) == 0;
    store__setting_row__free_unpacked(row, NULL);
    return is_same;
}

/* ---- Joining ---------------------------------------------------------------------------- */

static inline bool clusterworld_authority(const struct clusterworld *w,
                                          uint8_t fingerprint[JOIN_TOKEN_FINGERPRINT_SIZE])
{
    Store__AuthorityRow *row = NULL;
    if (read_node_authority(replica_view(w->nodes[0].replica), &row) != 1)
        return false;
    memcpy(fingerprint, row->fingerprint.data, JOIN_TOKEN_FINGERPRINT_SIZE);
    store__authority_row__free_unpacked(row, NULL);
    return true;
}

static inline void clusterworld_make_token(struct clusterworld *w, struct join_token *token)
{
    uint8_t hash[JOIN_TOKEN_HASH_SIZE];
    Store__JoinTokenPut put = STORE__JOIN_TOKEN_PUT__INIT;
    CLUSTERWORLD_UNTIL(w, clusterworld_authority(w, token->fingerprint));
    entropy_fill(token->secret, sizeof(token->secret));
    join_token_hash(token->secret, hash);
    put.hash = (ProtobufCBinaryData){.len = sizeof(hash), .data = hash};
    put.expires_us = monoclock_wall_us() + 3600ULL * 1000 * 1000;
    put.created_by = (char *)"test";
    clusterworld_commit(w, 0, STORE_COMMAND(JOIN_TOKEN_PUT, join_token_put, &put));
    assert_int_equal(w->outcome, STORE__RESULT__OUTCOME__DONE);
}

static inline void clusterworld_joined(struct cluster_join *join, void *owner)
{
    struct clusterworld *w = owner;
    w->rc = join->rc;
    (void)snprintf(w->why, sizeof(w->why), "%s", strbuf_span(&join->why).ptr);
    w->is_answered = true;
}

/* Node `at` sends a join request to the first node. The response sets is_answered. */
static inline void clusterworld_knock(struct clusterworld *w, size_t at,
                                      const struct join_token *token, struct cluster_join *join)
{
    *join = (struct cluster_join){.home = w->home,
                                  .addresses = {"127.0.0.1"},
                                  .address_count = 1,
                                  .port = cluster_port(w->nodes[0].cluster),
                                  .token = *token,
                                  .joined = clusterworld_joined};
    w->is_answered = false;
    cluster_join(w->nodes[at].cluster, join);
}

static inline void clusterworld_join(struct clusterworld *w, size_t at,
                                     const struct join_token *token)
{
    struct cluster_join join;
    clusterworld_knock(w, at, token, &join);
    CLUSTERWORLD_UNTIL(w, w->is_answered);
    cluster_join_done(&join);
}

static inline void clusterworld_remove(struct clusterworld *w, size_t at, const char *name)
{
    Store__NodeRemove gone = STORE__NODE_REMOVE__INIT;
    gone.node_name = UNCONST(name);
    clusterworld_commit(w, at, STORE_COMMAND(NODE_REMOVE, node_remove, &gone));
    assert_int_equal(w->outcome, STORE__RESULT__OUTCOME__DONE);
}

static inline void clusterworld_add(struct clusterworld *w, size_t at)
{
    struct join_token token;
    clusterworld_make_token(w, &token);
    const uint64_t deadline_ms = monoclock_ms() + CLUSTERWORLD_DEADLINE_MS;
    do /* retry: the first node may not have issued its own certificate yet */
        clusterworld_join(w, at, &token);
    while (w->rc < 0 && monoclock_ms() < deadline_ms);
    if (w->rc < 0)
        fail_msg("n%zu does not join: %s", at + 1, w->why);
}

/* The number of voters in node `at`'s table that it has received a message from. */
static inline size_t clusterworld_voters(const struct clusterworld *w, size_t at)
{
    struct cluster_nodes *nodes = cluster_nodes(w->nodes[at].cluster);
    size_t count = 0;
    for (size_t i = 0; nodes && i < nodes->count; i++)
        count += nodes->nodes[i].is_voter && !nodes->nodes[i].is_removed &&
                 nodes->nodes[i].silent_ms < UINT64_MAX;
    if (nodes)
        shared_ref_unref(&nodes->value);
    return count;
}
