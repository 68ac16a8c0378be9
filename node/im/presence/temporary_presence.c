/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/presence/temporary_presence.h"

#include <stdlib.h>

#include "base/event/loop.h"
#include "base/sys/monoclock.h"
#include "base/util/mem.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/session_state.h"
#include "node/im/core/user.h"
#include "node/im/hub/hub_contact.h"
#include "node/im/stream/session_output.h"
#include "replication/read/read_wall.h"

/* Without an answer for this long, a user is shown as unavailable. */
enum { TEMPORARY_STALE_MS = 2 * TEMPORARY_PRESENCE_REFRESH_MS };

/* It refers to its session by id, and frees itself when that has no subscriptions. */
struct temporary_timer {
    struct wheel_timer timer;
    struct im_worker *worker;
    char session_id[SESSION_ID_SIZE];
    uint64_t refresh_ms; /* when all subscriptions are probed next */
    bool is_changed;     /* the other nodes have yet to get the subscriptions */
};

/* A resource that the client was shown. */
struct temporary_resource {
    uint64_t stamp_us;
    bool is_listed; /* since the last end marker */
};

/* ---- To the client ---------------------------------------------------------------------- */

static void temporary_output(struct session *s, struct presence fields)
{
    struct presence *p = presence_new(&fields);
    session_output_presence(s, p);
    presence_unref(p);
}

static void temporary_show_unavailable(struct session *s, struct span from)
{
    temporary_output(s, (struct presence){.kind = PRESENCE_UNAVAILABLE,
                                          .temporary = PRESENCE_TEMPORARY,
                                          .from = from});
}

/* Completes a list: the resources that it has not repeated become unavailable. */
static void temporary_end_list(struct session *s, struct live_session_watch *watch,
                               bool keeps_listed)
{
    struct hashmap all = watch->shown;
    struct span address;
    void *value = NULL;

    watch->shown = (struct hashmap){0};
    for (size_t at = 0; hashmap_next(&all, &at, &address, &value);) {
        struct temporary_resource *resource = value;
        if (keeps_listed && resource->is_listed) {
            resource->is_listed = false;
            (void)hashmap_set(&watch->shown, address, resource);
        } else {
            temporary_show_unavailable(s, address);
            free(resource);
        }
    }
    hashmap_done(&all);
}

static void temporary_take_resource(struct session *s, struct live_session_watch *watch,
                                    struct presence *p)
{
    struct temporary_resource *resource = hashmap_find(&watch->shown, p->from);
    const bool is_news = !resource || resource->stamp_us != p->stamp_us || watch->owes_state;

    if (user_session_blocks(s->user, &s->live, READ_PRIVACY_PRESENCE_IN, p->from) ||
        read_wall_separates(im_view(s->worker->im), s->live.bare, p->from) ||
        (!resource && hashmap_count(&watch->shown) >= TEMPORARY_PRESENCE_RESOURCES_MAX))
        return;
    if (!resource) {
        resource = mem_zeroed(1, sizeof(*resource));
        (void)hashmap_set(&watch->shown, p->from, resource);
    }
    *resource = (struct temporary_resource){.stamp_us = p->stamp_us, .is_listed = true};
    if (is_news)
        session_output_presence(s, p);
}

void temporary_presence_receive(struct im_worker *w, struct presence *p)
{
    const struct user *u = user_find(w, address_bare_of(p->to));
    struct session *s = u ? u->sessions : NULL;

    while (s && !span_is(p->to, s->live.address))
        s = s->next;
    struct live_session_watch *watch =
        s ? hashmap_find(&s->live.watched, address_bare_of(p->from)) : NULL;
    if (!watch || !watch->is_started)
        return;
    if (p->temporary == PRESENCE_TEMPORARY) {
        if (p->kind == PRESENCE_AVAILABLE)
            temporary_take_resource(s, watch, p);
        return;
    }
    temporary_end_list(s, watch, true);
    if (watch->owes_state && hashmap_count(&watch->shown) == 0)
        temporary_show_unavailable(s, address_bare_of(p->from));
    watch->owes_state = watch->is_probing = false;
    watch->answered_ms = im_worker_now_ms(w);
}

/* ---- Probes ----------------------------------------------------------------------------- */

static void temporary_probe(struct session *s, struct span presentity,
                            enum presence_temporary which)
{
    struct actor_msg *n = actor_msg_new(ACTOR_MSG_PROBE);

    actor_msg_add_user(n, presentity);
    n->presence = presence_new(&(struct presence){.kind = PRESENCE_PROBE,
                                                  .temporary = which,
                                                  .from = session_info_address(s),
                                                  .to = presentity});
    actor_msg_send(s->worker, n);
}

/* Ends the expired subscriptions and probes the others. Returns the delay until the next
 * call. */
static uint64_t temporary_tend(struct session *s, struct temporary_timer *t)
{
    const uint64_t now_us = wallclock_us(), now_ms = im_worker_now_ms(s->worker);
    const bool is_refresh = now_ms >= t->refresh_ms;
    struct hashmap all = s->live.watched;
    struct span presentity;
    void *value = NULL;

    if (is_refresh)
        t->refresh_ms = now_ms + TEMPORARY_PRESENCE_REFRESH_MS;
    uint64_t delay_ms = t->refresh_ms - now_ms;
    s->live.watched = (struct hashmap){0};
    for (size_t at = 0; hashmap_next(&all, &at, &presentity, &value);) {
        struct live_session_watch *watch = value;
        if (watch->expires_us <= now_us ||
            (!s->worker->is_closing &&
             !temporary_presence_is_possible(s->worker, presentity))) {
            temporary_end_list(s, watch, false);
            temporary_probe(s, presentity, PRESENCE_TEMPORARY_END);
            live_session_free_watch(watch);
            t->is_changed = true;
            continue;
        }
        (void)hashmap_set(&s->live.watched, presentity, watch);
        if (is_refresh ||
            (watch->is_probing && now_ms - watch->probed_ms >= TEMPORARY_PRESENCE_RETRY_MS)) {
            if (watch->is_probing && now_ms - watch->answered_ms >= TEMPORARY_STALE_MS)
                temporary_end_list(s, watch, false);
            watch->is_probing = true;
            watch->probed_ms = now_ms;
            temporary_probe(s, presentity, PRESENCE_TEMPORARY);
        }
        const uint64_t left_ms = (watch->expires_us - now_us) / 1000 + 1;
        if (left_ms < delay_ms)
            delay_ms = left_ms;
        if (watch->is_probing && delay_ms > TEMPORARY_PRESENCE_RETRY_MS)
            delay_ms = TEMPORARY_PRESENCE_RETRY_MS;
    }
    hashmap_done(&all);
    return delay_ms;
}

static void temporary_due(struct wheel_timer *timer, void *arg)
{
    struct temporary_timer *t = arg;
    struct im_worker *w = t->worker;
    const struct span id = span_of(t->session_id, SESSION_ID_SIZE);
    struct session *s = hashmap_find(&w->sessions, id);
    const uint64_t delay_ms = s ? temporary_tend(s, t) : 0;

    if (s && t->is_changed)
        live_send_update(s, 0, NULL);
    t->is_changed = false;
    if (s && hashmap_count(&s->live.watched))
        loop_timer_after(w->loop, timer, delay_ms);
    else
        free(hashmap_remove(&w->temporary.timers, id));
}

/* Runs temporary_tend() after the current callback, once for a burst of changes. */
static struct temporary_timer *temporary_schedule(struct session *s)
{
    struct im_worker *w = s->worker;
    struct temporary_timer *t = hashmap_find(&w->temporary.timers, session_info_id(s));

    if (!t) {
        t = mem_zeroed(1, sizeof(*t));
        t->timer = (struct wheel_timer){.expired = temporary_due, .arg = t};
        t->worker = w;
        t->refresh_ms = im_worker_now_ms(w) + TEMPORARY_PRESENCE_REFRESH_MS;
        memcpy(t->session_id, s->live.id, SESSION_ID_SIZE);
        (void)hashmap_set(&w->temporary.timers, session_info_id(s), t);
    }
    loop_timer_after(w->loop, &t->timer, 0);
    return t;
}

static void temporary_start(struct session *s, struct span presentity,
                            struct live_session_watch *watch)
{
    watch->is_started = watch->is_probing = true;
    watch->probed_ms = im_worker_now_ms(s->worker);
    temporary_probe(s, presentity, PRESENCE_TEMPORARY);
}

/* ---- Changes in the cluster ------------------------------------------------------------- */

void temporary_presence_refresh(struct im_worker *w, struct span user)
{
    const struct user *u = span_is_none(user) ? NULL : user_find(w, user);
    struct span id;

    for (struct session *s = u ? u->sessions : NULL; s; s = s->next)
        if (hashmap_find(&w->temporary.timers, session_info_id(s)))
            temporary_schedule(s)->refresh_ms = 0;
    for (size_t at = 0;
         span_is_none(user) && hashmap_next(&w->temporary.timers, &at, &id, NULL);) {
        struct session *s = hashmap_find(&w->sessions, id);
        if (s)
            temporary_schedule(s)->refresh_ms = 0;
    }
}

void temporary_presence_peer_changed(struct im_worker *w, uint64_t peer, bool is_lost)
{
    struct span id, presentity;
    void *watch = NULL;

    hub_contact_peer_changed(w, peer, is_lost);
    for (size_t position = 0; hashmap_next(&w->temporary.timers, &position, &id, NULL);) {
        struct session *s = hashmap_find(&w->sessions, id);
        for (size_t at = 0; s && hashmap_next(&s->live.watched, &at, &presentity, &watch);) {
            if (im_peer_of(w->im, presentity) != peer)
                continue;
            if (is_lost) {
                temporary_end_list(s, watch, false);
            } else {
                temporary_start(s, presentity, watch);
                (void)temporary_schedule(s);
            }
        }
    }
}

/* ---- Interface -------------------------------------------------------------------------- */

bool temporary_presence_is_possible(const struct im_worker *w, struct span presentity)
{
    if (!w->settings.has_temporary_presence || w->is_closing ||
        presentity.size > TEMPORARY_PRESENCE_ADDRESS_MAX ||
        span_index(presentity, '@') == presentity.size)
        return false;
    const uint64_t peer = im_peer_of(w->im, presentity);
    return peer ? peer != ROUTING_FEDERATION : im_is_local(w->im, presentity);
}

/* The subscriptions of the user's sessions on all nodes. */
static size_t temporary_count(const struct user *u)
{
    size_t count = 0;
    for (const struct live_session *l = u->live_sessions; l; l = l->next)
        count += l->is_replaced ? 0 : hashmap_count(&l->watched);
    return count;
}

void temporary_presence_subscribe(struct session *s, struct span presentity)
{
    const struct cluster_settings *settings = &s->worker->settings;

    if (s->is_ending || !temporary_presence_is_possible(s->worker, presentity))
        return;
    if (!hashmap_find(&s->live.watched, presentity) &&
        temporary_count(s->user) >= settings->temporary_max) {
        temporary_output(s, (struct presence){.kind = PRESENCE_ERROR,
                                              .from = presentity,
                                              .reason = "resource-constraint"});
        return;
    }
    struct live_session_watch *watch = live_session_watch(&s->live, presentity);
    watch->expires_us = wallclock_us() + settings->temporary_lifetime_ms * UINT64_C(1000);
    watch->owes_state = true;
    temporary_start(s, presentity, watch);
    temporary_schedule(s)->is_changed = true;
}

void temporary_presence_unsubscribe(struct session *s, struct span presentity)
{
    const bool is_all = span_is_none(presentity);
    struct span each;

    if (s->is_ending || s->worker->is_closing ||
        (is_all ? !hashmap_count(&s->live.watched)
                : !hashmap_find(&s->live.watched, presentity)))
        return;
    if (is_all) {
        for (size_t at = 0; hashmap_next(&s->live.watched, &at, &each, NULL);)
            temporary_probe(s, each, PRESENCE_TEMPORARY_END);
        live_session_forget_watched(&s->live);
    } else {
        temporary_probe(s, presentity, PRESENCE_TEMPORARY_END);
        live_session_free_watch(hashmap_remove(&s->live.watched, presentity));
    }
    temporary_schedule(s)->is_changed = true;
}

void temporary_presence_resumed(struct session *s)
{
    struct span presentity;
    void *value = NULL;

    if (s->is_ending || s->worker->is_closing || hashmap_count(&s->live.watched) == 0)
        return;
    for (size_t at = 0; hashmap_next(&s->live.watched, &at, &presentity, &value);) {
        struct live_session_watch *watch = value;
        if (watch->is_started)
            continue;
        temporary_show_unavailable(s, presentity); /* what the client has is not known here */
        temporary_start(s, presentity, watch);
    }
    (void)temporary_schedule(s);
}

void temporary_presence_close(struct im_worker *w)
{
    void *value = NULL;

    for (size_t at = 0; hashmap_next(&w->temporary.timers, &at, NULL, &value);) {
        wheel_cancel(loop_wheel(w->loop), &((struct temporary_timer *)value)->timer);
        free(value);
    }
    hashmap_done(&w->temporary.timers);
    w->temporary.timers = (struct hashmap){0};
}
