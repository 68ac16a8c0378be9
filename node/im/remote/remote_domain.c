/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/remote/remote_domain.h"

#include <assert.h>
#include <stdlib.h>

#include "base/util/mem.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/live_session.h"
#include "node/im/core/packet.h"
#include "node/im/core/presence.h"
#include "node/im/message/delivery.h"
#include "node/im/presence/availability.h"
#include "node/im/remote/remote_input.h"
#include "node/im/remote/remote_peer.h"
#include "node/im/remote/remote_presence.h"
#include "replication/read/read.h"

/* A worker's state for one remote domain. Entries of removed domains are not freed, because
 * there are few. */
struct remote_domain_place {
    char *domain;
    struct remote_domain *here; /* NULL: this node has no connection */
    struct {
        uint64_t id, epoch;
    } nodes[REMOTE_DOMAIN_NODES_MAX]; /* the nodes with a connection; id 0: free slot */
    struct remote_input_queue ops;    /* from the connection */
    bool is_held;
    bool is_reached; /* some node has a connection */
};

struct remote_domain {
    struct im_worker *worker;
    struct remote_domain_place *place;
    const struct remote_domain_frontend *frontend;
    void *arg;
};

/* ---- Connection state ------------------------------------------------------------------- */

void remote_domain_each(const struct im *im, bool (*each)(struct span domain, void *arg),
                        void *arg)
{
    const struct span prefix = SPAN(ROUTING_SETTING);

    READ_EACH (read_settings, it, im_view(im), NULL)
        if (span_has_prefix(it.name, prefix) && !each(span_from(it.name, prefix.size), arg))
            break;
}

static void remote_domain_counted(void *arg);
static void remote_domain_pass(void *arg, struct actor_msg *n);

static struct remote_domain_place *remote_domain_place(struct im_worker *w, struct span domain)
{
    struct remote_domain_place *place = hashmap_find(&w->remote_places, domain);
    if (!place) {
        place = mem_zeroed(1, sizeof(*place));
        place->domain = mem_text(domain.ptr, domain.size);
        place->ops = (struct remote_input_queue){.worker = w,
                                                 .pass = remote_domain_pass,
                                                 .counted = remote_domain_counted,
                                                 .arg = place};
        (void)hashmap_set(&w->remote_places, span_text(place->domain), place);
    }
    return place;
}

static void remote_domain_send_note(struct im_worker *w, uint64_t to, struct span user,
                                    Live__RemoteDomain *remote, uint64_t after_index)
{
    Live__Note note = LIVE__NOTE__INIT;
    note.after_index = after_index;
    note.body_case = LIVE__NOTE__BODY_REMOTE_DOMAIN;
    note.remote_domain = remote;
    if (w->is_open && !w->is_closing && w->peer_count > 0)
        live_send_note(w, to, user, &note);
}

static void remote_domain_notify_place(struct im_worker *w, uint64_t to,
                                       const struct remote_domain_place *place)
{
    Live__RemoteDomain news = LIVE__REMOTE_DOMAIN__INIT;
    news.is_news = true;
    news.is_open = place->here != NULL;
    news.node_epoch = w->im->config.node_epoch;
    remote_domain_send_note(w, to, span_text(place->domain), &news, 0);
}

static bool remote_domain_is_peer(const char *key)
{
    return span_has_prefix(span_text(key), SPAN(IM_PEER_KEY_PREFIX));
}

static void remote_domain_report_gap(const struct remote_domain_place *place)
{
    if (place->here && place->here->frontend->missed)
        place->here->frontend->missed(place->here->arg);
}

/* News of a peer goes to all nodes, because the one with its connection must ask it again. */
void remote_domain_notify(struct im_worker *w, uint64_t to)
{
    void *value = NULL;
    for (size_t position = 0; hashmap_next(&w->remote_places, &position, NULL, &value);) {
        const struct remote_domain_place *place = value;
        remote_domain_notify_place(w, remote_domain_is_peer(place->domain) ? 0 : to, place);
        remote_domain_report_gap(place);
    }
}

/* The node with the active connection, or 0 if the domain is unreachable. */
static uint64_t remote_domain_node(const struct im_worker *w,
                                   const struct remote_domain_place *place)
{
    uint64_t node = place->here ? w->im->config.node_id : 0;
    for (size_t i = 0; i < REMOTE_DOMAIN_NODES_MAX; i++) {
        const uint64_t id = place->nodes[i].id;
        if (id && (!node || id < node) && im_worker_has_peer(w, id, place->nodes[i].epoch))
            node = id;
    }
    return node;
}

uint64_t remote_domain_where(const struct im_worker *w, struct span address)
{
    char key[IM_PEER_KEY_SIZE];
    const struct remote_domain_place *place =
        hashmap_find(&w->remote_places, im_actor(w->im, address, key));
    return place ? remote_domain_node(w, place) : 0;
}

/* Updates the domain's state and notifies local users. opened_at: the node with a new
 * connection, or 0 if one was closed. */
static void remote_domain_changed(struct im_worker *w, struct remote_domain_place *place,
                                  uint64_t opened_at)
{
    const uint64_t node = remote_domain_node(w, place);
    const bool was_reached = place->is_reached;
    place->is_reached = node != 0;
    if (remote_domain_is_peer(place->domain))
        return;
    if (opened_at || place->is_reached != was_reached)
        remote_presence_notify(w->im, span_text(place->domain), opened_at, place->is_reached);
}

void remote_domain_peers_changed(struct im_worker *w)
{
    void *value = NULL;
    for (size_t position = 0; hashmap_next(&w->remote_places, &position, NULL, &value);)
        remote_domain_changed(w, value, 0);
}

static void remote_domain_receive_news(struct im_worker *w, uint64_t from,
                                       const Live__Note *note)
{
    struct remote_domain_place *place = remote_domain_place(w, span_text(note->user));
    const Live__RemoteDomain *news = note->remote_domain;
    size_t at = 0, free_at = REMOTE_DOMAIN_NODES_MAX;
    remote_domain_report_gap(place);
    for (; at < REMOTE_DOMAIN_NODES_MAX && place->nodes[at].id != from; at++)
        if (place->nodes[at].id == 0)
            free_at = at;
    at = at < REMOTE_DOMAIN_NODES_MAX ? at : free_at;
    if (at == REMOTE_DOMAIN_NODES_MAX)
        return; /* the table is full; the other connections suffice */
    place->nodes[at].id = news->is_open ? from : 0;
    place->nodes[at].epoch = news->node_epoch;
    remote_domain_changed(w, place, news->is_open ? from : 0);
}

/* ---- To a connection -------------------------------------------------------------------- */

static void remote_domain_refuse_relayed(struct im_worker *w, const struct packet *p)
{
    struct packet *error = packet_new(&(struct packet){.kind = PACKET_IQ_ERROR,
                                                       .from = p->to,
                                                       .to = p->from,
                                                       .id = p->id,
                                                       .body = p->origin_id});

    remote_domain_answer(w, error);
    packet_unref(error);
}

/* Sends a packet to the connection. may_pass: it may be forwarded to the active node, which
 * first applies the log up to n->after_index. */
static void remote_domain_packet(struct im_worker *w, struct remote_domain_place *place,
                                 const struct actor_msg *n, bool may_pass)
{
    const uint64_t node = may_pass ? remote_domain_node(w, place) : 0;
    const char *reason = n->kind == ACTOR_MSG_BOUNCE ? n->reason : NULL;
    if (place->here && (!may_pass || node == w->im->config.node_id)) {
        place->here->frontend->packet(place->here->arg, n->packet, reason);
    } else if (node) {
        Live__RemoteDomain remote = LIVE__REMOTE_DOMAIN__INIT;
        struct packet_row row;
        packet_borrow_row(n->packet, &row);
        remote.stanza = &row.message;
        remote.reason = packet_borrowed(span_text(reason));
        remote_domain_send_note(w, node, span_text(place->domain), &remote, n->after_index);
    } else if (n->packet->kind == PACKET_RELAYED && n->packet->origin_id.size) {
        remote_domain_refuse_relayed(w, n->packet);
    } else if (!reason &&
               (!remote_domain_is_peer(place->domain) || packet_is_request(n->packet))) {
        delivery_bounce(w, n->packet,
                        im_realm(w->im, n->packet->to) != ROUTING_ELSEWHERE
                            ? "remote-server-timeout"
                            : "remote-server-not-found");
    }
}

static void remote_domain_presence(struct im_worker *w, struct remote_domain_place *place,
                                   struct presence *p, bool may_pass)
{
    /* Every node has all presence, and sends it to its own connection. */
    const bool is_broadcast = p->kind == PRESENCE_AVAILABLE || p->kind == PRESENCE_UNAVAILABLE;
    const uint64_t node = may_pass && !is_broadcast ? remote_domain_node(w, place) : 0;
    if (place->here && (node == 0 || node == w->im->config.node_id)) {
        place->here->frontend->presence(place->here->arg, p);
    } else if (node) {
        Live__RemoteDomain remote = LIVE__REMOTE_DOMAIN__INIT;
        Live__Presence presence;
        live_session_fill_presence(p, &presence);
        remote.presence = &presence;
        remote_domain_send_note(w, node, span_text(place->domain), &remote, 0);
    }
}

/* Addresses a broadcast presence or a probe to one contact, and sends it. */
static void remote_domain_presence_to(struct im_worker *w, struct remote_domain_place *place,
                                      struct span to, const struct actor_msg *n)
{
    struct presence fields = *n->presence;
    if (!place->here && n->kind == ACTOR_MSG_PRESENCE && fields.kind <= PRESENCE_UNAVAILABLE)
        return;
    if (n->kind == ACTOR_MSG_PROBE)
        fields.kind = PRESENCE_PROBE;
    if (span_is_none(fields.to))
        fields.to = to;
    struct presence *p = presence_new(&fields);
    remote_domain_presence(w, place, p, true);
    presence_unref(p);
}

/* Every node reads the event from its feed, and sends it to its own connection. */
static void remote_domain_event(const struct remote_domain *remote, struct span to,
                                const struct packet *event)
{
    struct packet fields = *event;
    fields.to = to;
    remote->frontend->packet(remote->arg, &fields, NULL);
}

void remote_domain_take(struct im_worker *w, struct span to, const struct actor_msg *n)
{
    char key[IM_PEER_KEY_SIZE];
    const struct span domain = im_actor(w->im, to, key);
    /* Allocate no state for a domain that is not configured. */
    const bool is_known = hashmap_find(&w->remote_places, domain) ||
                          span_has_prefix(domain, SPAN(IM_PEER_KEY_PREFIX)) ||
                          im_realm(w->im, to) != ROUTING_ELSEWHERE;
    struct remote_domain_place *place = is_known ? remote_domain_place(w, domain) : NULL;
    if (!place && n->kind == ACTOR_MSG_PACKET)
        delivery_bounce(w, n->packet, "remote-server-not-found");
    if (!place)
        return;
    if (n->kind == ACTOR_MSG_PACKET || n->kind == ACTOR_MSG_BOUNCE)
        remote_domain_packet(w, place, n, true);
    else if (n->kind == ACTOR_MSG_PRESENCE || n->kind == ACTOR_MSG_PROBE)
        remote_domain_presence_to(w, place, to, n);
    else if (n->kind == ACTOR_MSG_EVENT && place->here && remote_domain_is_peer(place->domain))
        remote_domain_event(place->here, to, n->packet);
}

void remote_domain_answer(struct im_worker *w, struct packet *p)
{
    actor_msg_send(w, actor_msg_of_packet(p));
}

void remote_domain_relay(struct im_worker *w, uint64_t peer, struct packet *p,
                         uint64_t after_index)
{
    struct actor_msg *n = actor_msg_new(ACTOR_MSG_PACKET);
    char key[IM_PEER_KEY_SIZE];

    actor_msg_add_user(n, im_peer_key(peer, key));
    n->packet = packet_ref(p);
    n->after_index = after_index;
    actor_msg_send(w, n);
}

void remote_domain_introduce(struct im_worker *w, uint64_t node, struct span user,
                             struct span contact)
{
    const struct presence fields = {.kind = PRESENCE_PROBE, .from = contact, .to = user};
    Live__RemoteDomain remote = LIVE__REMOTE_DOMAIN__INIT;
    Live__Presence presence;
    if (node == w->im->config.node_id) {
        availability_probed(w, user, contact, 0);
        return;
    }
    struct presence *probe = presence_new(&fields);
    live_session_fill_presence(probe, &presence);
    remote.presence = &presence;
    remote_domain_send_note(w, node, user, &remote, 0);
    presence_unref(probe);
}

void remote_domain_show(struct im_worker *w, uint64_t peer, const Peering__Presence *presence)
{
    char key[IM_PEER_KEY_SIZE];
    const struct remote_domain_place *place =
        hashmap_find(&w->remote_places, im_peer_key(peer, key));

    if (place && place->here && place->here->frontend->received)
        place->here->frontend->received(place->here->arg, presence);
}

/* ---- From other nodes ------------------------------------------------------------------- */

/* Handles presence or a probe for a local user from another node's connection. */
static void remote_domain_received_for_user(struct im_worker *w, struct span user,
                                            struct presence *p)
{
    if (p && p->kind == PRESENCE_PROBE)
        availability_probed(w, user, p->from, 0);
    else if (p)
        availability_received(w, user, p, true);
}

void remote_domain_received(struct im_worker *w, uint64_t from, const Live__Note *note)
{
    const struct span user = span_text(note->user);
    const Live__RemoteDomain *remote = note->remote_domain;
    struct presence *presence = live_session_presence(remote->presence);
    if (remote->peer) {
        im_set_peered(w->im);
        remote_peer_spread_here(w, remote->peer, span_of(remote->frame.data, remote->frame.len),
                                note->after_index);
    } else if (im_is_local(w->im, user)) {
        remote_domain_received_for_user(w, user, presence);
    } else if (remote->is_news) {
        remote_domain_receive_news(w, from, note);
    } else if (presence) {
        remote_domain_presence(w, remote_domain_place(w, user), presence, false);
    } else if (remote->stanza) {
        const struct actor_msg n = {.kind =
                                        *remote->reason ? ACTOR_MSG_BOUNCE : ACTOR_MSG_PACKET,
                                    .packet = packet_of_row(remote->stanza, 0),
                                    .reason = packet_reason(remote->reason)};
        remote_domain_packet(w, remote_domain_place(w, user), &n, false);
        packet_unref(n.packet);
    }
    presence_unref(presence);
}

/* ---- From a connection ------------------------------------------------------------------ */

static void remote_domain_counted(void *arg)
{
    struct remote_domain_place *place = arg;
    const bool is_held = place->ops.count >=
                         (place->is_held ? REMOTE_DOMAIN_OPS_MAX / 2 : REMOTE_DOMAIN_OPS_MAX);
    if (is_held != place->is_held && place->here)
        place->here->frontend->window(place->here->arg, !is_held);
    place->is_held = is_held;
}

/* Routes a transient stanza that the input queue has released. Presence goes to the user's
 * sessions on all nodes. */
static void remote_domain_pass(void *arg, struct actor_msg *n)
{
    const struct remote_domain_place *place = arg;
    struct im_worker *w = place->ops.worker;
    Live__RemoteDomain remote = LIVE__REMOTE_DOMAIN__INIT;
    Live__Presence presence;
    if (n->kind == ACTOR_MSG_PRESENCE && im_is_local(w->im, n->presence->to)) {
        live_session_fill_presence(n->presence, &presence);
        remote.presence = &presence;
        remote_domain_send_note(w, 0, address_bare_of(n->presence->to), &remote,
                                n->after_index);
    }
    actor_msg_send(w, n);
}

void remote_domain_send(struct remote_domain *g, struct packet *p)
{
    struct im_worker *w = g->worker;
    if (!w->is_open || w->is_closing)
        return;
    if ((p->class != PACKET_TRANSIENT || packet_needs_record(p, im_view(w->im))) &&
        im_is_local(w->im, p->to))
        remote_input_message(&g->place->ops, p);
    else
        remote_input_live(&g->place->ops, actor_msg_of_packet(p));
}

struct remote_input_queue *remote_domain_input(struct remote_domain *g)
{
    return g->worker->is_open && !g->worker->is_closing ? &g->place->ops : NULL;
}

void remote_domain_send_presence(struct remote_domain *g, struct presence *p)
{
    struct im_worker *w = g->worker;
    if (!w->is_open || w->is_closing)
        return;
    struct actor_msg *msg =
        actor_msg_new(p->kind == PRESENCE_PROBE ? ACTOR_MSG_PROBE : ACTOR_MSG_PRESENCE);
    actor_msg_add_user(msg, address_bare_of(p->to));
    msg->presence = presence_ref(p);
    msg->is_directed = true;
    remote_input_live(&g->place->ops, msg);
}

/* ---- Lifecycle -------------------------------------------------------------------------- */

struct remote_domain *remote_domain_open(struct im_worker *w, struct span domain,
                                         const struct remote_domain_frontend *frontend,
                                         void *arg)
{
    struct remote_domain *g = mem_zeroed(1, sizeof(*g));
    struct remote_domain_place *place = remote_domain_place(w, domain);
    const struct remote_domain *former = place->here;
    *g = (struct remote_domain){.worker = w, .place = place, .frontend = frontend, .arg = arg};
    place->here = g;
    if (former && former->frontend->replaced)
        former->frontend->replaced(former->arg);
    remote_domain_notify_place(w, 0, place);
    remote_domain_changed(w, place, w->im->config.node_id);
    if (place->is_held)
        frontend->window(arg, false);
    return g;
}

void remote_domain_close(struct remote_domain *g)
{
    if (g->place->here == g) {
        g->place->here = NULL;
        remote_domain_notify_place(g->worker, 0, g->place);
        remote_domain_changed(g->worker, g->place, 0);
    }
    free(g);
}

void remote_domain_done(struct im_worker *w)
{
    void *value = NULL;
    for (size_t position = 0; hashmap_next(&w->remote_places, &position, NULL, &value);) {
        struct remote_domain_place *place = value;
        assert(!place->here);
        free(place->domain);
        free(place);
    }
    hashmap_done(&w->remote_places);
}
