/* SPDX-License-Identifier: Apache-2.0 */
/* Links: all that a node has to do with the other nodes of its cluster on port 7500.
 *
 * Each node dials each other one (link.h) and is dialed by it (linkserver.h). What A sends to
 * B travels on A's connection; B's answers to A's calls come back there too, in the other
 * direction, so that small messages never queue behind bulk.
 *
 * Who calls says where it is to be dialed, and is: so a node that has moved, or that this one
 * has never heard of, is answered before the node table tells of it.
 *
 * A node that is new has no credentials yet: its port is open and turns everybody away, until
 * links_set_credentials() says who we are. From then on it lets in every node that the
 * cluster's CA vouches for, but those that links_events.is_removed knows; whom it dials is
 * what links_set_peers() says.
 *
 * Threads: the loop's own thread only (or before it runs). */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/loop.h"
#include "base/tlspem.h"
#include "cluster/link.h"
#include "cluster/linkserver.h"

struct links; /* opaque */

enum { LINKS_PEERS_MAX = 64 };

/* None but is_removed and is_lost is called from inside of links_*(). */
struct links_events {
    /* One message of another node; borrowed for the call. */
    void (*received)(uint64_t from, enum parcel_channel channel, struct span message,
                     void *arg);
    /* Our link to a node came up, went down, or could not be made (each try tells). Down:
     * what was sent may be lost. rc is UV_ECONNREFUSED only when the machine answers and
     * nobody listens there, and ERR_FOREIGN only when the cluster has gone on without us; why
     * ends a sentence, for people. */
    void (*changed)(uint64_t peer, bool is_up, int rc, const char *why, void *arg);
    /* Whether a node was of the cluster once: nobody gets in by its id any more. May be
     * NULL. */
    bool (*is_removed)(uint64_t node_id, void *arg);
    /* Whether such a node was given up for lost, and is to end. May be NULL. */
    bool (*is_lost)(uint64_t node_id, void *arg);
    void (*closed)(void *arg); /* after links_close(); may be NULL */
};

struct links_config {
    struct loop *loop;
    const char *address;          /* IP literal to listen on */
    uint16_t port;                /* 0: the kernel's choice */
    const char *product;          /* "presenced 1.2.3"; borrowed until closed() */
    const char *kind;             /* as in linkhello_self; likewise */
    const char *const *addresses; /* where other nodes reach this one; likewise */
    size_t address_count;
    /* What upper floors serve to the other nodes, with LINKSERVER_ROLE_NODE, or to one that
     * joins, with LINKSERVER_ROLE_GUEST; the caller's id is call->caller.node_id. May be NULL;
     * what it points to is borrowed until closed(). */
    const struct rpc_table *table;
    void *context; /* for its handlers */
    const struct links_events *events;
    void *arg;
    uint32_t ping_ms, silent_ms; /* 0: nodeclient.h's */
};

struct links_peer {
    uint64_t id;
    const char *const *addresses; /* none: dialed only while it calls us */
    size_t address_count;         /* at most DIAL_ADDRESSES_MAX */
    uint16_t port;
};

/* Returns 0, or why the port cannot be had. */
int links_open(const struct links_config *config, struct links **ret_links);

/* Ends all links; calls that are open end as UNAVAILABLE. It frees itself. NULL is fine. */
void links_close(struct links *l);

uint16_t links_port(const struct links *l);

/* Who we are (the certificate says it) and whom to trust, for connections from now on.
 * Returns 0; ERR_TLS or ERR_DENIED (not a node's certificate) and why: nothing has changed. */
int links_set_credentials(struct links *l, const struct tlspem *pem, struct strbuf *ret_why);

/* Ends the connections that others have to us: who may comes back at once. */
void links_cut_callers(struct links *l);

/* Which life of the node this is, once that is known; said on connections from now on. */
void links_set_epoch(struct links *l, uint64_t epoch);

/* All nodes but us, who may be among them; at most LINKS_PEERS_MAX. Who is no longer there is
 * no longer dialed, and no change is told of it, but while it calls us: the table of a node
 * that was away does not know whom it needs to catch up. Who was removed is cut off. Borrowed
 * for the call. */
void links_set_peers(struct links *l, const struct links_peer *peers, size_t count);

bool links_is_up(const struct links *l, uint64_t peer);
/* Whether the node has a connection to us, too. */
bool links_is_called_by(const struct links *l, uint64_t peer);

/* Returns 0, ERR_CLOSED (no link), ERR_FULL or ERR_TOO_BIG (link.h). */
int links_send(struct links *l, uint64_t to, enum link_class class, enum parcel_channel channel,
               struct span message);

/* One question to a node (nodecall.h): done is called exactly once, never from inside. */
void links_call(struct links *l, uint64_t to, const char *path, const ProtobufCMessage *request,
                uint32_t deadline_ms, nodecall_done_fn done, void *arg);
