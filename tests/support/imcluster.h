/* SPDX-License-Identifier: Apache-2.0 */
/* Test fixture: the IM cores of a three-node cluster in one thread. The three imworlds share
 * one replica, so all have applied the same entries, and transient messages arrive at once. A
 * dead node's loops do not run and it receives nothing. It returns as if after a partition. */
#pragma once

#include "base/util/container_of.h"
#include "cluster/cluster.h"
#include "cluster/link/link_batch.h"
#include "node/im/core/live_session.h"
#include "node/im/sync/feed.h"
#include "node/im/sync/im_peer.h"
#include "replication/raft/command.h"
#include "tests/support/imworld.h"

#define ALICE "alice@" IMWORLD_DOMAIN
#define BOB   "bob@" IMWORLD_DOMAIN
#define CAROL "carol@" IMWORLD_DOMAIN

enum { N1, N2, N3, IMCLUSTER_NODES };

struct imcluster {
    struct imworld nodes[IMCLUSTER_NODES];
    bool is_dead[IMCLUSTER_NODES];
    bool is_deaf[IMCLUSTER_NODES][IMCLUSTER_NODES]; /* [to][from]: silent loss */
    bool is_slow;          /* unicast posts wait for imcluster_hurry() */
    struct strbuf waiting; /* the delayed posts, in order */
};

/* The cluster that w is a node of. */
static inline struct imcluster *imcluster_of(struct imworld *w)
{
    struct imworld *first = w - (w->node_id - 1);
    return CONTAINER_OF(first, struct imcluster, nodes[0]);
}

static inline void imcluster_returned(struct message *m, void *owner)
{
    struct cluster_post *post = CONTAINER_OF(m, struct cluster_post, message);
    post->returned(post, post->to != UINT64_MAX, owner);
}

static inline void imcluster_post_discard(struct message *m)
{
    (void)m;
    fail_msg("a loop ended before its posts had returned");
}

static inline void imcluster_carry(struct cluster_post *post, void *arg)
{
    const struct imworld *w = arg;
    struct imcluster *c = imcluster_of(arg);
    int taken_count = 0;
    for (int i = 0; i < IMCLUSTER_NODES; i++) {
        struct imworld *to = &c->nodes[i];
        enum link_batch_channel channel = LINK_BATCH_LIVE;
        struct span note;
        if (to == w || c->is_dead[i] || c->is_dead[w->node_id - 1] || !to->im ||
            c->is_deaf[i][w->node_id - 1] || (post->to && post->to != to->node_id))
            continue;
        struct cursor in = cursor_of(post->batch.data, post->batch.size);
        while (link_batch_next(&in, &channel, &note) == 1)
            im_peer_received(to->im, w->node_id, note);
        taken_count++;
    }
    if (taken_count < (post->wants_all ? IMCLUSTER_NODES - 1 : 1))
        post->to = UINT64_MAX; /* tells imcluster_returned() that delivery failed */
    post->message.deliver = imcluster_returned;
    post->message.discard = imcluster_post_discard;
    loop_reply(post->home, &post->message);
}

struct imcluster_waiting {
    struct cluster_post *post;
    void *arg;
};

static inline void imcluster_post(struct cluster_post *post, void *arg)
{
    struct imcluster *c = imcluster_of(arg);
    const struct imcluster_waiting waiting = {post, arg};
    if (c->is_slow && post->to)
        strbuf_add(&c->waiting, span_of(&waiting, sizeof(waiting)));
    else
        imcluster_carry(post, arg);
}

/* Delivers the oldest delayed post. */
static inline void imcluster_carry_one(struct imcluster *c)
{
    struct imcluster_waiting waiting;
    assert_true(c->waiting.size >= sizeof(waiting));
    memcpy(&waiting, c->waiting.data, sizeof(waiting));
    strbuf_consume(&c->waiting, sizeof(waiting));
    imcluster_carry(waiting.post, waiting.arg);
}

/* Delivers all delayed posts, and stops delaying new ones. */
static inline void imcluster_hurry(struct imcluster *c)
{
    c->is_slow = false;
    while (c->waiting.size)
        imcluster_carry_one(c);
    strbuf_done(&c->waiting);
}

static inline void imcluster_link(struct imcluster *c, int a, int b, bool is_up)
{
    if (is_up)
        im_peer_opened(c->nodes[a].im, c->nodes[b].node_id, 1);
    else
        im_peer_lost(c->nodes[a].im, c->nodes[b].node_id);
}

static inline void imcluster_link_all(struct imcluster *c, int node, bool is_up)
{
    for (int i = 0; i < IMCLUSTER_NODES; i++)
        if (i != node && !c->is_dead[i]) {
            imcluster_link(c, i, node, is_up);
            imcluster_link(c, node, i, is_up);
        }
}

static inline void imcluster_make(struct imcluster *c)
{
    for (int i = 0; i < IMCLUSTER_NODES; i++) {
        c->nodes[i].node_id = (uint64_t)i + 1;
        c->nodes[i].post = imcluster_post;
    }
    imworld_make(&c->nodes[0]);
    for (int i = 1; i < IMCLUSTER_NODES; i++) {
        Store__NodeUp up = STORE__NODE_UP__INIT;
        up.node_id = c->nodes[i].node_id;
        up.node_name = i == 1 ? (char *)"n2" : (char *)"n3";
        up.epoch = 1;
        up.level = COMMAND_LEVEL;
        up.boot_id = 7; /* so that the change feed reports it */
        imworld_commit(&c->nodes[0], STORE_COMMAND(NODE_UP, node_up, &up));
        c->nodes[i].host = &c->nodes[0];
        c->nodes[i].replica = c->nodes[0].replica;
        cluster_settings_reset(&c->nodes[i].settings);
        imworld_open_im(&c->nodes[i]);
    }
    for (int i = 0; i < IMCLUSTER_NODES; i++)
        c->nodes[i].next = &c->nodes[(i + 1) % IMCLUSTER_NODES];
    imcluster_link_all(c, 0, true);
    imcluster_link(c, 1, 2, true);
    imcluster_link(c, 2, 1, true);
}

/* Links the nodes into the ring that imworld_turn() runs, skipping dead ones. */
static inline void imcluster_ring(struct imcluster *c)
{
    for (int i = 0; i < IMCLUSTER_NODES; i++) {
        int next = (i + 1) % IMCLUSTER_NODES;
        while (c->is_dead[next])
            next = (next + 1) % IMCLUSTER_NODES;
        c->nodes[i].next = &c->nodes[next];
    }
}

/* Stops running the node, as if it had been killed. */
static inline void imcluster_kill(struct imcluster *c, int node)
{
    c->is_dead[node] = true;
    imcluster_ring(c);
    for (int i = 0; i < IMCLUSTER_NODES; i++)
        if (i != node && !c->is_dead[i])
            imcluster_link(c, i, node, false);
}

/* Brings a dead node back with its state intact, as after a partition. */
static inline void imcluster_heal(struct imcluster *c, int node)
{
    c->is_dead[node] = false;
    imcluster_ring(c);
    imcluster_link_all(c, node, false);
    imcluster_link_all(c, node, true);
}

static inline void imcluster_remove(struct imcluster *c)
{
    for (int i = 0; i < IMCLUSTER_NODES; i++)
        if (c->is_dead[i])
            imcluster_heal(c, i);
    for (int i = IMCLUSTER_NODES - 1; i > 0; i--)
        imworld_close(&c->nodes[i]);
    c->nodes[0].next = NULL;
    imworld_remove(&c->nodes[0]);
}

/* Lets every running worker process all that is committed. */
static inline void imcluster_follow(struct imcluster *c)
{
    for (int i = 0; i < IMCLUSTER_NODES; i++)
        for (unsigned k = 0; !c->is_dead[i] && k < IMWORLD_WORKERS; k++)
            feed_follow(im_worker_at(c->nodes[i].im, k), UINT64_MAX);
}

/* Gives every worker the settings of the first node. */
static inline void imcluster_share_settings(struct imcluster *c)
{
    for (int i = 0; i < IMCLUSTER_NODES; i++) {
        c->nodes[i].settings = c->nodes[N1].settings;
        for (unsigned k = 0; k < IMWORLD_WORKERS; k++)
            feed_load_settings(im_worker_at(c->nodes[i].im, k));
    }
}

/* Binds a resource, enables acknowledgements and sends initial presence. */
static inline void imcluster_sign_in(struct imcluster *c, struct imclient *client, int node,
                                     const char *user, const char *resource)
{
    char own[160];
    imclient_bind(client, &c->nodes[node], user, resource);
    session_enable_acks(client->session, true);
    imclient_show(client, PRESENCE_AVAILABLE, 0, NULL);
    session_request_ack(client->session);
    (void)snprintf(own, sizeof(own), "P %s/%s available 0", client->user, resource);
    imclient_await(client, own);
}

/* Blocks or unblocks a JID, and waits for the result. */
static inline void imcluster_block(struct imclient *c, const char *address, bool is_blocked)
{
    const struct span entry = span_text(address);
    const struct session_block_change change = {
        .add = &entry, .add_count = is_blocked, .remove = &entry, .remove_count = !is_blocked};
    const unsigned before = imclient_times(c, "W block 0");
    session_block(c->session, session_count(c->session), &change, SPAN("block"), imclient_done);
    IMWORLD_UNTIL(c->w, imclient_times(c, "W block 0") > before);
}

/* Node 2 announces to w a session that began while there was no leader, so it is not in the log
 * yet. The session is available, and newer than any other. */
static inline void imcluster_hear_of(struct imworld *w, const char *user, const char *resource,
                                     int priority)
{
    struct strbuf note = {0};
    struct live_session l = {.id = "provisional",
                             .node_id = 2,
                             .node_epoch = 1,
                             .version = 1,
                             .presence_n = 1,
                             .bound_index = replica_applied(w->replica),
                             .is_available = true,
                             .has_client = true};
    live_session_set_address(&l, span_text(user), span_text(resource));
    l.shown = presence_new(&(struct presence){.kind = PRESENCE_AVAILABLE,
                                              .priority = priority,
                                              .from = span_text(l.address),
                                              .body = SPAN("")});
    live_session_pack(&l, NULL, (struct live_session_after){0}, &note);
    im_peer_received(w->im, l.node_id, strbuf_span(&note));
    live_session_done(&l);
    strbuf_done(&note);
}

/* ---- The usual fixture ------------------------------------------------------------------ */

/* A cluster and its clients. A zeroed client has not connected yet. */
struct test {
    struct imcluster c;
    struct imclient a, a2, b, b2, b3, carol, carol2;
};

static inline int imcluster_setup(void **state)
{
    struct test *t = mem_zeroed(1, sizeof(*t));
    imcluster_make(&t->c);
    imworld_befriend(&t->c.nodes[N1], ALICE, BOB);
    *state = t;
    return 0;
}

static inline int imcluster_teardown(void **state)
{
    struct test *t = *state;
    struct imclient *clients[] = {&t->a, &t->a2, &t->b, &t->b2, &t->b3, &t->carol, &t->carol2};
    imcluster_remove(&t->c);
    for (size_t i = 0; i < COUNT_OF(clients); i++)
        imclient_free(clients[i]);
    free(t);
    return 0;
}
