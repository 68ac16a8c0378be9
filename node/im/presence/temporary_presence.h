/* SPDX-License-Identifier: Apache-2.0 */
/* Temporary presence subscriptions, the watcher's side: a session follows the presence of a
 * local user or a peer's user without a roster item (docs/integrate/temporary-presence.md).
 *
 * The subscriptions are part of the live record, so they survive a resumption on another node.
 * For each one, the session probes the presentity at intervals; that renews a lease there
 * (presentity.h). The presentity answers each probe, and each change, with all its available
 * resources and an end marker. The client is sent only the difference from the previous list,
 * so a lost update is repaired by the next one.
 *
 * Threads: the user's worker. */
#pragma once

#include <stdint.h>

#include "base/util/hashmap.h"
#include "base/util/span.h"

struct im_worker;
struct presence;
struct session;

enum {
    TEMPORARY_PRESENCE_REFRESH_MS = 60000,
    TEMPORARY_PRESENCE_RETRY_MS = 10000,    /* of a probe that has no answer */
    TEMPORARY_PRESENCE_ADDRESS_MAX = 512,   /* bytes of a presentity's JID */
    TEMPORARY_PRESENCE_RESOURCES_MAX = 256, /* of one presentity; the excess is not shown */
};

/* A worker's state. */
struct temporary_presence {
    struct hashmap timers; /* by the ids of sessions with subscriptions */
};

void temporary_presence_close(struct im_worker *w);

/* Whether the feature is on, and this bare JID can be a presentity. */
bool temporary_presence_is_possible(const struct im_worker *w, struct span presentity);

/* Starts or renews a subscription, and sends the client the current presence. Beyond the user's
 * limit, it gets a presence error instead. */
void temporary_presence_subscribe(struct session *s, struct span presentity);
/* SPAN_NONE: ends all subscriptions of the session. */
void temporary_presence_unsubscribe(struct session *s, struct span presentity);

/* Call after a resumption: continues the subscriptions that another node has served. */
void temporary_presence_resumed(struct session *s);

/* A resource of a presentity, or its end marker, for the session p->to. */
void temporary_presence_receive(struct im_worker *w, struct presence *p);
/* Probes again for the sessions of a user; SPAN_NONE: of all users. */
void temporary_presence_refresh(struct im_worker *w, struct span user);
/* A peer cluster is unreachable, so its users become unavailable; or it has a new link. */
void temporary_presence_peer_changed(struct im_worker *w, uint64_t peer, bool is_lost);
