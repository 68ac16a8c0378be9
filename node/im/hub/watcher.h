/* SPDX-License-Identifier: Apache-2.0 */
/* Watchers (RFC 2778): follow the composed presence of a user from a hub's loop. All
 * watchers of a local presentity share one state, so a front end can render it once.
 *
 * The presentity's roster and block list authorize a watcher. A subscriber without permission
 * causes a subscription request (RFC 6121, 3.1) and is pending until the presentity answers.
 * A remote presentity (hub_contact.h) needs a local subscriber, whose roster authorizes it.
 * A peer's policies can admit a lamp, or a watcher with is_approved, without that. Such a
 * watcher is active, with an unknown state, until the peer has answered or
 * HUB_CONTACT_ANSWER_MS have passed. A watcher follows a presentity that moves between
 * clusters.
 *
 * Threads: the hub's loop. Callbacks are asynchronous, and may stop any watcher. */
#pragma once

#include "base/util/list.h"
#include "base/util/span.h"
#include "proto/presence/presence_state.h"

struct im_hub;
struct watcher_group;

enum watcher_permission {
    WATCHER_ACTIVE,
    WATCHER_PENDING,
    WATCHER_BLOCKED,  /* polite blocking: report it as active; the state is offline */
    WATCHER_REJECTED, /* the request was denied, or the subscription was cancelled */
    WATCHER_NO_USER,  /* the presentity or the subscriber is unknown or disabled */
};

enum watcher_change {
    WATCHER_CHANGED_STATE = 1 << 0, /* also when it is first known */
    WATCHER_CHANGED_PERMISSION = 1 << 1,
    WATCHER_CHANGED_ROSTER = 1 << 2, /* only with wants_roster */
};

/* Embed it, zeroed, and fill in the first part. */
struct watcher {
    /* Bare JID; borrowed until watcher_stop(). Empty: a trusted watcher, always active. */
    struct span subscriber;
    void (*changed)(struct watcher *w, unsigned changes); /* enum watcher_change */
    bool is_resumed;   /* after a failover: do not send the subscription request again */
    bool wants_roster; /* report changes of the presentity's roster and pending requests */
    bool is_approved;  /* needs no roster entry and sends no request; blocking still applies */
    bool is_lamp;

    /* Private to the hub. */
    bool is_asking, awaits_home, has_moved;
    enum watcher_permission permission; /* valid from watcher_start() on */
    struct watcher_group *group;
    LIST_ENTRY(watcher) entry;
};

/* Starts watching and sets the permission. If watcher_state() is NULL afterwards, changed()
 * follows once it is known. Call watcher_stop() whatever the permission is. */
void watcher_start(struct im_hub *hub, struct watcher *w, struct span presentity);
void watcher_stop(struct watcher *w); /* harmless if it is not started */

/* The state that the watcher may see: the composed state if it is active, otherwise offline.
 * NULL while it is not known yet. Borrowed until the next change; equal pointers mean equal
 * states for as long as the caller holds a reference. */
struct presence_state *watcher_state(const struct watcher *w);
struct span watcher_presentity(const struct watcher *w);

/* What the home of a peer's user allows (enum peer_state_access); otherwise 0. */
uint32_t watcher_access(const struct watcher *w);

/* Whether the bare JID is at a peer cluster or a federated domain. */
bool watcher_is_remote(const struct im_hub *hub, struct span address);
