/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/presence/wall_presence.h"

#include "base/event/loop.h"
#include "base/util/cleanup.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/packet.h"
#include "node/im/core/session_state.h"
#include "node/im/core/user.h"
#include "node/im/hub/hub_link.h"
#include "node/im/presence/availability.h"
#include "node/im/presence/block_change.h"
#include "node/im/remote/remote_peer.h"
#include "node/im/stream/session_output.h"
#include "replication/read/read_wall.h"

enum {
    WALL_PRESENCE_STEP = 100,     /* users of a sweep between two turns of the loop */
    WALL_PRESENCE_PAUSE_MS = 250, /* between the beginnings of two sweeps */
};

/* What the user's clients and a contact hold of each other's presence. */
enum wall_presence_state {
    WALL_PRESENCE_UNNOTED, /* the contact is not in user.walled */
    WALL_PRESENCE_HIDDEN,  /* nothing */
    WALL_PRESENCE_PENDING, /* stopped before the sweep came: they may still hold some */
    WALL_PRESENCE_PASSED,  /* let through before the sweep came: they hold some again */
    WALL_PRESENCE_STATES
};

static enum wall_presence_state wall_presence_state(const struct hashmap *walled,
                                                    struct span contact)
{
    const enum wall_presence_state *state = hashmap_find(walled, contact);
    return state ? *state : WALL_PRESENCE_UNNOTED;
}

static void wall_presence_set_state(struct user *u, struct span contact,
                                    enum wall_presence_state state)
{
    static enum wall_presence_state values[WALL_PRESENCE_STATES] = {
        WALL_PRESENCE_UNNOTED, WALL_PRESENCE_HIDDEN, WALL_PRESENCE_PENDING,
        WALL_PRESENCE_PASSED}; /* a hash map holds pointers */
    (void)hashmap_set(&u->walled, contact, &values[state]);
}

/* ---- Stopping --------------------------------------------------------------------------- */

static bool wall_presence_is_exchanged(struct user *u, struct span contact)
{
    return (u->sessions && user_contact(u, contact).is_to) || user_has_subscriber(u, contact);
}

static void wall_presence_note_stopped(struct user *u, struct span contact)
{
    const enum wall_presence_state state = wall_presence_state(&u->walled, contact);

    if (state == WALL_PRESENCE_PASSED) {
        wall_presence_set_state(u, contact, WALL_PRESENCE_PENDING);
    } else if (state == WALL_PRESENCE_UNNOTED && wall_presence_is_exchanged(u, contact)) {
        const bool is_swept = u->wall_version == read_wall_version(im_view(u->worker->im));
        wall_presence_set_state(u, contact,
                                is_swept ? WALL_PRESENCE_HIDDEN : WALL_PRESENCE_PENDING);
    }
}

static void wall_presence_note_passed(struct user *u, struct span contact)
{
    if (wall_presence_state(&u->walled, contact) == WALL_PRESENCE_HIDDEN)
        wall_presence_set_state(u, contact, WALL_PRESENCE_PASSED);
}

bool wall_presence_stops(struct user *u, struct span address)
{
    const bool is_separated =
        read_wall_separates(im_view(u->worker->im), user_name(u), address);

    if (is_separated)
        wall_presence_note_stopped(u, address_bare_of(address));
    else if (hashmap_count(&u->walled) > 0)
        wall_presence_note_passed(u, address_bare_of(address));
    return is_separated;
}

static void wall_presence_withdraw(struct im_worker *w, struct span from, struct span to)
{
    struct actor_msg *n = actor_msg_new(ACTOR_MSG_PRESENCE);

    actor_msg_add_user(n, address_bare_of(to));
    n->presence =
        presence_new(&(struct presence){.kind = PRESENCE_UNAVAILABLE, .from = from, .to = to});
    n->is_directed = n->is_withdrawal = true;
    actor_msg_send(w, n);
}

bool wall_presence_stops_inbound(struct user *u, const struct presence *p)
{
    const bool is_stopped = wall_presence_stops(u, p->from);

    /* The sweep will not find this resource any more, but the clients still show it. */
    if (is_stopped && p->kind == PRESENCE_UNAVAILABLE &&
        wall_presence_state(&u->walled, address_bare_of(p->from)) == WALL_PRESENCE_PENDING)
        wall_presence_withdraw(u->worker, p->from, user_name(u));
    return is_stopped;
}

bool wall_presence_stops_outbound(struct user *u, struct span address)
{
    const struct im *im = u->worker->im;
    const bool is_concerned = hashmap_count(&u->walled) > 0 ||
                              read_wall_separates(im_view(im), user_name(u), address);

    if (!is_concerned || im_is_local(im, address))
        return false;
    return wall_presence_stops(u, address);
}

/* The server's own errors pass a wall. Only the server answers from a bare JID. */
static bool wall_presence_is_own_error(const struct actor_msg *n)
{
    if (n->presence)
        return n->presence->kind == PRESENCE_ERROR && n->presence->reason;
    return n->packet->kind == PACKET_IQ_ERROR && span_is_none(im_resource(n->packet->from));
}

/* No user of a peer sees a probe. The end of a list tells a watcher that nobody is online. */
static bool wall_presence_is_for_peer_server(const struct im *im, struct span to,
                                             const struct actor_msg *n)
{
    const struct presence *p = n->presence;

    return p && p->kind != PRESENCE_ERROR && im_peer_of(im, to) > ROUTING_FEDERATION &&
           (n->kind == ACTOR_MSG_PROBE || p->temporary == PRESENCE_TEMPORARY_END);
}

bool wall_presence_stops_remote(struct im_worker *w, struct span to, const struct actor_msg *n)
{
    if (n->kind == ACTOR_MSG_BOUNCE || n->is_withdrawal)
        return false;
    const struct span from = n->presence ? n->presence->from : n->packet->from;
    return read_wall_separates(im_view(w->im), from, to) && !wall_presence_is_own_error(n) &&
           !wall_presence_is_for_peer_server(w->im, to, n);
}

/* ---- Withdrawing ------------------------------------------------------------------------ */

static void wall_presence_withdraw_resources(struct user *u, struct span to)
{
    for (const struct live_session *l = u->live_sessions; l; l = l->next)
        if (live_session_visible(l) && !l->is_hidden && !user_hides_from(u, l, to, true))
            wall_presence_withdraw(u->worker, span_text(l->address), to);
    if (u->published && !user_hides_from(u, u->published, to, true))
        wall_presence_withdraw(u->worker, span_text(u->published->address), to);
}

static void wall_presence_show(struct session *s, struct presence *p)
{
    if (s->live.is_available &&
        !user_session_blocks(s->user, &s->live, READ_PRIVACY_PRESENCE_IN, p->from))
        session_output_presence(s, p);
}

void wall_presence_receive(struct im_worker *w, struct span user, const struct actor_msg *n)
{
    struct user *u = user_find(w, user);

    if (!u)
        return;
    if (n->kind == ACTOR_MSG_WALLED && user_has_subscriber(u, n->presence->from))
        wall_presence_withdraw_resources(u, n->presence->from);
    if (n->is_withdrawal)
        for (struct session *s = u->sessions; s; s = s->next)
            wall_presence_show(s, n->presence);
}

/* ---- The sweep -------------------------------------------------------------------------- */

struct wall_presence_step {
    struct im_worker *worker;
    struct user *user;
    struct hashmap hidden; /* user, NUL, a peer's user whose resources must be withdrawn */
};

static void wall_presence_pair(struct strbuf *key, struct span user, struct span address)
{
    strbuf_printf(key, "%.*s%c%.*s", SPAN_ARG(user), '\0', SPAN_ARG(address_bare_of(address)));
}

/* The bare JID stands for the resources that went offline while the sweep was due. */
static void wall_presence_hide(struct wall_presence_step *step, struct span contact)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    struct user *u = step->user;
    const bool is_local = im_is_local(step->worker->im, contact);

    if (!is_local && user_has_subscriber(u, contact)) {
        wall_presence_withdraw_resources(u, contact);
        wall_presence_withdraw(step->worker, user_name(u), contact);
    }
    if (!u->sessions || !user_contact(u, contact).is_to)
        return;
    wall_presence_withdraw(step->worker, contact, user_name(u));
    if (is_local) {
        struct actor_msg *n = actor_msg_new(ACTOR_MSG_WALLED);
        actor_msg_add_user(n, contact);
        n->presence = presence_new(&(struct presence){.from = user_name(u)});
        actor_msg_send(step->worker, n);
    } else {
        wall_presence_pair(&key, user_name(u), contact);
        (void)hashmap_set(&step->hidden, strbuf_span(&key), u);
    }
}

static void wall_presence_check_subscriber(struct span contact, void *arg)
{
    const struct wall_presence_step *step = arg;
    (void)wall_presence_stops_outbound(step->user, contact);
}

static void wall_presence_check_contact(struct span contact, struct user_contact c, void *arg)
{
    const struct wall_presence_step *step = arg;

    if (c.is_to)
        (void)wall_presence_stops(step->user, contact);
}

/* A copy of the keys that a wall separates from the user, so that the caller can remove them.
 */
static struct hashmap wall_presence_select(struct user *u, const struct hashmap *addresses)
{
    struct hashmap selected = {0};
    struct span address;

    for (size_t at = 0; hashmap_next(addresses, &at, &address, NULL);)
        if (read_wall_separates(im_view(u->worker->im), user_name(u), address))
            (void)hashmap_set(&selected, address, u);
    return selected;
}

static void wall_presence_check_directed(struct user *u, struct live_session *l)
{
    CLEANUP(hashmap_done) struct hashmap walled = wall_presence_select(u, &l->directed);
    struct span to;

    for (size_t at = 0; hashmap_next(&walled, &at, &to, NULL);) {
        wall_presence_withdraw(u->worker, span_text(l->address), to);
        live_session_direct(l, to, false);
    }
}

/* The resources of other servers that the user sees. */
static void wall_presence_check_seen(struct user *u)
{
    CLEANUP(hashmap_done) struct hashmap walled = wall_presence_select(u, &u->seen_remote);
    struct span from;

    for (size_t at = 0; hashmap_next(&walled, &at, &from, NULL);) {
        wall_presence_withdraw(u->worker, from, user_name(u));
        (void)hashmap_remove(&u->seen_remote, from);
    }
}

static void wall_presence_sweep_user(struct wall_presence_step *step, struct user *u)
{
    const struct statedb_view *view = im_view(step->worker->im);
    const uint64_t version = read_wall_version(view);
    const struct read_wall_sides sides = read_wall_sides(view, user_name(u));
    struct span contact;

    step->user = u;
    if (read_wall_has_side(&sides) && u->wall_version != version) {
        if (u->sessions)
            user_each_contact(u, wall_presence_check_contact, step);
        user_each_subscriber(u, wall_presence_check_subscriber, step);
        for (struct live_session *l = u->live_sessions; l; l = l->next)
            wall_presence_check_directed(u, l);
        wall_presence_check_seen(u);
    }
    struct hashmap noted = u->walled;
    u->walled = (struct hashmap){0};
    for (size_t at = 0; hashmap_next(&noted, &at, &contact, NULL);) {
        const enum wall_presence_state state = wall_presence_state(&noted, contact);
        const bool is_separated = read_wall_separates(view, user_name(u), contact);
        if (state == WALL_PRESENCE_PENDING || (state == WALL_PRESENCE_PASSED && is_separated))
            wall_presence_hide(step, contact);
        if (is_separated)
            wall_presence_set_state(u, contact, WALL_PRESENCE_HIDDEN);
        else
            block_change_lift(u, contact);
    }
    hashmap_done(&noted);
    u->wall_version = version;
}

static bool wall_presence_take_shown(struct span user, struct span address, void *arg)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    const struct wall_presence_step *step = arg;

    wall_presence_pair(&key, user, address);
    if (!hashmap_find(&step->hidden, strbuf_span(&key)))
        return false;
    wall_presence_withdraw(step->worker, address, user);
    return true;
}

static void wall_presence_begin(struct im_worker *w)
{
    struct wall_presence *sweep = &w->walls;
    struct span name;

    sweep->version = read_wall_version(im_view(w->im));
    sweep->changed_ms = im_worker_now_ms(w);
    for (size_t at = 0; hashmap_next(&w->users, &at, &name, NULL);)
        strbuf_printf(&sweep->users, "%.*s%c", SPAN_ARG(name), '\0');
    presentity_all_changed(w);
    if (w->index == 0)
        hub_link_reauthorize_all(w);
}

static void wall_presence_sweep(struct wheel_timer *timer, void *arg)
{
    struct im_worker *w = arg;
    struct wall_presence *sweep = &w->walls;
    struct wall_presence_step step = {.worker = w};

    if (sweep->users.size == 0)
        wall_presence_begin(w);
    for (size_t i = 0; i < WALL_PRESENCE_STEP && sweep->position < sweep->users.size; i++) {
        const struct span name = span_text(sweep->users.data + sweep->position);
        struct user *u = user_find(w, name);
        sweep->position += name.size + 1;
        if (u)
            wall_presence_sweep_user(&step, u);
    }
    if (hashmap_count(&step.hidden) > 0)
        remote_peer_forget_shown(w, wall_presence_take_shown, &step);
    hashmap_done(&step.hidden);
    if (sweep->position < sweep->users.size) {
        loop_timer_after(w->loop, timer, 1);
        return;
    }
    strbuf_done(&sweep->users);
    sweep->users = (struct strbuf){0};
    sweep->position = 0;
    wall_presence_follow(w);
}

void wall_presence_follow(struct im_worker *w)
{
    struct wall_presence *sweep = &w->walls;

    if (sweep->version == read_wall_version(im_view(w->im)) || wheel_is_set(&sweep->timer) ||
        w->is_closing)
        return;
    const uint64_t age_ms = im_worker_now_ms(w) - sweep->changed_ms;
    loop_timer_after(w->loop, &sweep->timer,
                     age_ms < WALL_PRESENCE_PAUSE_MS ? WALL_PRESENCE_PAUSE_MS - age_ms : 0);
}

/* ---- Sessions and workers ---------------------------------------------------------------- */

struct wall_presence_takeover {
    struct session *session;
    bool may_have_seen;
};

static void wall_presence_take_contact(struct span contact, struct user_contact c, void *arg)
{
    const struct wall_presence_takeover *t = arg;

    if (!c.is_to)
        return;
    const bool is_stopped = wall_presence_stops(t->session->user, contact);
    if (!is_stopped || !t->may_have_seen)
        return;
    struct presence *p = presence_new(&(struct presence){
        .kind = PRESENCE_UNAVAILABLE, .from = contact, .to = t->session->live.bare});
    wall_presence_show(t->session, p);
    presence_unref(p);
}

bool wall_presence_take_over(struct session *s, uint64_t since_ms)
{
    const uint64_t changed_ms = s->worker->walls.changed_ms;
    struct wall_presence_takeover t = {s, changed_ms > 0 && changed_ms >= since_ms};

    if (read_wall_exists(im_view(s->worker->im)))
        user_each_contact(s->user, wall_presence_take_contact, &t);
    return t.may_have_seen;
}

void wall_presence_open(struct im_worker *w)
{
    w->walls = (struct wall_presence){.version = read_wall_version(im_view(w->im)),
                                      .timer = {.expired = wall_presence_sweep, .arg = w}};
}

void wall_presence_close(struct im_worker *w)
{
    wheel_cancel(loop_wheel(w->loop), &w->walls.timer);
    strbuf_done(&w->walls.users);
}
