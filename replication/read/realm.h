/* SPDX-License-Identifier: Apache-2.0 */
/* Classifies a JID as local, served by a component (XEP-0114), or remote, which is unreachable
 * without server-to-server federation. Used by the state machine and the IM core.
 *
 * Pure: depends only on the state. Threads: any. */
#pragma once

#include "base/util/span.h"

struct statedb_view;

enum realm {
    REALM_OURS,      /* of a domain of the cluster */
    REALM_COMPONENT, /* of a domain with a setting REALM_SETTING */
    REALM_ELSEWHERE,
};

/* The setting `component.DOMAIN` holds the secret of the component that serves the domain. */
#define REALM_SETTING "component."
enum {
    REALM_DOMAIN_MAX = 128 - sizeof(REALM_SETTING)
}; /* what a setting's name has room for */

/* The domain of an address, bare or full, or the address itself when it is one. */
struct span realm_domain(struct span address);

/* Whether the cluster serves a prepared domain: the default one (own), or one with a domain
 * object. Returns 1 or 0; or ERR_STORAGE. */
int realm_serves(const struct statedb_view *view, struct span own, struct span domain);

/* own: the cluster's default domain. Returns an enum realm; or ERR_STORAGE or ERR_CORRUPT. */
int realm_of(const struct statedb_view *view, struct span own, struct span address);
