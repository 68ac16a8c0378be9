/* SPDX-License-Identifier: Apache-2.0 */
/* PEP towards contacts on other servers (XEP-0163, 4.2 to 4.3.4).
 *
 * The leader records the available resources of each contact whose presence a user is
 * subscribed to, with their entity capabilities. Events and last items go to the resources with
 * a +notify interest. Without such presence they go to the bare JID, and a resource whose
 * capabilities cannot be verified gets all of them. A new leader probes the contacts again.
 *
 * Threads: the service's worker. */
#pragma once

#include "base/util/hashmap.h"
#include "node/federation/federation_context.h"
#include "node/im/core/packet.h"

enum {
    FEDERATION_PEP_CONTACTS_MAX = 200000, /* pairs of a user and a contact; the excess and */
    FEDERATION_PEP_RESOURCES_MAX = 16,    /* a contact with more resources are not filtered */
    FEDERATION_PEP_WAITING_MAX = 1000,    /* capabilities requests */
    FEDERATION_PEP_ANSWER_MS = 5000,
};

struct federation_pep_wait;

struct federation_pep_resource {
    char *address;
    char *caps; /* the ID in the cache; NULL: it has announced none, and wants no events */
    uint64_t heard_ms; /* its last presence */
};

struct federation_pep_contact {
    struct federation_pep_resource *resources;
    size_t count;
    bool is_incomplete; /* it had too many resources */
};

/* Initialize context; zero the rest. */
struct federation_pep {
    struct federation_context *context;
    struct hashmap contacts; /* keyed by user, NUL, the contact's bare JID */
    struct federation_pep_wait *waits;
    size_t wait_count;
};

/* Records presence from another server. A resource that is new, or has new capabilities, is
 * sent the user's last items. */
void federation_pep_presence(struct federation_pep *pep, const Peering__Presence *presence);

/* The user has approved the subscription of a bare JID, which gets the last items. */
void federation_pep_granted(struct federation_pep *pep, struct span user, struct span to);

/* Call several times a second. The answers to capabilities requests arrive at any node, and
 * reach this one through the cache of xmpp_caps.h. */
void federation_pep_tick(struct federation_pep *pep);

/* Calls send() with a copy of the event for each recipient. */
void federation_pep_address(const struct federation_pep *pep, const struct packet *event,
                            void (*send)(const struct packet *event, void *arg), void *arg);

/* The two bare JIDs in a key of `contacts`. */
void federation_pep_split_key(struct span key, struct span *ret_user, struct span *ret_contact);

/* Forgets all presence. It can be used again. */
void federation_pep_done(struct federation_pep *pep);

/* Whether the leader records the contact's presence for the user, a bare JID. Works on any
 * node. */
bool federation_pep_follows(const struct federation_context *c, struct span user,
                            struct span contact);
