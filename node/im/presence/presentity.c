/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/presence/presentity.h"

#include "base/event/loop.h"
#include "base/util/arena.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/live_session.h"
#include "node/im/core/user.h"
#include "node/im/hub/hub_contact.h"
#include "node/im/hub/hub_link.h"
#include "node/im/hub/hub_read.h"
#include "node/im/presence/availability.h"
#include "node/im/presence/detached_status.h"
#include "node/im/presence/lamp_policy.h"
#include "node/im/presence/temporary_presence.h"
#include "proto/presence/peer_state.h"
#include "proto/presence/stanza_payload.h"
#include "replication/read/read.h"

enum { PRESENTITY_SESSIONS_MAX = COMPOSITION_INPUTS_MAX - PUBLICATION_PER_USER_MAX };

/* ---- Authorization ---------------------------------------------------------------------- */

enum watcher_permission presentity_permission(const struct im *im, struct span presentity,
                                              struct span subscriber, bool is_approved)
{
    READ_OWNED Store__RosterRow *row = NULL;
    if (!user_is_enabled(im, presentity))
        return WATCHER_NO_USER;
    if (subscriber.size == 0 || span_equal(subscriber, presentity))
        return WATCHER_ACTIVE;
    if (im_is_local(im, subscriber) && !user_is_enabled(im, subscriber))
        return WATCHER_NO_USER;
    if (read_privacy_blocks(im_view(im), presentity, READ_PRIVACY_PRESENCE_OUT, subscriber) !=
            0 ||
        read_privacy_blocks(im_view(im), subscriber, READ_PRIVACY_PRESENCE_IN, presentity) != 0)
        return WATCHER_BLOCKED;
    if (is_approved)
        return WATCHER_ACTIVE;
    if (read_roster_item(im_view(im), presentity, subscriber, &row) < 1)
        return WATCHER_REJECTED;
    const bool is_from = row->is_from, is_pending = row->is_pending_in;
    if (is_from)
        return WATCHER_ACTIVE;
    return is_pending ? WATCHER_PENDING : WATCHER_REJECTED;
}

/* The admin API watches peers' users under the cluster's domain. */
static bool presentity_may_watch(const struct im *im, struct span subscriber)
{
    return span_equal(subscriber, im_domain(im)) || user_is_enabled(im, subscriber);
}

enum watcher_permission presentity_remote_permission(const struct im *im,
                                                     struct span presentity,
                                                     struct span subscriber, bool is_approved)
{
    READ_OWNED Store__RosterRow *row = NULL;
    if (!presentity_may_watch(im, subscriber) || !im_peer_of(im, presentity))
        return WATCHER_NO_USER;
    if (read_privacy_blocks(im_view(im), subscriber, READ_PRIVACY_PRESENCE_IN, presentity) != 0)
        return WATCHER_BLOCKED;
    if (is_approved)
        return WATCHER_ACTIVE;
    /* NOLINTNEXTLINE(readability-suspicious-call-argument): the subscriber's roster */
    if (read_roster_item(im_view(im), subscriber, presentity, &row) < 1)
        return WATCHER_REJECTED;
    const bool is_to = row->is_to, is_pending = row->is_pending_out;
    if (is_to)
        return WATCHER_ACTIVE;
    return is_pending ? WATCHER_PENDING : WATCHER_REJECTED;
}

/* It comes from a resource that no session has, so no client sees a peer's answer. */
static void presentity_probe(struct im_worker *w, struct span subscriber,
                             struct presence fields)
{
    CLEANUP(strbuf_done) struct strbuf from = {0};
    struct actor_msg *n = actor_msg_new(ACTOR_MSG_PROBE);
    strbuf_add(&from, subscriber);
    strbuf_add(&from, SPAN("/" PRESENTITY_RESOURCE));
    fields.kind = PRESENCE_PROBE;
    fields.from = strbuf_span(&from);
    actor_msg_add_user(n, fields.to);
    n->presence = presence_new(&fields);
    actor_msg_send(w, n);
}

/* A probe without a subscription would be answered with `unsubscribed`, which also denies a
 * pending request. */
bool presentity_probe_remote(struct im_worker *w, struct span subscriber,
                             struct span presentity)
{
    if (!w->is_open || w->is_closing ||
        presentity_remote_permission(w->im, presentity, subscriber, false) != WATCHER_ACTIVE)
        return false;
    presentity_probe(w, subscriber, (struct presence){.to = presentity});
    return true;
}

void presentity_lease_remote(struct im_worker *w, struct span subscriber,
                             struct span presentity, bool has_lamp)
{
    if (w->is_open && !w->is_closing && presentity_may_watch(w->im, subscriber))
        presentity_probe(
            w, subscriber,
            (struct presence){.temporary = PRESENCE_TEMPORARY,
                              .to = presentity,
                              .id = has_lamp ? SPAN(PRESENTITY_LAMP_ID) : SPAN_NONE});
}

/* A temporary watcher sends no subscription request, so a pre-approval counts as it is. So does
 * that of a directory group without presence. */
static bool presentity_admits(const struct im_worker *w, struct span user, struct span watcher)
{
    bool is_approved = w->settings.roster_auto_accept;
    READ_OWNED Store__RosterRow *row = NULL;

    if (!is_approved &&
        read_roster_item(im_view(w->im), user, address_bare_of(watcher), &row) == 1)
        is_approved = row->is_approved;
    if (!is_approved) {
        CLEANUP(arena_done) struct arena arena = {0};
        Store__RosterRow supplied;
        is_approved = read_roster_supplied(im_view(w->im), user, address_bare_of(watcher),
                                           &arena, &supplied) == 0 &&
                      supplied.is_approved;
    }
    return w->settings.has_temporary_presence &&
           presentity_permission(w->im, user, address_bare_of(watcher), is_approved) ==
               WATCHER_ACTIVE &&
           read_privacy_blocks(im_view(w->im), user, READ_PRIVACY_PRESENCE_OUT, watcher) == 0;
}

/* Watchers are authorized by the lists of the sessions that exist, so they do not see presence
 * that a user with privacy lists has inherited from a former one. */
static bool presentity_shows(const struct im_worker *w, const struct live_session *l)
{
    return live_session_visible(l) && !l->is_hidden &&
           (l->is_available || span_is(l->resource, PRESENTITY_RESOURCE) ||
            !read_privacy_is_stored(im_view(w->im), l->bare));
}

/* ---- Temporary watchers ----------------------------------------------------------------- */

/* Sets of full JIDs: those that have probed since the last sweep, and in the period before. */
struct presentity_watchers {
    struct hashmap fresh, old;
};

/* watchers: NUL-terminated full JIDs. */
static void presentity_send(struct im_worker *w, struct presence fields, struct span watchers)
{
    fields.id = SPAN_NONE;
    for (size_t at = 0; at < watchers.size; at += fields.to.size + 1) {
        struct actor_msg *n = actor_msg_new(ACTOR_MSG_PRESENCE);
        fields.to = span_text(watchers.ptr + at);
        actor_msg_add_user(n, address_bare_of(fields.to));
        n->presence = presence_new(&fields);
        actor_msg_send(w, n);
    }
}

static void presentity_send_resource(struct im_worker *w, const struct live_session *l,
                                     struct span watchers)
{
    if (!l || !presentity_shows(w, l))
        return;
    struct presence fields = *live_session_visible(l);
    fields.temporary = PRESENCE_TEMPORARY;
    presentity_send(w, fields, watchers);
}

/* Sends one resource to all watchers before the next, so that it crosses a link to a peer
 * once. watchers: NUL-terminated full JIDs. */
static void presentity_send_list(struct im_worker *w, struct span user, struct span watchers)
{
    CLEANUP(strbuf_done) struct strbuf admitted = {0};
    const struct user *u = user_find(w, user);

    for (size_t at = 0; u && at < watchers.size; at += strlen(watchers.ptr + at) + 1) {
        const struct span watcher = span_text(watchers.ptr + at);
        if (presentity_admits(w, user, watcher))
            strbuf_add(&admitted, span_of(watcher.ptr, watcher.size + 1));
    }
    if (u)
        presentity_send_resource(w, u->published, strbuf_span(&admitted));
    for (const struct live_session *l = u ? u->live_sessions : NULL; l; l = l->next)
        presentity_send_resource(w, l, strbuf_span(&admitted));
    presentity_send(w,
                    (struct presence){.kind = PRESENCE_UNAVAILABLE,
                                      .temporary = PRESENCE_TEMPORARY_END,
                                      .from = user},
                    watchers);
}

static bool presentity_is_hub(struct span watcher)
{
    return span_is(im_resource(watcher), PRESENTITY_RESOURCE);
}

/* Answers a peer's hub, and returns its access. watcher: NUL-terminated. A blocked watcher gets
 * the answer for a user who is offline. */
static uint32_t presentity_send_state(struct im_worker *w, struct span user,
                                      struct span watcher, const struct presence_state *state)
{
    static const struct presence_state offline;
    CLEANUP(strbuf_done) struct strbuf body = {0};
    const struct statedb_view *view = im_view(w->im);
    const struct span subscriber = address_bare_of(watcher);
    const enum watcher_permission permission =
        presentity_permission(w->im, user, subscriber, false);
    uint32_t access = 0;

    if (!im_is_local(w->im, user)) /* the user has moved */
        return 0;
    if (permission != WATCHER_NO_USER)
        access = (permission == WATCHER_ACTIVE ? PEER_STATE_CONTACT : 0U) |
                 (w->settings.roster_auto_accept ? PEER_STATE_PRESENCE : 0U) |
                 (w->settings.sip_has_blf_pickup ? PEER_STATE_PICKUP : 0U) |
                 (lamp_policy_approves(view, w->settings.sip_blf_watchers, user, subscriber)
                      ? PEER_STATE_LAMP
                      : 0U);
    if (permission == WATCHER_BLOCKED)
        state = &offline;
    if (state->dialog_count && lamp_policy_line_blocks(view, user, SPAN_NONE, subscriber))
        access |= PEER_STATE_LINE_BLOCKED;
    peer_state_write(state, access, &body);
    presentity_send(w,
                    (struct presence){.kind = PRESENCE_UNAVAILABLE,
                                      .temporary = PRESENCE_TEMPORARY_END,
                                      .from = user,
                                      .body = strbuf_span(&body)},
                    span_of(watcher.ptr, watcher.size + 1));
    return access;
}

static struct composition presentity_merge(struct im_worker *w, struct span user,
                                           bool needs_state);

/* hubs: NUL-terminated full JIDs. Returns the access of the last. */
static uint32_t presentity_send_states(struct im_worker *w, struct span user, struct span hubs)
{
    const struct composition c = presentity_merge(w, user, true);
    uint32_t access = 0;
    for (size_t at = 0; at < hubs.size; at += strlen(hubs.ptr + at) + 1)
        access = presentity_send_state(w, user, span_text(hubs.ptr + at), c.state);
    presence_state_unref(c.state);
    presence_state_unref(c.published);
    return access;
}

static void presentity_notify_temporary(struct im_worker *w, struct span user)
{
    CLEANUP(strbuf_done) struct strbuf all = {0}, hubs = {0};
    const struct presentity_watchers *watchers = hashmap_find(&w->leases.users, user);
    struct span watcher;

    for (int i = 0; watchers && i < 2; i++)
        for (size_t at = 0;
             hashmap_next(i ? &watchers->old : &watchers->fresh, &at, &watcher, NULL);) {
            struct strbuf *list = presentity_is_hub(watcher) ? &hubs : &all;
            strbuf_add(list, watcher);
            strbuf_add_byte(list, '\0');
        }
    if (all.size)
        presentity_send_list(w, user, strbuf_span(&all));
    if (hubs.size)
        (void)presentity_send_states(w, user, strbuf_span(&hubs));
}

/* Ends the leases that were not renewed, or all. */
static void presentity_expire(struct presentity_leases *leases, bool is_all)
{
    struct hashmap all = leases->users;
    struct span user;
    void *value = NULL;

    leases->users = (struct hashmap){0};
    leases->count = 0;
    for (size_t at = 0; hashmap_next(&all, &at, &user, &value);) {
        struct presentity_watchers *watchers = value;
        hashmap_done(&watchers->old);
        *watchers = (struct presentity_watchers){.old = watchers->fresh};
        if (is_all || hashmap_count(&watchers->old) == 0) {
            hashmap_done(&watchers->old);
            free(watchers);
        } else {
            leases->count += hashmap_count(&watchers->old);
            (void)hashmap_set(&leases->users, user, watchers);
        }
    }
    hashmap_done(&all);
}

static void presentity_sweep(struct wheel_timer *t, void *arg)
{
    struct im_worker *w = arg;

    presentity_expire(&w->leases, false);
    if (w->leases.count)
        loop_timer_after(w->loop, t, PRESENTITY_LEASE_MS);
}

static void presentity_lease(struct im_worker *w, struct span user, struct span watcher)
{
    struct presentity_leases *leases = &w->leases;
    struct presentity_watchers *watchers = hashmap_find(&leases->users, user);

    if (!watchers) {
        watchers = mem_zeroed(1, sizeof(*watchers));
        (void)hashmap_set(&leases->users, user, watchers);
    }
    (void)hashmap_set(&watchers->fresh, watcher, watchers);
    leases->count++;
    if (wheel_is_set(&leases->sweep))
        return;
    leases->sweep = (struct wheel_timer){.expired = presentity_sweep, .arg = w};
    loop_timer_after(w->loop, &leases->sweep, PRESENTITY_LEASE_MS);
}

void presentity_take_temporary(struct im_worker *w, struct presence *p)
{
    const struct span user = address_bare_of(p->to);

    if (w->is_closing)
        return;
    if (p->kind != PRESENCE_PROBE) {
        if (presentity_is_hub(p->to))
            hub_contact_received(w, user, p);
        else
            temporary_presence_receive(w, p);
        return;
    }
    struct presentity_watchers *watchers = hashmap_find(&w->leases.users, user);
    if (watchers &&
        (hashmap_remove(&watchers->fresh, p->from) || hashmap_remove(&watchers->old, p->from)))
        w->leases.count--;
    if (p->temporary == PRESENCE_TEMPORARY_END)
        return;
    const bool is_hub = presentity_is_hub(p->from);
    const struct span watcher = span_of(p->from.ptr, p->from.size + 1);
    if ((is_hub || w->settings.has_temporary_presence) &&
        w->leases.count < PRESENTITY_LEASES_MAX && user_is_enabled(w->im, user))
        presentity_lease(w, user, p->from);
    if (!is_hub)
        presentity_send_list(w, user, watcher);
    else if ((presentity_send_states(w, user, watcher) &
              (PEER_STATE_LAMP | PEER_STATE_CONTACT)) &&
             span_is(p->id, PRESENTITY_LAMP_ID))
        hub_link_lamp_leased(w, user);
}

void presentity_close(struct im_worker *w)
{
    wheel_cancel(loop_wheel(w->loop), &w->leases.sweep);
    presentity_expire(&w->leases, true);
}

/* ---- Composition ------------------------------------------------------------------------ */

struct presentity_session {
    struct presence_state state;
    struct presence_state_tuple tuple;
};

/* arena: NULL if the payload is not needed. */
static void presentity_read_session(const struct presence *shown, struct arena *arena,
                                    struct presentity_session *ret)
{
    const int priority = shown->priority;
    ret->state = (struct presence_state){.tuples = &ret->tuple, .tuple_count = 1};
    ret->tuple = (struct presence_state_tuple){
        .id = im_resource(shown->from).size ? im_resource(shown->from) : SPAN("bare"),
        .capabilities = PRESENCE_STATE_TEXT,
        .priority = priority > 0 ? (uint32_t)priority * 1000 / 127 : 0, /* RFC 8048, 6.2 */
        .has_priority = priority >= 0,
        .is_open = true,
        .stamp_us = shown->stamp_us};
    if (arena)
        stanza_payload_read_presence(shown->body, shown->lang, arena, &ret->tuple);
}

/* Oldest presence first, so that all nodes compose the same state. */
static size_t presentity_read_sessions(const struct user *u, struct arena *arena,
                                       struct presentity_session *ret_sessions,
                                       struct composition_input *ret_inputs)
{
    size_t count = 0;
    for (const struct live_session *l = u ? u->live_sessions : NULL; l; l = l->next) {
        if (!presentity_shows(u->worker, l) || count == PRESENTITY_SESSIONS_MAX)
            continue;
        presentity_read_session(l->shown, arena, &ret_sessions[count]);
        size_t at = count;
        for (; at > 0 && ret_inputs[at - 1].state->tuples->stamp_us > l->shown->stamp_us; at--)
            ret_inputs[at] = ret_inputs[at - 1];
        ret_inputs[at] = (struct composition_input){.origin = COMPOSITION_SESSION,
                                                    .state = &ret_sessions[count++].state};
    }
    return count;
}

struct presence_state *presentity_compose_remote(struct presence *const *resources,
                                                 size_t count)
{
    struct composition_input inputs[PRESENTITY_SESSIONS_MAX];
    struct presentity_session sessions[PRESENTITY_SESSIONS_MAX];
    CLEANUP(arena_done) struct arena arena = {0};
    size_t used = 0;
    for (; used < count && used < PRESENTITY_SESSIONS_MAX; used++) {
        presentity_read_session(resources[used], &arena, &sessions[used]);
        inputs[used] = (struct composition_input){.origin = COMPOSITION_SESSION,
                                                  .state = &sessions[used].state};
    }
    const struct composition c = composition_merge(inputs, used, false);
    presence_state_unref(c.published);
    return c.state;
}

/* Without needs_state, the payloads of the sessions are not read. */
static struct composition presentity_merge(struct im_worker *w, struct span user,
                                           bool needs_state)
{
    struct composition_input inputs[COMPOSITION_INPUTS_MAX];
    struct presentity_session sessions[PRESENTITY_SESSIONS_MAX];
    CLEANUP(arena_done) struct arena arena = {0};
    size_t count = publication_inputs(w, user, inputs);
    count += presentity_read_sessions(user_find(w, user), needs_state ? &arena : NULL, sessions,
                                      inputs + count);
    return composition_merge(inputs, count, w->settings.shows_offline_phone);
}

struct presence_state *presentity_public_state(struct im_worker *w, struct span user)
{
    const struct composition c = presentity_merge(w, user, true);
    presence_state_unref(c.published);
    if (presence_state_is_open(c.state) &&
        read_privacy_blocks(im_view(w->im), user, READ_PRIVACY_PRESENCE_OUT,
                            im_domain(w->im)) == 0)
        return c.state;
    presence_state_unref(c.state);
    return NULL;
}

/* Shows the publications as a resource, and their occupation in the sessions. */
static void presentity_publish(struct user *u, const struct composition *c)
{
    CLEANUP(strbuf_done) struct strbuf body = {0};
    const bool was_occupied = u->is_occupied, was_overridden = u->is_overridden;
    if (!c->published && !u->published)
        return;
    if (c->published)
        stanza_payload_write_published(c->published, &body);
    u->is_occupied = c->occupation != COMPOSITION_UNOCCUPIED;
    u->is_overridden = c->occupation == COMPOSITION_ABOVE_DND;
    /* Those who never saw the resource must not see it go. */
    const bool is_revealed = c->published && user_release_lists(u);
    if (!u->published) {
        u->published = mem_zeroed(1, sizeof(*u->published));
        live_session_set_address(u->published, user_name(u), SPAN(PRESENTITY_RESOURCE));
    } else if (span_equal(u->published->shown->body, strbuf_span(&body)) && !is_revealed &&
               u->is_occupied == was_occupied && u->is_overridden == was_overridden) {
        return;
    }
    availability_publish(u, c->published ? strbuf_span(&body) : SPAN_NONE);
    if (u->is_occupied) {
        presence_unref(u->occupation);
        u->occupation = presence_ref(u->published->shown);
    }
    if (u->is_occupied || was_occupied) {
        u->occupied_ms = im_worker_now_ms(u->worker);
        availability_recompose(u);
    }
    if (!c->published) {
        live_session_done(u->published);
        free(STEAL(u->published));
        hashmap_done(&u->ended_lists);
        u->ended_lists = (struct hashmap){0};
        user_release(u);
    }
}

static void presentity_compose(struct im_worker *w, struct span user)
{
    struct user *u = user_find(w, user);
    detached_status_follow(u);
    const bool is_wanted = hub_link_wants(w, user);
    const struct composition c = presentity_merge(w, user, is_wanted);
    if (u || c.published)
        presentity_publish(u ? u : user_made(w, user), &c);
    if (is_wanted)
        hub_link_composed(w, user, &c);
    presence_state_unref(c.state);
    presence_state_unref(c.published);
    presentity_notify_temporary(w, user);
}

static void presentity_turn(struct message *m, void *owner)
{
    (void)owner;
    struct im_worker *w = CONTAINER_OF(m, struct im_worker, presentities.turn);
    CLEANUP(strbuf_done) struct strbuf users = w->presentities.users;
    w->presentities.users = (struct strbuf){0};
    for (struct span rest = strbuf_span(&users); rest.size && !w->is_closing;) {
        const struct span user = span_text(rest.ptr);
        presentity_compose(w, user);
        rest = span_from(rest, user.size + 1);
    }
    w->pending--;
    im_worker_settled(w);
}

static void presentity_turn_discard(struct message *m)
{
    struct presentity_queue *q = CONTAINER_OF(m, struct presentity_queue, turn);
    strbuf_done(&q->users);
}

static bool presentity_is_composed(const struct im_worker *w, struct span user)
{
    return hashmap_find(&w->publications.users, user) || hub_link_wants(w, user) ||
           hashmap_find(&w->leases.users, user);
}

void presentity_changed(struct im_worker *w, struct span user)
{
    struct presentity_queue *q = &w->presentities;
    hub_read_changed(w, user);
    if (w->is_closing ||
        !(presentity_is_composed(w, user) || detached_status_applies(user_find(w, user))))
        return;
    if (q->users.size == 0) {
        q->turn =
            (struct message){.deliver = presentity_turn, .discard = presentity_turn_discard};
        w->pending++;
        loop_at_turn_end(w->loop, &q->turn);
    }
    strbuf_add(&q->users, user);
    strbuf_add_byte(&q->users, '\0');
}

void presentity_all_changed(struct im_worker *w)
{
    struct span user;
    for (size_t position = 0; hashmap_next(&w->users, &position, &user, NULL);)
        presentity_changed(w, user);
    for (size_t position = 0; hashmap_next(&w->publications.users, &position, &user, NULL);)
        if (!user_find(w, user))
            presentity_changed(w, user);
    for (size_t position = 0; hashmap_next(&w->leases.users, &position, &user, NULL);)
        if (!user_find(w, user))
            presentity_changed(w, user);
    temporary_presence_refresh(w, SPAN_NONE);
}

void presentity_feed_row(struct im_worker *w, const Store__FeedRow *row)
{
    const struct span user = span_text(row->user), contact = span_text(row->contact);
    const bool is_account = row->kind == STORE__FEED_ROW__KIND__USER_CHANGED ||
                            row->kind == STORE__FEED_ROW__KIND__DEVICE_PASSWORD_ENDED ||
                            row->kind == STORE__FEED_ROW__KIND__USER_REMOVED;
    /* An active privacy list ends with its session. */
    const bool is_end = row->kind == STORE__FEED_ROW__KIND__SESSION_ENDED ||
                        row->kind == STORE__FEED_ROW__KIND__SESSION_REPLACED;
    const bool is_block = row->kind == STORE__FEED_ROW__KIND__BLOCK ||
                          (is_end && presentity_is_composed(w, user) &&
                           read_privacy_is_stored(im_view(w->im), user));
    if (is_end)
        hub_read_changed(w, user);
    if (is_account)
        publication_check_user(w, user);
    if (row->kind == STORE__FEED_ROW__KIND__BLOCK)
        temporary_presence_refresh(w, user);
    if (is_block || ((is_account || row->kind == STORE__FEED_ROW__KIND__ROSTER) &&
                     hashmap_find(&w->leases.users, user)))
        presentity_changed(w, user);
    if (is_account || is_block) {
        hub_link_reauthorize(w, user, SPAN_NONE);
    } else if (row->kind == STORE__FEED_ROW__KIND__ROSTER ||
               row->kind == STORE__FEED_ROW__KIND__SUBSCRIPTION) {
        /* A request that is denied or withdrawn may have a row for one side only. */
        hub_link_reauthorize(w, user, contact);
        /* NOLINTNEXTLINE(readability-suspicious-call-argument): the reverse direction */
        hub_link_reauthorize(w, contact, user);
    }
}

void presentity_group_changed(struct im_worker *w, struct span user, bool has_new_roster)
{
    if (hashmap_find(&w->leases.users, user))
        presentity_changed(w, user);
    if (has_new_roster)
        hub_link_reauthorize(w, user, SPAN_NONE);
}
