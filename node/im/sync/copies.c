/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/sync/copies.h"

#include <stdlib.h>
#include <string.h>

#include "base/util/mem.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/live.h"
#include "node/im/core/packet.h"
#include "node/im/core/session_state.h"
#include "node/im/core/user.h"
#include "node/im/message/bridge.h"
#include "node/im/message/delivery.h"
#include "node/im/message/early.h"
#include "node/im/message/inbox.h"
#include "node/im/message/trace.h"
#include "node/im/presence/availability.h"
#include "node/im/remote/gates.h"
#include "node/im/session/farewell.h"
#include "node/im/stream/output.h"
#include "replication/read/read.h"
#include "replication/replica.h"

enum { COPIES_HEIR_MS = 2 * LIVE_HEIR_MS };

static struct span copies_id(const struct live *l)
{
    return span_of(l->id, SESSION_ID_SIZE);
}

static void copies_free(struct live *l)
{
    live_done(l);
    free(l);
}

static void copies_add(struct im_worker *w, struct user *u, struct live *l)
{
    l->changed_ms = im_worker_now_ms(w);
    user_add_live(u, l);
    hashmap_set(&w->copies, copies_id(l), l);
}

static struct user *copies_remove(struct im_worker *w, struct live *l)
{
    struct user *u = user_find(w, l->bare);
    hashmap_remove(&w->copies, copies_id(l));
    user_remove_live(u, l);
    return u;
}

void copies_drop(struct im_worker *w, struct live *l)
{
    struct user *u = copies_remove(w, l);
    copies_free(l);
    availability_reveal(u);
    user_release(u);
}

struct live *copies_take(struct im_worker *w, struct span session_id)
{
    struct live *l = hashmap_find(&w->copies, session_id);
    if (l)
        copies_remove(w, l);
    return l;
}

/* Nobody will take over: whoever saw it sees it no more. */
static void copies_end(struct im_worker *w, struct live *l)
{
    availability_gone(user_find(w, l->bare), l);
    copies_drop(w, l);
}

/* ---- What the log says ------------------------------------------------------------------ */

struct copies_heir {
    const struct live *of;
    bool is_found;
};

static bool copies_look_for_heir(const Store__SessionRow *row, void *arg)
{
    struct copies_heir *heir = arg;
    heir->is_found =
        span_is(heir->of->resource, row->resource) &&
        !span_equal(copies_id(heir->of), span_of(row->session_id.data, row->session_id.len));
    return !heir->is_found;
}

/* Whether a newer session has its address, or it had only to make room. */
static bool copies_has_heir(const struct im_worker *w, const struct live *l)
{
    struct copies_heir heir = {.of = l};
    (void)read_sessions_of(im_view(w->im), l->bare, copies_look_for_heir, &heir);
    return heir.is_found;
}

void copies_over(struct im_worker *w, struct span session_id, bool is_replaced)
{
    struct live *l = hashmap_find(&w->copies, session_id);
    if (!l)
        return;
    if (is_replaced && copies_has_heir(w, l)) {
        l->is_replaced = true;
        l->is_available = false;
        l->changed_ms = im_worker_now_ms(w);
        availability_reveal(user_find(w, l->bare));
    } else {
        copies_end(w, l);
    }
}

void copies_end_user(struct user *u)
{
    struct live *next = u->lives;
    while (next) {
        struct live *l = next;
        next = l->next;
        if (!l->session)
            copies_end(u->worker, l);
    }
}

void copies_keep(struct session *s, bool is_replaced)
{
    struct im_worker *w = s->worker;
    if (is_replaced && !copies_has_heir(w, &s->live))
        return;
    struct live *l = mem_zeroed(1, sizeof(*l));
    *l = s->live;
    l->next = NULL;
    l->session = NULL;
    l->is_replaced = is_replaced;
    l->has_client = false;
    live_set_address(l, s->live.bare, s->live.resource);
    s->live.shown = NULL;
    s->live.directed = (struct hashmap){0};
    copies_add(w, s->user, l);
}

/* ---- What the owners say ---------------------------------------------------------------- */

/* Whether the log knows the session as one that lives, or has not come that far. */
static bool copies_is_good(const struct im_worker *w, const Live__Note *note)
{
    const Live__Session *m = note->session;
    const struct span address = span_text(m->address);
    Store__SessionRow *row = NULL;
    if (m->session_id.len != SESSION_ID_SIZE || im_resource(address).size == 0 ||
        !span_is(im_bare(address), note->user))
        return false;
    if (m->epoch == 0)
        return true; /* provisional */
    if (read_session(im_view(w->im), span_of(m->session_id.data, m->session_id.len), &row) < 1)
        return note->after_index > replica_applied(im_replica(w->im));
    const bool is_good = row->ended_us == 0 && strcmp(row->user, note->user) == 0;
    store__session_row__free_unpacked(row, NULL);
    return is_good;
}

static struct live *copies_new(struct im_worker *w, const Live__Session *m)
{
    const struct span address = span_text(m->address);
    struct user *u = user_made(w, im_bare(address));
    struct live *former = user_live(u, im_resource(address));
    struct live *l = mem_zeroed(1, sizeof(*l));
    memcpy(l->id, m->session_id.data, SESSION_ID_SIZE);
    live_set_address(l, im_bare(address), im_resource(address));
    copies_add(w, u, l);
    if (former && former->is_replaced) {
        live_inherit(l, former);
        copies_drop(w, former);
    }
    return l;
}

static void copies_show(struct user *u, struct live *l, const Live__Session *m)
{
    struct presence *told = live_presence(m->shown);
    l->presence_n = m->presence_n;
    l->is_available = m->is_available && told && told->kind == PRESENCE_AVAILABLE;
    availability_copied(u, l, told);
    presence_unref(told);
}

/* Whether a node tells a later word of the client than the owner of its session does. That a
 * former owner shows it no more is no such word. */
static bool copies_is_news(const struct live *l, const Live__Session *m)
{
    return m->presence_n > l->presence_n && (m->shown || m->epoch == l->epoch);
}

/* A node says what it has seen of a session that is served here now: this one may have gone on
 * from an older copy. */
static void copies_learn(struct session *s, const Live__Session *m)
{
    if (!copies_is_news(&s->live, m))
        return;
    const bool was_available = s->live.is_available;
    copies_show(s->user, &s->live, m);
    outlet_tell(s, 0, NULL);
    /* Its client thinks that it is signed in, and will not say so again. */
    if (s->live.is_available && !was_available)
        availability_ask_since(s, 0);
    if (!live_takes_messages(&s->live))
        s->flushed_to = 0;
    else if (!s->flushed_to)
        inbox_flush(s);
}

/* Shown for one that had its address before. */
static bool copies_is_heir(const struct live *l)
{
    return l->shown && !l->is_available && !l->is_replaced;
}

/* The owner shows nothing, for it had not heard of who was there before: contacts see no gap
 * here all the same (M14). */
static bool copies_outdoes(const struct im_worker *w, const struct live *l,
                           const Live__Session *m)
{
    return copies_is_heir(l) && !m->shown && m->presence_n == 0 &&
           im_worker_now_ms(w) - l->changed_ms < LIVE_HEIR_MS;
}

static void copies_update(struct im_worker *w, const Live__Note *note)
{
    const Live__Session *m = note->session;
    const struct span id = span_of(m->session_id.data, m->session_id.len);
    struct session *s = hashmap_find(&w->sessions, id);
    if (s && m->epoch <= s->live.epoch) {
        copies_learn(s, m);
        return;
    }
    if (s)
        farewell_moved(s);
    struct live *l = hashmap_find(&w->copies, id);
    if (l && m->epoch < l->epoch && copies_is_news(l, m)) {
        copies_show(user_find(w, l->bare), l, m);
        outlet_correct(w, l);
    }
    if (l ? !live_is_older(l, m->epoch, m->version) : !copies_is_good(w, note))
        return;
    if (!l)
        l = copies_new(w, m);
    if (l->has_client && !m->has_client)
        l->lost_ms = im_worker_now_ms(w);
    live_take(l, m);
    for (size_t i = 0; i < m->n_directed; i++)
        live_direct(l, span_text(m->directed[i]), true);
    if (m->presence_n < l->presence_n)
        outlet_correct(w, l);
    else if (!copies_outdoes(w, l, m))
        copies_show(user_find(w, l->bare), l, m);
    availability_reveal(user_find(w, l->bare));
}

static void copies_direct(struct im_worker *w, const Live__Directed *m)
{
    struct live *l = hashmap_find(&w->copies, span_of(m->session_id.data, m->session_id.len));
    struct presence *p = live_presence(m->presence);
    if (l && p && !span_is_none(p->to) && live_is_older(l, m->epoch, m->version)) {
        l->epoch = m->epoch;
        l->version = m->version;
        availability_copied_directed(user_find(w, l->bare), l, p);
    }
    presence_unref(p);
}

/* ---- Live stanzas ----------------------------------------------------------------------- */

static void copies_deliver(struct im_worker *w, const Live__Packet *m)
{
    struct session *s =
        hashmap_find(&w->sessions, span_of(m->session_id.data, m->session_id.len));
    if (!m->stanza || m->wrap > PACKET_WRAP_CARBON_RECEIVED)
        return;
    struct packet *p = packet_of_row(m->stanza, 0);
    p->former_n = m->former_n;
    p->bound_index = m->bound_index;
    if (early_is(p) && early_is_stored(w, p))
        (void)0; /* it was on its way for long: everybody gets, or has, the message itself */
    else if (s && !s->is_ending)
        output_packet(s, p, (enum packet_wrap)m->wrap, false, false);
    else if (m->wrap == PACKET_WRAP_NONE && packet_is_request(p))
        delivery_bounce(w, p, "service-unavailable");
    packet_unref(p);
}

static void copies_bounce(struct im_worker *w, const Live__Bounce *m)
{
    struct session *s =
        hashmap_find(&w->sessions, span_of(m->session_id.data, m->session_id.len));
    if (!s || s->is_ending || !m->stanza)
        return;
    struct packet *p = packet_of_row(m->stanza, 0);
    output_bounce(s, p, packet_reason(m->reason), 0);
    packet_unref(p);
}

void copies_taken(struct im_worker *w, struct span session_id, uint64_t n,
                  const struct marks_mark *by)
{
    struct session *s = hashmap_find(&w->sessions, session_id);
    const struct live *l = s ? NULL : hashmap_find(&w->copies, session_id);
    if (s)
        bridge_taken(s, n, by);
    else if (l)
        outlet_taken(w, l, n, by);
}

static void copies_hear_taken(struct im_worker *w, const Live__Taken *m)
{
    struct session *s =
        hashmap_find(&w->sessions, span_of(m->session_id.data, m->session_id.len));
    struct marks_mark by = {.epoch = m->by ? m->by->epoch : 0, .seq = m->by ? m->by->seq : 0};
    if (!s || !m->by || m->by->session_id.len != SESSION_ID_SIZE)
        return;
    memcpy(by.session_id, m->by->session_id.data, SESSION_ID_SIZE);
    bridge_taken(s, m->n, &by);
}

/* Who asks is about to go on with a session of that user. Its owner may be out of his reach and
 * not of ours. */
static void copies_echo(struct im_worker *w, uint64_t from, const Live__Note *note)
{
    const struct span user = span_text(note->user);
    const struct user *u = user_find(w, user);
    if (note->echo->is_answer) {
        inlet_answered(&w->inlet, note->echo->ticket);
        return;
    }
    if (u)
        outlet_tell_user(w, from, u);
    outlet_echo(w, from, user, note->echo->ticket, true);
}

void copies_hear(struct im_worker *w, uint64_t from, const Live__Note *note)
{
    switch (note->body_case) {
    case LIVE__NOTE__BODY_SESSION:
        copies_update(w, note);
        break;
    case LIVE__NOTE__BODY_DIRECTED:
        copies_direct(w, note->directed);
        break;
    case LIVE__NOTE__BODY_PACKET:
        copies_deliver(w, note->packet);
        break;
    case LIVE__NOTE__BODY_BOUNCE:
        copies_bounce(w, note->bounce);
        break;
    case LIVE__NOTE__BODY_ECHO:
        copies_echo(w, from, note);
        break;
    case LIVE__NOTE__BODY_TAKEN:
        copies_hear_taken(w, note->taken);
        break;
    case LIVE__NOTE__BODY_TRACE:
        trace_hear(w, from, note);
        break;
    case LIVE__NOTE__BODY_GATE:
        gates_heard(w, from, note);
        break;
    case LIVE__NOTE__BODY__NOT_SET:
    case _LIVE__NOTE__BODY__CASE_IS_INT_SIZE:
        break;
    }
}

/* ---- Now and then ----------------------------------------------------------------------- */

static bool copies_is_over(const struct im_worker *w, const struct live *l, bool is_log_skipped)
{
    Store__SessionRow *row = NULL;
    if (l->is_replaced)
        return im_worker_now_ms(w) - l->changed_ms > COPIES_HEIR_MS;
    if (l->epoch == 0) { /* the log does not know it, and never will when its node is gone */
        const uint64_t lost_ms = im_worker_peer_lost_ms(w, l->node_id, l->node_epoch);
        return lost_ms && im_worker_now_ms(w) - lost_ms > w->settings.resume_window_ms;
    }
    if (!is_log_skipped)
        return false;
    if (read_session(im_view(w->im), copies_id(l), &row) < 1)
        return true;
    const bool is_over = row->ended_us != 0;
    store__session_row__free_unpacked(row, NULL);
    return is_over;
}

/* A client that signed in anew and says no word. */
static void copies_sweep_heir(struct im_worker *w, struct live *l)
{
    if (copies_is_heir(l) && im_worker_now_ms(w) - l->changed_ms >= LIVE_HEIR_MS)
        availability_gone(user_find(w, l->bare), l);
}

void copies_sweep(struct im_worker *w, bool is_log_skipped)
{
    const size_t count = hashmap_count(&w->copies);
    struct live **over = (struct live **)mem_zeroed(count + 1, sizeof(void *));
    size_t over_count = 0;
    void *value = NULL;
    for (size_t position = 0; hashmap_next(&w->copies, &position, NULL, &value);)
        if (copies_is_over(w, value, is_log_skipped))
            over[over_count++] = value;
        else
            copies_sweep_heir(w, value);
    for (size_t i = 0; i < over_count; i++)
        copies_end(w, over[i]);
    free((void *)over);
}

void copies_done(struct im_worker *w)
{
    void *value = NULL;
    for (size_t position = 0; hashmap_next(&w->copies, &position, NULL, &value);)
        copies_free(value);
    hashmap_done(&w->copies);
}
