/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/schedule/load_probe.h"

#include "base/event/atomic_cell.h"
#include "base/event/loop.h"
#include "base/sys/monoclock.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "node/im/core/im_worker.h"
#include "replication/replica.h"
#include "replication/replica_time.h"

enum { PROBE_TOURS_MAX = 256 }; /* they pile up behind a thread that hangs */

struct probe_visit {
    struct message message;
    struct probe_tour *tour;
    struct im_worker *worker;
    bool is_at_end;
};

/* A probe's way through one node. It keeps its home worker from closing. */
struct probe_tour {
    struct message message;
    struct im_worker *home;
    uint64_t from; /* the node that asks */
    Live__LoadProbe probe;
    uint64_t applied;
    struct atomic_cell visited_count;
    struct probe_visit visits[];
};

static uint64_t probe_round_trip_ms(const struct im_worker *w)
{
    return replica_time_round_trip_ms(im_replica(w->im));
}

static bool probe_is_overdue(const struct im_worker *w, uint64_t since_us)
{
    return (monoclock_us() - since_us) / 1000 >
           LOAD_PROBE_LIMIT_MS + 2 * probe_round_trip_ms(w);
}

static void probe_post(struct im_worker *w, uint64_t to, Live__LoadProbe *m)
{
    Live__Note note = LIVE__NOTE__INIT;
    note.body_case = LIVE__NOTE__BODY_LOAD_PROBE;
    note.load_probe = m;
    live_send_note(w, to, SPAN("-"), &note);
}

static void probe_take_answer(struct im_worker *w, struct load_probe_node *node,
                              uint64_t ticket)
{
    struct load_probe *p = &w->probe;
    if (ticket == p->ticket || !probe_is_overdue(w, ticket))
        node->is_late = false;
    else
        scheduler_probe_late(w, monoclock_us() - ticket);
    if (ticket != p->ticket)
        return;
    p->first_us = p->first_us ? p->first_us : monoclock_us();
    p->awaited_count -= node->is_awaited;
    node->is_awaited = false;
    if (p->awaited_count > 0)
        return;
    p->ticket = 0;
    scheduler_probed(w, monoclock_us() - ticket);
}

/* ---- Through one node ---- */

static void probe_tour_free(struct message *m)
{
    free(CONTAINER_OF(m, struct probe_tour, message));
}

static void probe_tour_ended(struct message *m, void *owner)
{
    struct probe_tour *t = CONTAINER_OF(m, struct probe_tour, message);
    struct im_worker *w = t->home;
    (void)owner;
    t->probe.is_answer = true;
    if (t->from == w->im->config.node_id)
        probe_take_answer(w, &w->probe.own, t->probe.ticket);
    else if (!w->is_closing)
        probe_post(w, t->from, &t->probe);
    free(t);
    w->probe.tour_count--;
    w->pending--;
    im_worker_settled(w);
}

static void probe_tour_return(struct message *m)
{
    *m = (struct message){.deliver = probe_tour_ended, .discard = probe_tour_free};
    loop_reply(CONTAINER_OF(m, struct probe_tour, message)->home->loop, m);
}

static void probe_visit_end(struct message *m)
{
    struct probe_tour *t = CONTAINER_OF(m, struct probe_visit, message)->tour;
    const unsigned count = t->home->im->config.worker_count;
    if (atomic_cell_raise(&t->visited_count, 1) == count)
        probe_tour_return(&t->message);
}

/* The longer the cluster has been busy, the longer the worker waits for the next probe.
 * Otherwise one slow probe would release all batched output. */
static void probe_note_busy(struct im_worker *w, bool has_room_messages)
{
    struct load_probe *p = &w->probe;
    const uint64_t now_ms = im_worker_now_ms(w);
    const uint64_t until_ms = now_ms + LOAD_PROBE_BUSY_MS + probe_round_trip_ms(w);

    if (now_ms > p->busy_until_ms + LOAD_PROBE_BUSY_MS)
        p->busy_since_ms = now_ms;
    p->busy_until_ms = until_ms + MIN((now_ms - p->busy_since_ms) / 16, LOAD_PROBE_LULL_MS);
    if (has_room_messages)
        p->rooms_busy_until_ms = until_ms;
}

static void probe_visit(struct message *m, void *owner)
{
    struct probe_visit *v = CONTAINER_OF(m, struct probe_visit, message);
    struct im_worker *w = v->worker;
    (void)owner;
    if (v->tour->probe.is_busy)
        probe_note_busy(w, v->tour->probe.has_room_messages);
    if (v->is_at_end && !(w->feed.is_turn_asked && w->feed.position < v->tour->applied)) {
        probe_visit_end(m);
        return;
    }
    v->is_at_end = true;
    loop_at_turn_end(w->loop, m);
}

/* Runs on the replication thread. The tour may end before the last visit's post returns. */
static void probe_tour_spread(struct message *m, void *owner)
{
    struct probe_tour *t = CONTAINER_OF(m, struct probe_tour, message);
    const struct im *im = t->home->im;
    const unsigned count = im->config.worker_count;
    (void)owner;
    t->applied = replica_applied(im_replica(im));
    for (unsigned i = 0; i < count; i++) {
        t->visits[i] = (struct probe_visit){
            .message = {.deliver = probe_visit, .discard = probe_visit_end},
            .tour = t,
            .worker = im->workers[i]};
        loop_reply(im->loops[i], &t->visits[i].message);
    }
}

static void probe_tour_begin(struct im_worker *w, uint64_t from, const Live__LoadProbe *m)
{
    const struct im_config *config = &w->im->config;
    if (w->probe.tour_count == PROBE_TOURS_MAX)
        return;
    struct probe_tour *t =
        mem_zeroed(1, sizeof(*t) + config->worker_count * sizeof(t->visits[0]));
    t->message = (struct message){.deliver = probe_tour_spread, .discard = probe_tour_return};
    t->home = w;
    t->from = from;
    t->probe = *m;
    t->probe.base.n_unknown_fields = 0;
    w->probe.tour_count++;
    w->pending++;
    loop_reply(config->replication_loop ? config->replication_loop : w->loop, &t->message);
}

/* ---- Through the cluster ---- */

void load_probe_send(struct im_worker *w, bool is_busy, bool has_room_messages)
{
    struct load_probe *p = &w->probe;
    Live__LoadProbe m = LIVE__LOAD_PROBE__INIT;
    m.ticket = p->ticket = monoclock_us();
    p->first_us = 0;
    m.worker = w->index;
    m.is_busy = is_busy;
    m.has_room_messages = has_room_messages;
    p->awaited_count = p->own.is_awaited = !p->own.is_late;
    for (size_t i = 0; i < w->live_receive.peer_count; i++) {
        struct live_receive_peer *peer = &w->live_receive.peers[i];
        peer->probe.is_awaited = peer->lost_ms == 0 && !peer->probe.is_late;
        p->awaited_count += peer->probe.is_awaited;
    }
    if (w->peer_count > 0)
        probe_post(w, 0, &m);
    probe_tour_begin(w, w->im->config.node_id, &m);
}

void load_probe_check(struct im_worker *w)
{
    struct load_probe *p = &w->probe;
    const uint64_t took_us = monoclock_us() - p->ticket;
    if (p->ticket == 0 ||
        !(p->first_us ? probe_is_overdue(w, p->first_us) : took_us / 1000 > LOAD_PROBE_LOST_MS))
        return;
    p->own.is_late |= p->own.is_awaited && p->first_us;
    for (size_t i = 0; i < w->live_receive.peer_count; i++) {
        struct load_probe_node *node = &w->live_receive.peers[i].probe;
        node->is_late |= node->is_awaited && p->first_us;
    }
    p->ticket = 0;
    scheduler_probed(w, took_us);
}

void load_probe_receive(struct im_worker *w, uint64_t from, const Live__LoadProbe *m)
{
    if (!m->is_answer)
        probe_tour_begin(w, from, m);
    for (size_t i = 0; m->is_answer && i < w->live_receive.peer_count; i++)
        if (w->live_receive.peers[i].node == from)
            probe_take_answer(w, &w->live_receive.peers[i].probe, m->ticket);
}
