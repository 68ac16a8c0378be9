/* SPDX-License-Identifier: Apache-2.0 */
/* The presence of remote contacts, at peer clusters and federated domains, for a hub's
 * watchers. A remote server sends presence to each subscriber separately, so it is kept for
 * each pair of local user and contact, and composed like the sessions of a local user.
 *
 * A new pair probes the contact if the user is subscribed (RFC 6121, 4.3). A server need not
 * answer for a contact who is offline, so that is assumed after HUB_CONTACT_ANSWER_MS.
 *
 * For a peer's user, the pair also holds a lease at the home (presentity.h), which answers with
 * the composed state and the user's access. That state replaces the resources. A home of an
 * earlier release answers without either. All hubs and nodes share the lease, so none ends it.
 *
 * Threads: the local user's worker. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/util/span.h"
#include "base/util/strbuf.h"

struct hub_link;
struct im_worker;
struct presence;
struct presence_state;

enum {
    HUB_CONTACT_ANSWER_MS = 2000,
    HUB_CONTACT_RESOURCES_MAX = 16, /* of one contact; further ones are ignored */
};

/* The name of a pair among the names of presentities: contact, a space, user. */
void hub_contact_add_key(struct strbuf *out, struct span contact, struct span user);
/* The user of such a name; empty for the name of a local presentity. */
struct span hub_contact_user_of(struct span key);

struct hub_contact_hooks {
    /* Returns false if the user may not probe the contact now. */
    bool (*probe)(struct im_worker *w, struct span user, struct span contact);
    void (*lease)(struct im_worker *w, struct span user, struct span contact, bool has_lamp);
    /* Gets the contact's available resources, oldest first, and returns a reference. */
    struct presence_state *(*compose)(struct presence *const *resources, size_t count);
    /* access: enum peer_state_access. */
    void (*report)(const struct hub_link *link, struct span key, struct presence_state *state,
                   uint32_t access);
};

/* hooks must outlive the link. */
void hub_contact_watch(struct hub_link *link, struct span key, bool is_watched,
                       const struct hub_contact_hooks *hooks);
/* A watched pair has a busy lamp, so the home follows its calls also while it is signed out. */
void hub_contact_add_lamp(struct hub_link *link, struct span key);
void hub_contact_stop_all(struct hub_link *link);

/* Whether a hub watches the contact for this user. Both are bare JIDs. */
bool hub_contact_is_watched(const struct im_worker *w, struct span user, struct span contact);

/* Takes any presence that is delivered to the user. */
void hub_contact_received(struct im_worker *w, struct span user, struct presence *p);

/* The user's roster or block list has changed: probes the contacts that could not be probed
 * before. Returns whether the link has contacts of this user. */
bool hub_contact_reauthorize(struct hub_link *link, struct span user);

/* Probes all contacts at a peer again. */
void hub_contact_probe_peer(struct im_worker *w, uint64_t peer);
/* A peer is unreachable, so its users are offline; or it has a new link. */
void hub_contact_peer_changed(struct im_worker *w, uint64_t peer, bool is_lost);
