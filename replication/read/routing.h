/* SPDX-License-Identifier: Apache-2.0 */
/* Classifies a JID as local, homed at a peer cluster, served by a component (XEP-0114), or
 * remote, which is unreachable unless XMPP federation is on. Used by the state machine
 * and the IM core.
 *
 * Pure: depends only on the state. Threads: any. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"

struct statedb_view;

enum routing {
    ROUTING_OURS,      /* in a domain of the cluster */
    ROUTING_COMPONENT, /* in a domain that has a ROUTING_SETTING */
    ROUTING_ELSEWHERE,
    ROUTING_PEER, /* see routing_peer() */
};

/* The setting `component.DOMAIN` holds the secret of the component that serves the domain. */
#define ROUTING_SETTING "component."
enum {
    ROUTING_DOMAIN_MAX = 128 - sizeof(ROUTING_SETTING)
}; /* limited by the length of a setting's name */

/* While federation is on, all remote domains are homed at this pseudo-peer. */
enum { ROUTING_FEDERATION = 1 };
#define ROUTING_ANY_DOMAIN "*" /* its name in the directory of home clusters */

/* Whether a domain belongs to the room, upload or pubsub service. own: the default domain. */
bool routing_is_service(struct span own, struct span domain);

/* The domain of a bare or full JID. A domain is returned unchanged. */
struct span routing_domain(struct span address);

/* Whether the cluster serves a prepared domain: the default one (own), or one with a domain
 * object. Returns 1 or 0; or ERR_STORAGE. */
int routing_serves(const struct statedb_view *view, struct span own, struct span domain);

/* own: the cluster's default domain. Returns an enum routing; or ERR_STORAGE or ERR_CORRUPT. */
int routing_of(const struct statedb_view *view, struct span own, struct span address);

/* The peer cluster that is home to a user, a room or a whole domain; or 0. It takes precedence
 * over routing_of(), which looks only at the domain. Callers skip it while there are no peers.
 */
uint64_t routing_peer(const struct statedb_view *view, struct span own, struct span address);
