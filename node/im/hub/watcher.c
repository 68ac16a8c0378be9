/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/hub/watcher.h"

#include <stdlib.h>

#include "base/event/loop.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/list.h"
#include "base/util/mem.h"
#include "node/im/core/im.h"
#include "node/im/core/user.h"
#include "node/im/hub/hub_contact.h"
#include "node/im/hub/hub_send.h"
#include "node/im/hub/im_hub_core.h"
#include "node/im/presence/presentity.h"
#include "proto/presence/call_state.h"
#include "proto/presence/peer_state.h"
#include "replication/read/read_wall.h"

/* A sweep visits every watcher, so account changes are batched. */
enum { WATCHER_SWEEP_MS = 200, WATCHER_REQUEST_AGAIN_MS = 3000 };

/* The watchers of one local presentity, or one user's watchers of a remote contact. */
struct watcher_group {
    struct im_hub *hub;
    LIST_HEAD(, watcher) watchers;
    struct presence_state *state; /* NULL until the worker has sent it */
    uint32_t access;              /* enum peer_state_access */
    bool is_iterated, is_at_peer;
    size_t presentity_size; /* the start of the key */
    char key[];             /* the presentity, or a key of hub_contact.h */
};

/* A subscription request in flight. */
struct watcher_request {
    struct im_hub *hub;
    char *key, *subscriber;
};

struct span watcher_presentity(const struct watcher *w)
{
    return span_of(w->group->key, w->group->presentity_size);
}

static bool watcher_group_is_remote(const struct watcher_group *g)
{
    return g->key[g->presentity_size] != '\0';
}

bool watcher_is_remote(const struct im_hub *hub, struct span address)
{
    return span_index(address, ' ') == address.size && im_peer_of(hub->im, address);
}

static void watcher_link_group(const struct watcher_group *g, bool is_watched)
{
    const struct span key = span_text(g->key);
    const struct span user = watcher_group_is_remote(g) ? hub_contact_user_of(key) : key;
    hub_link_watch(im_hub_link(g->hub, user), key, is_watched);
}

struct presence_state *watcher_state(const struct watcher *w)
{
    return w->permission == WATCHER_ACTIVE ? w->group->state : w->group->hub->offline;
}

uint32_t watcher_access(const struct watcher *w)
{
    return w->group->access;
}

static void watcher_release_group(struct watcher_group *g)
{
    if (!LIST_EMPTY(&g->watchers) || g->is_iterated)
        return;
    watcher_link_group(g, false);
    hashmap_remove(&g->hub->groups, span_text(g->key));
    presence_state_unref(g->state);
    free(g);
}

/* Starts the watcher again if its presentity has moved to or from a peer. Returns the changes.
 */
static unsigned watcher_follow_move(struct watcher *w)
{
    const struct watcher_group *g = w->group; /* it is being iterated, and so stays */
    struct im_hub *hub = g->hub;
    const struct im *im = hub->im;
    const struct span presentity = watcher_presentity(w);

    if (w->permission != WATCHER_NO_USER || !w->subscriber.size ||
        !user_is_enabled(im, w->subscriber))
        return 0;
    if (watcher_group_is_remote(g) ? !user_is_enabled(im, presentity)
                                   : im_peer_of(im, presentity) <= ROUTING_FEDERATION)
        return 0;
    watcher_stop(w);
    w->is_resumed = w->has_moved = true;
    watcher_start(hub, w, presentity);
    return WATCHER_CHANGED_PERMISSION | WATCHER_CHANGED_STATE;
}

/* Calls visit() for each watcher, and changed() if that returns changes. */
static void watcher_each(struct im_hub *hub, struct span key,
                         unsigned (*visit)(struct watcher *w, const void *arg), const void *arg)
{
    struct watcher_group *g = hashmap_find(&hub->groups, key);
    if (!g)
        return;
    g->is_iterated = true;
    for (struct watcher *w = LIST_FIRST(&g->watchers); w; w = hub->next_watcher) {
        hub->next_watcher = LIST_NEXT(w, entry);
        unsigned changes = visit(w, arg);
        changes |= watcher_follow_move(w);
        if (changes)
            w->changed(w, changes);
    }
    g->is_iterated = false;
    watcher_release_group(g);
}

/* ---- Authorization ---------------------------------------------------------------------- */

/* The access by which a peer can admit the watcher, or 0. */
static uint32_t watcher_wanted_access(const struct watcher *w)
{
    if (!w->group->is_at_peer)
        return 0;
    if (w->is_lamp)
        return PEER_STATE_LAMP;
    return w->is_approved ? PEER_STATE_PRESENCE : 0;
}

static unsigned watcher_authorize(struct watcher *w)
{
    const enum watcher_permission former = w->permission;
    const struct presence_state *seen = watcher_state(w);
    const struct im *im = w->group->hub->im;
    const struct span presentity = watcher_presentity(w);
    const uint32_t wanted = watcher_wanted_access(w);
    w->permission =
        watcher_group_is_remote(w->group)
            ? presentity_remote_permission(im, presentity, w->subscriber,
                                           w->awaits_home || (w->group->access & wanted))
            : presentity_permission(im, presentity, w->subscriber, w->is_approved);
    w->is_asking = w->is_asking && w->permission == WATCHER_REJECTED;
    /* A moved user's roster reaches the new home after the account. */
    w->has_moved = w->has_moved && (w->permission == WATCHER_REJECTED || w->awaits_home);
    const bool is_undecided =
        w->is_asking || w->has_moved || (wanted && !(w->group->access & PEER_STATE_ANSWERED));
    if (w->permission == WATCHER_REJECTED && is_undecided)
        w->permission = WATCHER_PENDING;
    const struct presence_state *state = watcher_state(w);
    return (w->permission != former ? WATCHER_CHANGED_PERMISSION : 0U) |
           (state && state != seen ? WATCHER_CHANGED_STATE : 0U);
}

static unsigned watcher_visit_requested(struct watcher *w, const void *subscriber)
{
    if (!span_is(w->subscriber, subscriber))
        return 0;
    w->is_asking = false;
    return watcher_authorize(w);
}

static void watcher_sweep_later(struct im_hub *hub, uint64_t delay_ms);

static void watcher_requested(void *arg, int rc, const char *reason)
{
    (void)reason;
    struct watcher_request *request = arg;
    struct im_hub *hub = request->hub;
    if (rc >= 0 || rc == ERR_DENIED) {
        watcher_each(hub, span_text(request->key), watcher_visit_requested,
                     request->subscriber);
    } else if (rc != ERR_CLOSED) {
        hub->has_failed_request = true;
        watcher_sweep_later(hub, WATCHER_REQUEST_AGAIN_MS);
    }
    free(request->key);
    free(request->subscriber);
    free(request);
}

static void watcher_request(const struct watcher *w)
{
    const struct span presentity = watcher_presentity(w);
    const struct presence ask = {
        .kind = PRESENCE_SUBSCRIBE, .from = w->subscriber, .to = presentity};
    struct watcher_request *request = mem_zeroed(1, sizeof(*request));
    request->hub = w->group->hub;
    request->key = mem_text(w->group->key, strlen(w->group->key));
    request->subscriber = mem_text(w->subscriber.ptr, w->subscriber.size);
    hub_send_subscription(request->hub, &ask, watcher_requested, request);
}

static bool watcher_has_new_walls(const struct im_hub *hub)
{
    return hub->wall_version != read_wall_version(im_view(hub->im));
}

static unsigned watcher_visit_swept(struct watcher *w, const void *changed_users)
{
    /* A remote contact's account changes here when the contact moves to this cluster. */
    const bool is_concerned =
        watcher_has_new_walls(w->group->hub) ||
        (w->subscriber.size && hashmap_find(changed_users, w->subscriber)) ||
        (watcher_group_is_remote(w->group) &&
         hashmap_find(changed_users, watcher_presentity(w)));
    const unsigned changes = is_concerned ? watcher_authorize(w) : 0;
    if (w->is_asking && w->group->hub->has_failed_request)
        watcher_request(w);
    return changes;
}

static void watcher_sweep(struct wheel_timer *t, void *arg)
{
    (void)t;
    struct im_hub *hub = arg;
    CLEANUP(strbuf_done) struct strbuf names = {0}; /* callbacks may change the map */
    const uint64_t wall_version = read_wall_version(im_view(hub->im));
    struct span name;
    for (size_t position = 0; hashmap_next(&hub->groups, &position, &name, NULL);) {
        strbuf_add(&names, name);
        strbuf_add_byte(&names, '\0');
    }
    for (size_t at = 0; at < names.size; at += name.size + 1) {
        name = span_text(names.data + at);
        watcher_each(hub, name, watcher_visit_swept, &hub->changed_users);
    }
    hub->wall_version = wall_version;
    hub->has_failed_request = false;
    hashmap_done(&hub->changed_users);
    hub->changed_users = (struct hashmap){0};
}

static void watcher_sweep_later(struct im_hub *hub, uint64_t delay_ms)
{
    if (wheel_is_set(&hub->sweep))
        return;
    hub->sweep = (struct wheel_timer){.expired = watcher_sweep, .arg = hub};
    loop_timer_after(hub->loop, &hub->sweep, delay_ms);
}

static unsigned watcher_visit_contact(struct watcher *w, const void *arg)
{
    const struct span *contact = arg;
    const bool is_concerned = contact->size == 0 || span_equal(*contact, w->subscriber);
    return (is_concerned ? watcher_authorize(w) : 0U) |
           (w->wants_roster ? WATCHER_CHANGED_ROSTER : 0U);
}

void watcher_reauthorize(struct im_hub *hub, struct span user, struct span contact)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    watcher_each(hub, user, watcher_visit_contact, &contact);
    hub_contact_add_key(&key, contact, user);
    watcher_each(hub, strbuf_span(&key), watcher_visit_contact, &user);
    if (contact.size || hashmap_count(&hub->groups) == 0)
        return;
    hashmap_set(&hub->changed_users, user, hub);
    watcher_sweep_later(hub, WATCHER_SWEEP_MS);
}

void watcher_reauthorize_all(struct im_hub *hub)
{
    wheel_cancel(loop_wheel(hub->loop), &hub->sweep); /* it may be set for much later */
    watcher_sweep_later(hub, 0);
}

/* ---- State ------------------------------------------------------------------------------ */

static unsigned watcher_authorize_first(struct watcher *w)
{
    w->awaits_home = !w->group->state && watcher_wanted_access(w);
    w->is_asking = !w->is_resumed;
    const unsigned changes = watcher_authorize(w);
    if (w->is_asking)
        watcher_request(w);
    return changes;
}

static unsigned watcher_visit_state(struct watcher *w, const void *is_changed)
{
    unsigned changes = 0;
    if (watcher_wanted_access(w))
        changes = w->awaits_home ? watcher_authorize_first(w) : watcher_authorize(w);
    else if (read_wall_exists(im_view(w->group->hub->im)) &&
             watcher_has_new_walls(w->group->hub))
        changes = watcher_authorize(w);
    return changes |
           (*(const bool *)is_changed && w->permission == WATCHER_ACTIVE ? WATCHER_CHANGED_STATE
                                                                         : 0U);
}

void watcher_set_state(struct im_hub *hub, struct span user, struct presence_state *state,
                       uint32_t access)
{
    struct watcher_group *g = hashmap_find(&hub->groups, user);
    if (!g)
        return;
    state = call_state_with_ended(g->state, state);
    /* A change of other access must not show, because it could reveal a block. */
    const bool is_changed = !g->state || !presence_state_equal(g->state, state) ||
                            ((g->access ^ access) & PEER_STATE_LINE_BLOCKED);
    g->access = access;
    if (is_changed) {
        presence_state_unref(g->state);
        g->state = presence_state_ref(presence_state_equal(state, hub->offline) ? hub->offline
                                                                                : state);
    }
    if (is_changed || g->is_at_peer)
        watcher_each(hub, user, watcher_visit_state, &is_changed);
    presence_state_unref(state);
}

/* ---- Lifecycle -------------------------------------------------------------------------- */

void watcher_start(struct im_hub *hub, struct watcher *w, struct span presentity)
{
    CLEANUP(strbuf_done) struct strbuf pair = {0};
    if (w->subscriber.size && watcher_is_remote(hub, presentity))
        hub_contact_add_key(&pair, presentity, w->subscriber);
    const struct span key = pair.size ? strbuf_span(&pair) : presentity;
    struct watcher_group *g = hashmap_find(&hub->groups, key);
    if (!g) {
        g = mem_zeroed(1, sizeof(*g) + key.size + 1);
        g->hub = hub;
        g->is_at_peer = pair.size && im_peer_of(hub->im, presentity) != ROUTING_FEDERATION;
        g->presentity_size = presentity.size;
        /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): a group stays while it is iterated */
        memcpy(g->key, key.ptr, key.size);
        hashmap_set(&hub->groups, key, g);
        watcher_link_group(g, true);
    }
    w->group = g;
    LIST_INSERT_HEAD(&g->watchers, w, entry);
    if (w->is_lamp && g->is_at_peer)
        hub_link_add_lamp(im_hub_link(hub, w->subscriber), key);
    (void)watcher_authorize_first(w);
}

void watcher_stop(struct watcher *w)
{
    struct watcher_group *g = STEAL(w->group);
    if (!g)
        return;
    if (g->hub->next_watcher == w)
        g->hub->next_watcher = LIST_NEXT(w, entry);
    LIST_REMOVE(w, entry);
    watcher_release_group(g);
}
