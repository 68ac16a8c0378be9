/* SPDX-License-Identifier: Apache-2.0 */
/* Finds whom a SUBSCRIBE, or an entry of its list, wants to watch. */
#pragma once

#include "cluster/services/directory/directory_home.h"
#include "node/sip/core/sip_incoming.h"

/* Lives in the request's arena. */
struct sip_presentity {
    struct span address; /* a prepared bare address; empty: nobody */
    struct span line;    /* the number by which a lamp names the user, else empty */
    bool is_local;
    struct directory_home home; /* has a peer for a peer's user */
};

/* The names are those of sip_target.h. With the event `dialog`, the URI may also be a number;
 * of a shared line it gives the first user. With `presence`, it may be a federated address. */
struct sip_presentity sip_presentity_find(struct sip_incoming *request,
                                          const struct sip_msg_uri *uri);
