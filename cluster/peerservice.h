/* SPDX-License-Identifier: Apache-2.0 */
/* Peer service: what nodes serve each other on port 7500 beside the messages of their links
 * (links.h): one table of methods. Cluster's thread. */
#pragma once

#include "proto/rpc/rpc_table.h"

struct filedesk;
struct loop;
struct replica;
struct rpc_call;

/* The handlers' context; borrowed. */
struct peerservice {
    struct loop *loop;
    struct replica *replica;
    struct filedesk *files;
    const char *kind; /* of this node; may be NULL */
};

extern const struct rpc_table peerservice_table;

/* Of a call. */
const struct peerservice *peerservice_of(const struct rpc_call *call);
