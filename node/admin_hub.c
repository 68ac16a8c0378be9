/* SPDX-License-Identifier: Apache-2.0 */
#include "node/admin_hub.h"

#include <stdlib.h>

#include "base/event/loop.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/hashmap.h"
#include "base/util/mem.h"
#include "node/im/core/im.h"
#include "node/im/hub/hub_read.h"
#include "node/im/hub/im_hub.h"
#include "node/im/hub/watcher.h"
#include "proto/presence/peer_state.h"

enum { ADMIN_HUB_POLL_MS = 10 }; /* of a query that waits for a peer */

struct admin_hub {
    struct presence_source source;
    struct im *im;
    struct im_hub *hub;     /* NULL while it closes */
    struct hashmap remotes; /* address to struct admin_hub_remote */
    LIST_HEAD(, admin_hub_query) queries;
    presence_source_fn changed;
    void *arg;
};

struct admin_hub_remote {
    struct watcher watcher;
    struct admin_hub *owner;
    struct wheel_timer expiry;
};

struct admin_hub_query {
    struct presence_source_query query;
    struct admin_hub *owner;
    struct hub_read read;
    struct wheel_timer poll;
    LIST_ENTRY(admin_hub_query) entry;
    struct presence_state *states[];
};

static struct presence_state *admin_hub_remote_state(const struct watcher *w)
{
    return watcher_access(w) & PEER_STATE_PRESENCE ? watcher_state(w) : NULL;
}

static void admin_hub_remote_changed(struct watcher *w, unsigned changes)
{
    const struct admin_hub *h = CONTAINER_OF(w, struct admin_hub_remote, watcher)->owner;
    (void)changes;
    if (h->changed && watcher_is_remote(h->hub, watcher_presentity(w)))
        h->changed(h->arg, watcher_presentity(w), admin_hub_remote_state(w), true);
}

static void admin_hub_remote_free(struct admin_hub_remote *r)
{
    wheel_cancel(loop_wheel(loop_current()), &r->expiry);
    watcher_stop(&r->watcher);
    free(r);
}

static void admin_hub_remote_expired(struct wheel_timer *timer, void *arg)
{
    struct admin_hub_remote *r = arg;
    (void)timer;
    (void)hashmap_remove(&r->owner->remotes, watcher_presentity(&r->watcher));
    admin_hub_remote_free(r);
}

/* Starts or prolongs the watcher of a peer's user. Returns NULL for a local user. */
static struct watcher *admin_hub_watcher(struct admin_hub *h, struct span user)
{
    if (!watcher_is_remote(h->hub, user))
        return NULL;
    struct admin_hub_remote *r = hashmap_find(&h->remotes, user);
    if (!r) {
        r = mem_zeroed(1, sizeof(*r));
        r->owner = h;
        r->expiry = (struct wheel_timer){.expired = admin_hub_remote_expired, .arg = r};
        r->watcher = (struct watcher){.subscriber = im_domain(h->im),
                                      .changed = admin_hub_remote_changed,
                                      .is_resumed = true,
                                      .is_approved = true};
        (void)hashmap_set(&h->remotes, user, r);
        watcher_start(h->hub, &r->watcher, user);
    }
    loop_timer_after(loop_current(), &r->expiry, PRESENCE_SOURCE_WATCH_MS);
    return &r->watcher;
}

static void admin_hub_watch(struct presence_source *source, struct span user)
{
    struct watcher *w = admin_hub_watcher(CONTAINER_OF(source, struct admin_hub, source), user);
    if (w)
        admin_hub_remote_changed(w, 0);
}

/* Adds the peers' users, and ends the query once each watcher has an answer or has timed out.
 */
static void admin_hub_complete(struct wheel_timer *timer, void *arg)
{
    struct admin_hub_query *q = arg;
    bool is_waiting = false;

    for (size_t i = 0; q->owner->hub && i < q->query.count; i++) {
        const struct watcher *w = admin_hub_watcher(q->owner, span_text(q->query.users[i]));
        if (!w)
            continue;
        struct presence_state *state = admin_hub_remote_state(w);
        is_waiting = is_waiting || !watcher_state(w);
        presence_state_unref(q->states[i]);
        q->states[i] = state ? presence_state_ref(state) : NULL;
    }
    if (is_waiting) {
        loop_timer_after(loop_current(), timer, ADMIN_HUB_POLL_MS);
        return;
    }
    wheel_cancel(loop_wheel(loop_current()), timer);
    LIST_REMOVE(q, entry);
    q->query.done(q->query.arg, q->owner->hub ? q->states : NULL);
    for (size_t i = 0; i < q->query.count; i++)
        presence_state_unref(q->states[i]);
    free(q);
}

static void admin_hub_read_done(struct hub_read *read)
{
    struct admin_hub_query *q = CONTAINER_OF(read, struct admin_hub_query, read);
    admin_hub_complete(&q->poll, q);
}

static void admin_hub_read(struct presence_source *source,
                           const struct presence_source_query *query)
{
    struct admin_hub_query *q = mem_zeroed(1, sizeof(*q) + query->count * sizeof(void *));

    q->query = *query;
    q->owner = CONTAINER_OF(source, struct admin_hub, source);
    q->poll = (struct wheel_timer){.expired = admin_hub_complete, .arg = q};
    q->read = (struct hub_read){.users = query->users,
                                .count = query->count,
                                .states = q->states,
                                .done = admin_hub_read_done};
    LIST_INSERT_HEAD(&q->owner->queries, q, entry);
    hub_read_start(q->owner->hub, &q->read);
}

static void admin_hub_local_changed(void *arg, struct span user, struct presence_state *state)
{
    const struct admin_hub *h = arg;
    h->changed(h->arg, user, state, false);
}

static void admin_hub_follow(struct presence_source *source, presence_source_fn changed,
                             void *arg)
{
    struct admin_hub *h = CONTAINER_OF(source, struct admin_hub, source);
    const struct im_hub_observer observer = {.state_changed = admin_hub_local_changed,
                                             .arg = h};

    h->changed = changed;
    h->arg = arg;
    im_hub_observe(h->hub, changed ? &observer : NULL);
}

struct presence_source *admin_hub_open(struct im *im)
{
    struct admin_hub *h = mem_zeroed(1, sizeof(*h));

    h->source = (struct presence_source){admin_hub_read, admin_hub_follow, admin_hub_watch};
    h->im = im;
    h->hub = im_hub_open(im, loop_current());
    return &h->source;
}

void admin_hub_close(struct presence_source *source, void (*closed)(void *arg), void *arg)
{
    void *remote = NULL;

    if (!source) {
        closed(arg);
        return;
    }
    struct admin_hub *h = CONTAINER_OF(source, struct admin_hub, source);
    for (size_t at = 0; hashmap_next(&h->remotes, &at, NULL, &remote);)
        admin_hub_remote_free(remote);
    hashmap_done(&h->remotes);
    im_hub_close(STEAL(h->hub), closed, arg);
    for (struct admin_hub_query *q = LIST_FIRST(&h->queries), *next = NULL; q; q = next) {
        next = LIST_NEXT(q, entry);
        admin_hub_complete(&q->poll, q);
    }
    free(h);
}
