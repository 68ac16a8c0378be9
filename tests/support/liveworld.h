/* SPDX-License-Identifier: Apache-2.0 */
/* Test fixture: cluster nodes that consist only of their live meshes
 * (cluster/live/live_mesh.h). The test cuts, stalls and restores the links, and advances the
 * clock. Each node records its callbacks to the upper layer as short text. */
#pragma once

#include <stdio.h>
#include <string.h>

#include "base/util/err.h"
#include "base/util/mem.h"
#include "cluster/link/link_batch.h"
#include "cluster/live/live_mesh.h"
#include "tests/support/unit.h"

enum { LIVEWORLD_NODES = 4, LIVEWORLD_TEXT = 4096 };

/* A frame in flight. */
struct liveworld_frame {
    struct liveworld_frame *next;
    size_t size;
    char bytes[];
};

struct liveworld_link {
    bool is_up;
    bool is_stuck; /* accepts frames, but delivers none */
    bool is_full;  /* refuses frames */
    struct liveworld_frame *first, **last;
};

struct liveworld_node {
    struct liveworld *world;
    uint64_t id, epoch;
    bool is_dead, is_witness, is_old; /* old: a version without this channel */
    struct live_mesh mesh;
    char events[LIVEWORLD_TEXT]; /* "open 2/1;" "began 2/1;" "lost 2;" "gone 2;" "2:text;" */
    size_t returned_count, taken_count;
    /* Optional hooks. received replaces the recording of messages. */
    void (*received)(struct liveworld_node *n, uint64_t from, struct span message);
    void (*opened)(struct liveworld_node *n, uint64_t to);
    void (*began)(struct liveworld_node *n, uint64_t from);
};

struct liveworld {
    uint64_t now_ms;
    size_t count;
    struct liveworld_node nodes[LIVEWORLD_NODES];
    struct liveworld_link links[LIVEWORLD_NODES][LIVEWORLD_NODES];
};

static inline void liveworld_tell(struct liveworld_node *n, const char *what, uint64_t node,
                                  uint64_t epoch)
{
    const size_t at = strlen(n->events);
    if (epoch)
        (void)snprintf(n->events + at, sizeof(n->events) - at, "%s %d/%d;", what, (int)node,
                       (int)epoch);
    else
        (void)snprintf(n->events + at, sizeof(n->events) - at, "%s %d;", what, (int)node);
}

static inline void liveworld_opened(uint64_t to, uint64_t epoch, void *arg)
{
    struct liveworld_node *n = arg;
    liveworld_tell(n, "open", to, epoch);
    if (n->opened)
        n->opened(n, to);
}

static inline void liveworld_began(uint64_t from, uint64_t epoch, void *arg)
{
    struct liveworld_node *n = arg;
    liveworld_tell(n, "began", from, epoch);
    if (n->began)
        n->began(n, from);
}

static inline void liveworld_lost(uint64_t node, bool is_refused, void *arg)
{
    liveworld_tell(arg, is_refused ? "gone" : "lost", node, 0);
}

static inline void liveworld_received(uint64_t from, struct span message, void *arg)
{
    struct liveworld_node *n = arg;
    const size_t at = strlen(n->events);
    if (n->received)
        n->received(n, from, message);
    else
        (void)snprintf(n->events + at, sizeof(n->events) - at, "%d:%.*s;", (int)from,
                       SPAN_ARG(message));
}

static inline int liveworld_send(uint64_t node, bool is_urgent, struct span frame, void *arg)
{
    struct liveworld_node *n = arg;
    struct liveworld_link *link = &n->world->links[n->id - 1][node - 1];
    (void)is_urgent;
    if (!link->is_up)
        return ERR_CLOSED;
    if (link->is_full)
        return ERR_FULL;
    struct liveworld_frame *f = mem_zeroed(1, sizeof(*f) + frame.size);
    memcpy(f->bytes, frame.ptr, frame.size);
    f->size = frame.size;
    *link->last = f;
    link->last = &f->next;
    return 0;
}

static inline void liveworld_returned(struct cluster_post *post, bool is_taken, void *arg)
{
    struct liveworld_node *n = arg;
    n->returned_count++;
    n->taken_count += is_taken;
    strbuf_done(&post->batch);
    free(post);
}

static const struct live_mesh_events liveworld_events = {.send = liveworld_send,
                                                         .returned = liveworld_returned};

static inline void liveworld_drop(struct liveworld_link *link)
{
    while (link->first) {
        struct liveworld_frame *f = link->first;
        link->first = f->next;
        free(f);
    }
    link->last = &link->first;
}

/* Gives node `at` the current node table. */
static inline void liveworld_look(struct liveworld *w, size_t at)
{
    struct live_mesh_node nodes[LIVEWORLD_NODES];
    for (size_t i = 0; i < w->count; i++)
        nodes[i] = (struct live_mesh_node){
            .id = i + 1, .is_witness = w->nodes[i].is_witness, .is_up = w->links[at][i].is_up};
    const struct liveworld_node *n = &w->nodes[at];
    live_mesh_set_nodes(&w->nodes[at].mesh, n->is_witness || n->is_old ? 0 : n->epoch, nodes,
                        w->count, w->now_ms);
}

/* Sends the list of nodes that `at` reaches to every node that it has a link to. */
static inline void liveworld_report(struct liveworld *w, size_t at)
{
    uint64_t reached[LIVEWORLD_NODES];
    size_t count = 0;
    for (size_t i = 0; i < w->count; i++)
        if (w->links[at][i].is_up)
            reached[count++] = i + 1;
    for (size_t i = 0; i < w->count; i++)
        if (w->links[at][i].is_up && !w->nodes[i].is_dead)
            live_mesh_heard_reached(&w->nodes[i].mesh, at + 1, reached, count, w->now_ms);
}

/* Sets one direction of a link. is_refused: the process of node `to` has exited. */
static inline void liveworld_link(struct liveworld *w, size_t from, size_t to, bool is_up,
                                  bool is_refused)
{
    struct liveworld_link *link = &w->links[from][to];
    liveworld_drop(link);
    link->is_up = is_up;
    if (w->nodes[from].is_dead)
        return;
    live_mesh_link_changed(&w->nodes[from].mesh, to + 1, is_up, is_refused, w->now_ms);
    liveworld_report(w, from);
}

static inline void liveworld_cut(struct liveworld *w, size_t a, size_t b)
{
    liveworld_link(w, a, b, false, false);
    liveworld_link(w, b, a, false, false);
}

static inline void liveworld_mend(struct liveworld *w, size_t a, size_t b)
{
    liveworld_link(w, a, b, true, false);
    liveworld_link(w, b, a, true, false);
}

/* Delivers the first frame of a link; false: there is none. */
static inline bool liveworld_deliver(struct liveworld *w, size_t from, size_t to)
{
    struct liveworld_link *link = &w->links[from][to];
    struct liveworld_frame *f = link->first;
    if (!f || link->is_stuck)
        return false;
    link->first = f->next;
    if (!link->first)
        link->last = &link->first;
    if (!w->nodes[to].is_dead && !w->nodes[to].is_old) {
        live_mesh_received(&w->nodes[to].mesh, from + 1, span_of(f->bytes, f->size), w->now_ms);
        live_mesh_flush(&w->nodes[to].mesh);
    }
    free(f);
    return true;
}

/* Delivers frames until none is in flight. */
static inline void liveworld_settle(struct liveworld *w)
{
    bool is_busy;
    for (size_t i = 0; i < w->count; i++)
        if (!w->nodes[i].is_dead)
            live_mesh_flush(&w->nodes[i].mesh);
    do {
        is_busy = false;
        for (size_t i = 0; i < w->count; i++)
            for (size_t j = 0; j < w->count; j++)
                is_busy |= liveworld_deliver(w, i, j);
    } while (is_busy);
}

static inline void liveworld_wait(struct liveworld *w, uint64_t ms)
{
    for (const uint64_t end_ms = w->now_ms + ms; w->now_ms < end_ms;) {
        w->now_ms += LIVE_MESH_BEAT_MS;
        for (size_t i = 0; i < w->count; i++) {
            if (w->nodes[i].is_dead)
                continue;
            liveworld_look(w, i);
            live_mesh_beat(&w->nodes[i].mesh, w->now_ms);
        }
        liveworld_settle(w);
    }
}

static inline void liveworld_start(struct liveworld *w, size_t at)
{
    struct liveworld_node *n = &w->nodes[at];
    const struct cluster_live live = {.opened = liveworld_opened,
                                      .began = liveworld_began,
                                      .lost = liveworld_lost,
                                      .received = liveworld_received,
                                      .arg = n};
    n->world = w;
    n->id = at + 1;
    n->epoch++;
    n->is_dead = false;
    live_mesh_init(&n->mesh, n->id, &liveworld_events, n);
    live_mesh_set_live(&n->mesh, &live, w->now_ms);
    liveworld_look(w, at);
}

/* Starts a fully connected cluster. No frame has been delivered yet. */
static inline void liveworld_open(struct liveworld *w, size_t count)
{
    w->now_ms = 100000;
    w->count = count;
    for (size_t i = 0; i < count; i++)
        for (size_t j = 0; j < count; j++)
            w->links[i][j] = (struct liveworld_link){.last = &w->links[i][j].first};
    for (size_t i = 0; i < count; i++)
        liveworld_start(w, i);
    for (size_t i = 0; i < count; i++)
        for (size_t j = 0; j < count; j++)
            if (i != j)
                liveworld_link(w, i, j, true, false);
}

static inline void liveworld_close(struct liveworld *w)
{
    for (size_t i = 0; i < w->count; i++)
        live_mesh_done(&w->nodes[i].mesh);
    for (size_t i = 0; i < w->count; i++)
        for (size_t j = 0; j < w->count; j++)
            liveworld_drop(&w->links[i][j]);
}

/* Kills a node. Its connections close, and the other nodes notice one after another. */
static inline void liveworld_kill(struct liveworld *w, size_t at)
{
    w->nodes[at].is_dead = true;
    live_mesh_done(&w->nodes[at].mesh);
    for (size_t i = 0; i < w->count; i++) {
        if (i == at)
            continue;
        liveworld_link(w, at, i, false, false);
        liveworld_link(w, i, at, false, false);
    }
}

static inline void liveworld_post(struct liveworld_node *n, uint64_t to, bool wants_taken,
                                  struct span message)
{
    struct cluster_post *post = mem_zeroed(1, sizeof(*post));
    post->to = to;
    post->wants_taken = wants_taken;
    link_batch_add(&post->batch, LINK_BATCH_LIVE, message);
    live_mesh_post(&n->mesh, post, n->world->now_ms);
}

/* Compares the events recorded by node `at`, and clears them. */
static inline void liveworld_expect(struct liveworld *w, size_t at, const char *events)
{
    if (strcmp(w->nodes[at].events, events) != 0)
        fail_msg("node %zu recorded\n  %s\ninstead of\n  %s", at + 1, w->nodes[at].events,
                 events);
    w->nodes[at].events[0] = '\0';
}
