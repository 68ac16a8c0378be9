/* SPDX-License-Identifier: Apache-2.0 */
/* Presentity (RFC 2778): composes a user's presence when a session or publication has changed,
 * and passes it on. XMPP contacts see the publications as one more resource, whose negative
 * priority keeps messages away from it; a call or meeting also shows in the other resources
 * (occupation.h). Hubs get the composed state of the users they watch.
 *
 * A temporary watcher (temporary_presence.h) holds a lease, which its probes renew. It gets the
 * list of all available resources after each probe and each change; the list is empty unless
 * presentity_permission() admits it. A peer's hub (hub_contact.h) holds such a lease from the
 * resource PRESENTITY_RESOURCE, and gets the composed state (peer_state.h) in place of the
 * list.
 *
 * Every node composes for its own watchers. A user without publications and watchers costs one
 * lookup.
 *
 * Threads: the user's worker. */
#pragma once

#include <stdint.h>

#include "base/event/mailbox.h"
#include "base/event/wheel.h"
#include "base/util/hashmap.h"
#include "base/util/span.h"
#include "base/util/strbuf.h"
#include "node/im/hub/watcher.h"
#include "presenced/store/v1/store.pb-c.h"

struct im;
struct im_worker;
struct presence;

#define PRESENTITY_RESOURCE "published" /* no session can bind it */

#define PRESENTITY_LAMP_ID "lamp" /* of a hub's probe for a busy lamp */

/* A worker's users to compose at the end of the loop iteration. Zeroed is ready. */
struct presentity_queue {
    struct strbuf users; /* NUL-terminated bare JIDs */
    struct message turn;
};

enum {
    PRESENTITY_LEASE_MS = 90000,     /* a lease lasts between this and twice this */
    PRESENTITY_LEASES_MAX = 1000000, /* per worker; further probes are only answered */
};

/* The temporary watchers of a worker's users. Zeroed is ready. */
struct presentity_leases {
    struct hashmap users; /* bare JID to its watchers */
    size_t count;
    struct wheel_timer sweep;
};

/* What the store permits a subscriber (bare JID; empty: a trusted watcher). is_approved: it
 * needs no roster entry. Also REJECTED if it has not sent a request yet. Any thread. */
enum watcher_permission presentity_permission(const struct im *im, struct span presentity,
                                              struct span subscriber, bool is_approved);

/* The same for a presentity at a peer cluster or a federated domain, by the subscriber's own
 * roster, unless its home has approved. Any thread. */
enum watcher_permission presentity_remote_permission(const struct im *im,
                                                     struct span presentity,
                                                     struct span subscriber, bool is_approved);

/* Probes a remote presentity for a subscriber of this worker, if that is permitted. */
bool presentity_probe_remote(struct im_worker *w, struct span subscriber,
                             struct span presentity);

/* Takes or renews a hub's lease at the home of a peer's user. */
void presentity_lease_remote(struct im_worker *w, struct span subscriber,
                             struct span presentity, bool has_lamp);

/* Composes the available resources of a remote presentity, oldest first. Returns a reference.
 */
struct presence_state *presentity_compose_remote(struct presence *const *resources,
                                                 size_t count);

/* What a colleague without a subscription sees of a user of this worker. Returns a reference,
 * or NULL if the user appears offline. */
struct presence_state *presentity_public_state(struct im_worker *w, struct span user);

/* Handles temporary presence, or a temporary probe, to a user of this worker. */
void presentity_take_temporary(struct im_worker *w, struct presence *p);
void presentity_close(struct im_worker *w);

/* Schedules composition, so intermediate states of one iteration are never shown. */
void presentity_changed(struct im_worker *w, struct span user);
/* The same for all users with a session or a publication, after a setting has changed. */
void presentity_all_changed(struct im_worker *w);

/* Call for each row of the change feed. */
void presentity_feed_row(struct im_worker *w, const Store__FeedRow *row);
/* The same after a change of one of the user's directory groups. */
void presentity_group_changed(struct im_worker *w, struct span user, bool has_new_roster);
