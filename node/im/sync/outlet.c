/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/sync/outlet.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/event/loop.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "cluster/cluster.h"
#include "cluster/link/parcel.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/session_state.h"
#include "node/im/core/user.h"
#include "node/im/stream/held.h"
#include "node/im/stream/work.h"
#include "node/im/sync/inlet.h"

enum { OUTLET_AGAIN_MS = 200 };

struct outlet_effect {
    char session_id[SESSION_ID_SIZE];
    uint64_t n;
};

/* What goes to one node, or to all. */
struct outlet_post {
    struct cluster_post post; /* first */
    struct outlet *outlet;
    struct outlet_way *way;            /* NULL: to all nodes */
    struct outlet_post *next, *former; /* of the way; next: or of the broken ones */
    uint64_t number, departed_ms;
    struct outlet_wait *waits;
    struct outlet_effect *effects;
    size_t effect_count, effect_capacity;
};

/* They look again, and may wait for an older post. */
static void outlet_release(struct outlet_post *p)
{
    while (p->waits) {
        struct outlet_wait *wait = p->waits;
        p->waits = wait->next;
        wait->taken(wait);
    }
}

static void outlet_post_free(struct outlet_post *p)
{
    strbuf_done(&p->post.parcel);
    free(p->effects);
    free(p);
}

/* ---- Effects ---------------------------------------------------------------------------- */

static void outlet_finish(struct im_worker *w, const struct outlet_effect *effect)
{
    struct session *s =
        hashmap_find(&w->sessions, span_of(effect->session_id, SESSION_ID_SIZE));
    if (s)
        held_heard(s, effect->n);
}

static void outlet_again(struct wheel_timer *t, void *arg)
{
    (void)t;
    struct outlet *o = arg;
    struct outlet_post *next = o->broken;
    o->broken = NULL;
    while (next) {
        struct outlet_post *p = next;
        next = p->next;
        for (size_t i = 0; i < p->effect_count; i++) {
            struct session *s = hashmap_find(
                &o->worker->sessions, span_of(p->effects[i].session_id, SESSION_ID_SIZE));
            if (o->worker->peer_count == 0) /* by now there is nobody to tell */
                outlet_finish(o->worker, &p->effects[i]);
            else if (s && held_told_later(s, p->effects[i].n))
                outlet_tell(s, p->effects[i].n, NULL);
        }
        outlet_post_free(p);
    }
}

/* The way to the others broke in between: what had its effect there alone is said again. */
static void outlet_keep_broken(struct outlet *o, struct outlet_post *p)
{
    p->next = o->broken;
    o->broken = p;
    if (!wheel_is_set(&o->again))
        wheel_set(loop_wheel(o->worker->loop), &o->again,
                  im_worker_now_ms(o->worker) + OUTLET_AGAIN_MS);
}

/* ---- On their way ----------------------------------------------------------------------- */

static struct outlet_way *outlet_way(struct outlet *o, uint64_t node)
{
    struct outlet_way *free_one = NULL;
    for (size_t i = 0; i < OUTLET_WAYS_MAX; i++) {
        struct outlet_way *way = &o->ways[i];
        if (way->newest && way->node == node)
            return way;
        if (!way->newest && !free_one)
            free_one = way;
    }
    if (free_one)
        free_one->node = node;
    return free_one;
}

static void outlet_depart(struct outlet *o, struct outlet_post *p)
{
    o->flight_size += p->post.parcel.size;
    o->worker->pending++;
    p->departed_ms = im_worker_now_ms(o->worker);
    p->way = p->post.to ? outlet_way(o, p->post.to) : NULL;
    if (!p->way)
        return;
    p->former = p->way->newest;
    if (p->former)
        p->former->next = p;
    else
        p->way->oldest = p;
    p->way->newest = p;
}

static void outlet_arrive(struct outlet *o, struct outlet_post *p)
{
    o->flight_size -= p->post.parcel.size;
    o->worker->pending--;
    if (!p->way)
        return;
    if (p->next)
        p->next->former = p->former;
    else
        p->way->newest = p->former;
    if (p->former)
        p->former->next = p->next;
    else
        p->way->oldest = p->next;
    outlet_release(p);
}

bool outlet_wait(struct outlet *o, uint64_t to, uint64_t last_post, struct outlet_wait *wait)
{
    const struct outlet_way *way = to ? outlet_way(o, to) : NULL;
    const uint64_t now_ms = im_worker_now_ms(o->worker);
    if (!way || (way->oldest && now_ms - way->oldest->departed_ms > OUTLET_SLOW_MS))
        return false;
    struct outlet_post *p = way->newest;
    if (o->open && o->open->post.to == to && o->open->number <= last_post)
        p = o->open;
    while (p && p->number > last_post)
        p = p->former;
    if (!p)
        return false;
    wait->next = p->waits;
    p->waits = wait;
    return true;
}

static void outlet_returned(struct cluster_post *post, bool is_taken, void *owner)
{
    (void)owner;
    struct outlet_post *p = (struct outlet_post *)post;
    struct outlet *o = p->outlet;
    struct im_worker *w = o->worker;
    outlet_arrive(o, p);
    if (!is_taken && p->effect_count && !w->is_closing && w->peer_count > 0) {
        outlet_keep_broken(o, p);
        return;
    }
    for (size_t i = 0; i < p->effect_count; i++)
        outlet_finish(w, &p->effects[i]);
    outlet_post_free(p);
    im_worker_settled(w);
}

/* ---- Posts ------------------------------------------------------------------------------ */

void outlet_flush(struct outlet *o)
{
    struct outlet_post *p = o->open;
    if (!p)
        return;
    o->open = NULL;
    outlet_depart(o, p);
    p->post.home = o->worker->loop;
    p->post.returned = outlet_returned;
    p->post.wants_taken = p->post.to != 0 || p->effect_count > 0;
    o->worker->im->config.post(&p->post, o->worker->im->config.arg);
}

static void outlet_turn(struct message *m, void *owner)
{
    (void)owner;
    struct outlet *o = (struct outlet *)((char *)m - offsetof(struct outlet, turn));
    o->is_turn_asked = false;
    outlet_flush(o);
}

static void outlet_turn_discard(struct message *m)
{
    ((struct outlet *)((char *)m - offsetof(struct outlet, turn)))->is_turn_asked = false;
}

/* The post that takes the next note to a node; to another one the former goes first. */
static struct outlet_post *outlet_to(struct outlet *o, uint64_t to)
{
    if (o->open && o->open->post.to != to)
        outlet_flush(o);
    if (!o->open) {
        o->open = mem_zeroed(1, sizeof(*o->open));
        o->open->outlet = o;
        o->open->post.to = to;
        o->open->number = ++o->post_count;
    }
    if (!o->is_turn_asked) {
        o->is_turn_asked = true;
        loop_at_turn_end(o->worker->loop, &o->turn);
    }
    return o->open;
}

static void outlet_add(struct outlet_post *p, struct strbuf *note)
{
    assert(note->size <= CLUSTER_LIVE_MAX);
    parcel_add(&p->post.parcel, PARCEL_LIVE, strbuf_span(note));
    strbuf_done(note);
}

static void outlet_add_effect(struct outlet_post *p, const struct live *l, uint64_t n)
{
    if (p->effect_count == p->effect_capacity) {
        p->effect_capacity = p->effect_capacity ? p->effect_capacity * 2 : 4;
        p->effects = mem_resized(p->effects, p->effect_capacity, sizeof(*p->effects));
    }
    struct outlet_effect *effect = &p->effects[p->effect_count++];
    memcpy(effect->session_id, l->id, SESSION_ID_SIZE);
    effect->n = n;
}

/* ---- What is said ----------------------------------------------------------------------- */

static struct live_after outlet_after(const struct session *s)
{
    const struct live *l = &s->live;
    const uint64_t changed = s->user->changed_index;
    return (struct live_after){.index = l->last_put > changed ? l->last_put : changed,
                               .n = work_newest_message(s)};
}

static void outlet_tell_note(struct session *s, uint64_t n, struct strbuf *note)
{
    struct outlet_post *p = outlet_to(&s->worker->outlet, 0);
    outlet_add(p, note);
    if (n) {
        held_expect(s, n);
        outlet_add_effect(p, &s->live, n);
    }
}

void outlet_tell(struct session *s, uint64_t n, const struct presence *left)
{
    struct strbuf note = {0};
    s->live.version++;
    if (s->worker->peer_count == 0)
        return;
    live_pack(&s->live, left, outlet_after(s), &note);
    outlet_tell_note(s, n, &note);
}

void outlet_tell_directed(struct session *s, uint64_t n, const struct presence *p)
{
    struct strbuf note = {0};
    s->live.version++;
    if (s->worker->peer_count == 0)
        return;
    live_pack_directed(&s->live, p, outlet_after(s), &note);
    outlet_tell_note(s, n, &note);
}

static void outlet_tell_copy(struct im_worker *w, uint64_t to, const struct live *l)
{
    struct strbuf note = {0};
    live_pack(l, NULL, (struct live_after){.index = l->last_put}, &note);
    outlet_add(outlet_to(&w->outlet, to), &note);
}

void outlet_correct(struct im_worker *w, const struct live *l)
{
    outlet_tell_copy(w, l->node_id, l);
}

int outlet_packet(struct im_worker *w, const struct live *to, const struct packet *p,
                  enum packet_wrap wrap, uint64_t after_index)
{
    struct strbuf note = {0};
    if (w->outlet.flight_size > OUTLET_FLIGHT_MAX)
        return ERR_FULL;
    live_pack_packet(to, p, wrap, after_index, &note);
    outlet_add(outlet_to(&w->outlet, to->node_id), &note);
    return 0;
}

void outlet_bounce(struct im_worker *w, const struct live *to, const struct packet *p,
                   const char *reason)
{
    struct strbuf note = {0};
    live_pack_bounce(to, p, reason, &note);
    outlet_add(outlet_to(&w->outlet, to->node_id), &note);
}

void outlet_taken(struct im_worker *w, const struct live *to, uint64_t n,
                  const struct marks_mark *by)
{
    struct strbuf note = {0};
    live_pack_taken(to, n, by, &note);
    outlet_add(outlet_to(&w->outlet, to->node_id), &note);
}

void outlet_echo(struct im_worker *w, uint64_t to, struct span user, uint64_t ticket,
                 bool is_answer)
{
    struct strbuf note = {0};
    live_pack_echo(user, ticket, is_answer, &note);
    outlet_add(outlet_to(&w->outlet, to), &note);
}

void outlet_say(struct im_worker *w, uint64_t to, struct span user, Live__Note *note)
{
    struct strbuf text = {0};
    live_pack_for(user, note, &text);
    outlet_add(outlet_to(&w->outlet, to), &text);
}

void outlet_tell_user(struct im_worker *w, uint64_t to, const struct user *u)
{
    for (const struct live *l = u->lives; l; l = l->next)
        if (!l->session && !l->is_replaced && l->epoch && l->node_id != to)
            outlet_tell_copy(w, to, l);
}

void outlet_tell_all(struct im_worker *w, uint64_t to, uint64_t orphans_since_ms)
{
    void *value = NULL;
    for (size_t position = 0; hashmap_next(&w->sessions, &position, NULL, &value);) {
        const struct session *s = value;
        struct strbuf note = {0};
        if (to == 0)
            break;
        live_pack(&s->live, NULL, outlet_after(s), &note);
        outlet_add(outlet_to(&w->outlet, to), &note);
    }
    for (size_t position = 0; hashmap_next(&w->copies, &position, NULL, &value);) {
        const struct live *l = value;
        if (l->changed_ms >= orphans_since_ms &&
            !im_worker_has_peer(w, l->node_id, l->node_epoch))
            outlet_tell_copy(w, to, l);
    }
}

/* ---- Life ------------------------------------------------------------------------------- */

void outlet_open(struct outlet *o, struct im_worker *w)
{
    o->worker = w;
    o->turn.deliver = outlet_turn;
    o->turn.discard = outlet_turn_discard;
    o->again = (struct wheel_timer){.expired = outlet_again, .arg = o};
}

void outlet_done(struct outlet *o)
{
    wheel_cancel(loop_wheel(o->worker->loop), &o->again);
    while (o->broken) {
        struct outlet_post *p = o->broken;
        o->broken = p->next;
        outlet_post_free(p);
    }
    struct outlet_post *unsaid = o->open;
    o->open = NULL;
    if (unsaid) {
        outlet_release(unsaid);
        outlet_post_free(unsaid);
    }
}
