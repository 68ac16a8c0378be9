/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/remote/gates.h"

#include <assert.h>
#include <stdlib.h>

#include "base/util/mem.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/live.h"
#include "node/im/core/packet.h"
#include "node/im/core/presence.h"
#include "node/im/message/delivery.h"
#include "node/im/presence/availability.h"
#include "node/im/remote/abroad.h"
#include "node/im/remote/gatequeue.h"
#include "node/im/remote/gatework.h"
#include "replication/read/read.h"

/* A domain as its worker knows it. Those that are gone stay: there are few. */
struct gate_place {
    char *domain;
    struct gate *here; /* NULL: this node has no connection */
    struct {
        uint64_t id, epoch;
    } nodes[GATES_NODES_MAX];    /* that have one; id 0: free */
    struct gatework_queue works; /* from the gate */
    struct gatequeue queue;      /* to it */
    bool is_held;
    bool is_reached; /* some node has a connection */
    bool is_serving; /* ours is the one */
};

struct gate {
    struct im_worker *worker;
    struct gate_place *place;
    const struct gate_front *front;
    void *arg;
};

/* ---- Who has what ----------------------------------------------------------------------- */

struct gates_walk {
    bool (*each)(struct span domain, void *arg);
    void *arg;
};

static bool gates_walk_row(struct span name, const Store__SettingRow *row, void *arg)
{
    const struct gates_walk *walk = arg;
    const struct span prefix = SPAN(REALM_SETTING);
    (void)row;
    return !span_has_prefix(name, prefix) ||
           walk->each(span_from(name, prefix.size), walk->arg);
}

void gates_each(const struct im *im, bool (*each)(struct span domain, void *arg), void *arg)
{
    struct gates_walk walk = {each, arg};
    (void)read_settings(im_view(im), gates_walk_row, &walk);
}

static void gates_counted(void *arg);
static void gates_pass(void *arg, struct note *n);
static void gates_hand(void *arg, const struct packet *p);

static struct gate_place *gates_place(struct im_worker *w, struct span domain)
{
    struct gate_place *place = hashmap_find(&w->gates, domain);
    if (!place) {
        place = mem_zeroed(1, sizeof(*place));
        place->domain = mem_text(domain.ptr, domain.size);
        place->works = (struct gatework_queue){
            .worker = w, .pass = gates_pass, .counted = gates_counted, .arg = place};
        gatequeue_open(&place->queue, w, place->domain);
        place->queue.hand = gates_hand;
        place->queue.arg = place;
        (void)hashmap_set(&w->gates, span_text(place->domain), place);
    }
    return place;
}

static void gates_say(struct im_worker *w, uint64_t to, struct span user, Live__Gate *gate,
                      uint64_t after_index)
{
    Live__Note note = LIVE__NOTE__INIT;
    note.after_index = after_index;
    note.body_case = LIVE__NOTE__BODY_GATE;
    note.gate = gate;
    if (w->is_open && !w->is_closing && w->peer_count > 0)
        outlet_say(w, to, user, &note);
}

static void gates_tell_place(struct im_worker *w, uint64_t to, const struct gate_place *place)
{
    Live__Gate news = LIVE__GATE__INIT;
    news.is_news = true;
    news.is_open = place->here != NULL;
    news.node_epoch = w->im->config.node_epoch;
    gates_say(w, to, span_text(place->domain), &news, 0);
}

void gates_tell(struct im_worker *w, uint64_t to)
{
    void *value = NULL;
    for (size_t position = 0; hashmap_next(&w->gates, &position, NULL, &value);)
        gates_tell_place(w, to, value);
}

/* The node whose connection serves; 0: nobody can be reached. */
static uint64_t gates_node(const struct im_worker *w, const struct gate_place *place)
{
    uint64_t node = place->here ? w->im->config.node_id : 0;
    for (size_t i = 0; i < GATES_NODES_MAX; i++) {
        const uint64_t id = place->nodes[i].id;
        if (id && (!node || id < node) && im_worker_has_peer(w, id, place->nodes[i].epoch))
            node = id;
    }
    return node;
}

uint64_t gates_where(const struct im_worker *w, struct span address)
{
    const struct gate_place *place = hashmap_find(&w->gates, realm_domain(address));
    return place ? gates_node(w, place) : 0;
}

/* A connection has come at a node, or one has gone (0): tells the users here. */
static void gates_changed(struct im_worker *w, struct gate_place *place, uint64_t opened_at)
{
    const uint64_t node = gates_node(w, place);
    const bool was_reached = place->is_reached, was_serving = place->is_serving;
    place->is_reached = node != 0;
    place->is_serving = node == w->im->config.node_id;
    if (opened_at || place->is_reached != was_reached)
        abroad_tell(w->im, span_text(place->domain), opened_at, place->is_reached);
    if (place->is_serving && !was_serving)
        gatequeue_begin(&place->queue);
}

void gates_peers_changed(struct im_worker *w)
{
    void *value = NULL;
    for (size_t position = 0; hashmap_next(&w->gates, &position, NULL, &value);)
        gates_changed(w, value, 0);
}

static void gates_hear_news(struct im_worker *w, uint64_t from, const Live__Note *note)
{
    struct gate_place *place = gates_place(w, span_text(note->user));
    const Live__Gate *news = note->gate;
    size_t at = 0, free_at = GATES_NODES_MAX;
    for (; at < GATES_NODES_MAX && place->nodes[at].id != from; at++)
        if (place->nodes[at].id == 0)
            free_at = at;
    at = at < GATES_NODES_MAX ? at : free_at;
    if (at == GATES_NODES_MAX)
        return; /* enough others have one */
    place->nodes[at].id = news->is_open ? from : 0;
    place->nodes[at].epoch = news->node_epoch;
    gates_changed(w, place, news->is_open ? from : 0);
}

/* ---- To a gate -------------------------------------------------------------------------- */

/* after_index: what has to come before it. may_pass: to another node. */
static void gates_packet(struct im_worker *w, struct gate_place *place, const struct note *n,
                         bool may_pass)
{
    const uint64_t node = may_pass ? gates_node(w, place) : 0;
    const char *reason = n->kind == NOTE_BOUNCE ? n->reason : NULL;
    if (place->here && (!may_pass || node == w->im->config.node_id)) {
        place->here->front->packet(place->here->arg, n->packet, reason);
    } else if (node) {
        Live__Gate gate = LIVE__GATE__INIT;
        struct packet_row row;
        packet_borrow_row(n->packet, &row);
        gate.stanza = &row.message;
        gate.reason = packet_borrowed(span_text(reason));
        gates_say(w, node, span_text(place->domain), &gate, n->after_index);
    } else if (!reason) {
        delivery_bounce(w, n->packet,
                        im_realm(w->im, n->packet->to) == REALM_COMPONENT
                            ? "remote-server-timeout"
                            : "remote-server-not-found");
    }
}

static void gates_presence(struct im_worker *w, struct gate_place *place, struct presence *p,
                           bool may_pass)
{
    /* Every node knows who is there, and tells its own gate. */
    const bool is_told = p->kind == PRESENCE_AVAILABLE || p->kind == PRESENCE_UNAVAILABLE;
    const uint64_t node = may_pass && !is_told ? gates_node(w, place) : 0;
    if (place->here && (node == 0 || node == w->im->config.node_id)) {
        place->here->front->presence(place->here->arg, p);
    } else if (node) {
        Live__Gate gate = LIVE__GATE__INIT;
        Live__Presence presence;
        live_fill_presence(p, &presence);
        gate.presence = &presence;
        gates_say(w, node, span_text(place->domain), &gate, 0);
    }
}

/* One that was sent to many, or asks: as it is for this contact. */
static void gates_presence_to(struct im_worker *w, struct gate_place *place, struct span to,
                              const struct note *n)
{
    struct presence fields = *n->presence;
    if (n->kind == NOTE_PROBE)
        fields.kind = PRESENCE_PROBE;
    if (span_is_none(fields.to))
        fields.to = to;
    struct presence *p = presence_new(&fields);
    gates_presence(w, place, p, true);
    presence_unref(p);
}

void gates_take(struct im_worker *w, struct span to, const struct note *n)
{
    const struct span domain = realm_domain(to);
    /* What somebody writes to any other domain leaves nothing behind. */
    const bool is_known =
        hashmap_find(&w->gates, domain) || im_realm(w->im, domain) == REALM_COMPONENT;
    struct gate_place *place = is_known ? gates_place(w, domain) : NULL;
    if (!place && n->kind == NOTE_PACKET)
        delivery_bounce(w, n->packet, "remote-server-not-found");
    if (!place)
        return;
    if (n->kind == NOTE_PACKET || n->kind == NOTE_BOUNCE)
        gates_packet(w, place, n, true);
    else if (n->kind == NOTE_PRESENCE || n->kind == NOTE_PROBE)
        gates_presence_to(w, place, to, n);
}

void gates_answer(struct im_worker *w, struct packet *p)
{
    struct note *n = note_new(NOTE_PACKET);
    note_add_user(n, im_bare(p->to));
    n->packet = packet_ref(p);
    note_send(w, n);
}

static void gates_hand(void *arg, const struct packet *p)
{
    const struct gate *gate = ((const struct gate_place *)arg)->here;
    gate->front->packet(gate->arg, p, NULL);
}

void gates_row(struct im_worker *w, uint64_t index, const Store__FeedRow *row,
               const Store__MessageRow *message)
{
    struct gate_place *place = hashmap_find(&w->gates, realm_domain(span_text(row->user)));
    if (!place || !place->is_serving)
        return;
    struct packet *p = message ? packet_of_row(message, index) : NULL;
    struct presence *asked = row->kind == STORE__FEED_ROW__KIND__SUBSCRIPTION
                                 ? presence_of_row(row, span_text(row->user))
                                 : NULL;
    if (p)
        gatequeue_put(&place->queue, p);
    if (asked)
        place->here->front->presence(place->here->arg, asked);
    packet_unref(p);
    presence_unref(asked);
}

void gates_introduce(struct im_worker *w, uint64_t node, struct span user, struct span contact)
{
    const struct presence fields = {.kind = PRESENCE_PROBE, .from = contact, .to = user};
    Live__Gate gate = LIVE__GATE__INIT;
    Live__Presence presence;
    if (node == w->im->config.node_id) {
        availability_probed(w, user, contact, 0);
        return;
    }
    struct presence *probe = presence_new(&fields);
    live_fill_presence(probe, &presence);
    gate.presence = &presence;
    gates_say(w, node, user, &gate, 0);
    presence_unref(probe);
}

/* ---- From other nodes ------------------------------------------------------------------- */

/* For a user of ours, from a gate or on behalf of its contact. */
static void gates_heard_for_user(struct im_worker *w, struct span user, struct presence *p)
{
    if (p && p->kind == PRESENCE_PROBE)
        availability_probed(w, user, p->from, 0);
    else if (p)
        availability_received(w, user, p, true);
}

void gates_heard(struct im_worker *w, uint64_t from, const Live__Note *note)
{
    const struct span user = span_text(note->user);
    const Live__Gate *gate = note->gate;
    struct presence *presence = live_presence(gate->presence);
    if (im_is_local(w->im, user)) {
        gates_heard_for_user(w, user, presence);
    } else if (gate->is_news) {
        gates_hear_news(w, from, note);
    } else if (presence) {
        gates_presence(w, gates_place(w, user), presence, false);
    } else if (gate->stanza) {
        const struct note n = {.kind = *gate->reason ? NOTE_BOUNCE : NOTE_PACKET,
                               .packet = packet_of_row(gate->stanza, 0),
                               .reason = packet_reason(gate->reason)};
        gates_packet(w, gates_place(w, user), &n, false);
        packet_unref(n.packet);
    }
    presence_unref(presence);
}

/* ---- From a gate ------------------------------------------------------------------------ */

static void gates_counted(void *arg)
{
    struct gate_place *place = arg;
    const bool is_held =
        place->works.count >= (place->is_held ? GATES_WORKS_MAX / 2 : GATES_WORKS_MAX);
    if (is_held != place->is_held && place->here)
        place->here->front->window(place->here->arg, !is_held);
    place->is_held = is_held;
}

/* Its turn has come. Presence the user's clients at all nodes are shown. */
static void gates_pass(void *arg, struct note *n)
{
    const struct gate_place *place = arg;
    struct im_worker *w = place->works.worker;
    Live__Gate gate = LIVE__GATE__INIT;
    Live__Presence presence;
    if (n->kind == NOTE_PRESENCE && im_is_local(w->im, n->presence->to)) {
        live_fill_presence(n->presence, &presence);
        gate.presence = &presence;
        gates_say(w, 0, im_bare(n->presence->to), &gate, n->after_index);
    }
    note_send(w, n);
}

void gates_send(struct gate *g, struct packet *p)
{
    struct im_worker *w = g->worker;
    if (!w->is_open || w->is_closing)
        return;
    if (p->class != PACKET_PASS && im_is_local(w->im, p->to)) {
        gatework_message(&g->place->works, p);
        return;
    }
    struct note *note = note_new(NOTE_PACKET);
    note_add_user(note, im_bare(p->to));
    note->packet = packet_ref(p);
    gatework_live(&g->place->works, note);
}

void gates_send_presence(struct gate *g, struct presence *p)
{
    struct im_worker *w = g->worker;
    if (!w->is_open || w->is_closing)
        return;
    if (presence_is_subscription(p) && im_is_local(w->im, p->to)) {
        gatework_subscription(&g->place->works, p);
        return;
    }
    struct note *note = note_new(p->kind == PRESENCE_PROBE ? NOTE_PROBE : NOTE_PRESENCE);
    note_add_user(note, im_bare(p->to));
    note->presence = presence_ref(p);
    note->is_directed = true;
    gatework_live(&g->place->works, note);
}

/* ---- Life ------------------------------------------------------------------------------- */

struct gate *gates_open(struct im_worker *w, struct span domain, const struct gate_front *front,
                        void *arg)
{
    struct gate *g = mem_zeroed(1, sizeof(*g));
    struct gate_place *place = gates_place(w, domain);
    const struct gate *former = place->here;
    *g = (struct gate){.worker = w, .place = place, .front = front, .arg = arg};
    place->here = g;
    if (former)
        former->front->replaced(former->arg);
    gates_tell_place(w, 0, place);
    gates_changed(w, place, w->im->config.node_id);
    if (place->is_held)
        front->window(arg, false);
    return g;
}

void gates_close(struct gate *g)
{
    if (g->place->here == g) {
        g->place->here = NULL;
        gates_tell_place(g->worker, 0, g->place);
        gates_changed(g->worker, g->place, 0);
    }
    free(g);
}

void gates_stop(struct im_worker *w)
{
    void *value = NULL;
    for (size_t position = 0; hashmap_next(&w->gates, &position, NULL, &value);)
        gatequeue_done(&((struct gate_place *)value)->queue);
}

void gates_done(struct im_worker *w)
{
    void *value = NULL;
    for (size_t position = 0; hashmap_next(&w->gates, &position, NULL, &value);) {
        struct gate_place *place = value;
        assert(!place->here);
        free(place->domain);
        free(place);
    }
    hashmap_done(&w->gates);
}
