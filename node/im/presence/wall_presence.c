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

/* The values of user.walled. */
static char wall_presence_hidden;  /* the client and the contact hold nothing of each other */
static char wall_presence_pending; /* stopped before the sweep came: they may still do so */
static char wall_presence_passed;  /* let through before the sweep came: they do so again */

/* ---- Stopping --------------------------------------------------------------------------- */

bool wall_presence_stops(struct user *u, struct span address)
{
    const struct statedb_view *view = im_view(u->worker->im);
    const bool is_separated = read_wall_separates(view, user_name(u), address);

    if (!is_separated && hashmap_count(&u->walled) == 0)
        return false;
    const struct span contact = im_bare(address);
    const void *state = hashmap_find(&u->walled, contact);
    if (state == (is_separated ? &wall_presence_passed : &wall_presence_hidden))
        (void)hashmap_set(&u->walled, contact,
                          is_separated ? &wall_presence_pending : &wall_presence_passed);
    else if (is_separated && !state &&
             ((u->sessions && user_contact(u, contact).is_to) ||
              user_has_subscriber(u, contact)))
        (void)hashmap_set(&u->walled, contact,
                          u->wall_version == read_wall_version(view) ? &wall_presence_hidden
                                                                     : &wall_presence_pending);
    return is_separated;
}

static void wall_presence_withdraw(struct im_worker *w, struct span from, struct span to)
{
    struct actor_msg *n = actor_msg_new(ACTOR_MSG_PRESENCE);

    actor_msg_add_user(n, im_bare(to));
    n->presence =
        presence_new(&(struct presence){.kind = PRESENCE_UNAVAILABLE, .from = from, .to = to});
    n->is_directed = n->is_withdrawal = true;
    actor_msg_send(w, n);
}

bool wall_presence_stops_inbound(struct user *u, const struct presence *p)
{
    if (!wall_presence_stops(u, p->from))
        return false;
    /* The sweep will not find this resource any more, but the clients still show it. */
    if (p->kind == PRESENCE_UNAVAILABLE &&
        hashmap_find(&u->walled, im_bare(p->from)) == &wall_presence_pending)
        wall_presence_withdraw(u->worker, p->from, user_name(u));
    return true;
}

bool wall_presence_stops_outbound(struct user *u, struct span address)
{
    return (hashmap_count(&u->walled) > 0 ||
            read_wall_separates(im_view(u->worker->im), user_name(u), address)) &&
           !im_is_local(u->worker->im, address) && wall_presence_stops(u, address);
}

bool wall_presence_stops_remote(struct im_worker *w, struct span to, const struct actor_msg *n)
{
    const struct presence *p = n->presence;

    if (n->kind == ACTOR_MSG_BOUNCE || n->is_withdrawal ||
        !read_wall_separates(im_view(w->im), p ? p->from : n->packet->from, to))
        return false;
    if (!p) /* only the server answers from a bare JID */
        return n->packet->kind != PACKET_IQ_ERROR ||
               !span_is_none(im_resource(n->packet->from));
    if (p->kind == PRESENCE_ERROR)
        return !p->reason;
    /* No user of a peer sees a probe. The end of a list tells a watcher that nobody is online.
     */
    return im_peer_of(w->im, to) <= ROUTING_FEDERATION ||
           (n->kind != ACTOR_MSG_PROBE && p->temporary != PRESENCE_TEMPORARY_END);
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

    if (u && n->kind == ACTOR_MSG_WALLED && user_has_subscriber(u, n->presence->from))
        wall_presence_withdraw_resources(u, n->presence->from);
    for (struct session *s = u && n->is_withdrawal ? u->sessions : NULL; s; s = s->next)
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
    strbuf_printf(key, "%.*s%c%.*s", SPAN_ARG(user), '\0', SPAN_ARG(im_bare(address)));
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

/* Copies the keys that a wall separates from the user into `out`, NUL-terminated. */
static struct span wall_presence_select(const struct user *u, const struct hashmap *addresses,
                                        struct strbuf *out)
{
    struct span address;

    strbuf_clear(out);
    for (size_t at = 0; hashmap_next(addresses, &at, &address, NULL);)
        if (read_wall_separates(im_view(u->worker->im), user_name(u), address))
            strbuf_printf(out, "%.*s%c", SPAN_ARG(address), '\0');
    return strbuf_span(out);
}

/* Directed presence from the user, and the resources of other servers that the user sees. */
static void wall_presence_check_others(struct user *u)
{
    CLEANUP(strbuf_done) struct strbuf buffer = {0};

    for (struct live_session *l = u->live_sessions; l; l = l->next) {
        const struct span all = wall_presence_select(u, &l->directed, &buffer);
        for (size_t at = 0; at < all.size; at += strlen(all.ptr + at) + 1) {
            wall_presence_withdraw(u->worker, span_text(l->address), span_text(all.ptr + at));
            live_session_direct(l, span_text(all.ptr + at), false);
        }
    }
    const struct span all = wall_presence_select(u, &u->seen_remote, &buffer);
    for (size_t at = 0; at < all.size; at += strlen(all.ptr + at) + 1) {
        wall_presence_withdraw(u->worker, span_text(all.ptr + at), user_name(u));
        (void)hashmap_remove(&u->seen_remote, span_text(all.ptr + at));
    }
}

static void wall_presence_sweep_user(struct wall_presence_step *step, struct user *u)
{
    const struct statedb_view *view = im_view(step->worker->im);
    const uint64_t version = read_wall_version(view);
    const struct read_wall_sides sides = read_wall_sides(view, user_name(u));
    struct span contact;
    void *state = NULL;

    step->user = u;
    if (read_wall_has_side(&sides) && u->wall_version != version) {
        if (u->sessions)
            user_each_contact(u, wall_presence_check_contact, step);
        user_each_subscriber(u, wall_presence_check_subscriber, step);
        wall_presence_check_others(u);
    }
    struct hashmap noted = u->walled;
    u->walled = (struct hashmap){0};
    for (size_t at = 0; hashmap_next(&noted, &at, &contact, &state);) {
        const bool is_separated = read_wall_separates(view, user_name(u), contact);
        if (state == &wall_presence_pending || (state == &wall_presence_passed && is_separated))
            wall_presence_hide(step, contact);
        if (is_separated)
            (void)hashmap_set(&u->walled, contact, &wall_presence_hidden);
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

    if (!c.is_to || !wall_presence_stops(t->session->user, contact) || !t->may_have_seen)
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
