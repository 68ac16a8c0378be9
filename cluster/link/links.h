/* SPDX-License-Identifier: Apache-2.0 */
/* All connections between this node and the other nodes, on port 7500.
 *
 * Each node connects to every other one (link.h) and accepts a connection from it
 * (link_server.h). A's messages to B use A's connection. B's answers to A's calls return on it
 * in the other direction, so small messages never queue behind bulk data.
 *
 * A connecting node announces its addresses and is connected back, so a moved or unknown node
 * is reachable before the node table lists it. A link dials only IP addresses: the announced
 * ones, or the one at which a search (member_search.h) has verified the node. There is a search
 * for each member, for each seed, and for this node's own name.
 *
 * Without credentials the port refuses all but the formation secret. After
 * links_set_credentials() it accepts every node signed by the cluster CA, except those for
 * which links_events.judge gives a refusal. links_set_peers() sets the nodes to connect to.
 *
 * Threads: the loop's own thread only (or before it runs). */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/event/loop.h"
#include "base/net/tls_pem.h"
#include "cluster/link/cluster_types.h"
#include "cluster/link/link.h"
#include "cluster/link/link_server.h"

struct links; /* opaque */

enum { LINKS_PEERS_MAX = 64 };

/* Only judge() may be called from inside links_*(). */
struct links_events {
    /* One message of another node; borrowed for the call. */
    void (*received)(uint64_t from, enum link_batch_channel channel, struct span message,
                     void *arg);
    /* Our link to a node came up, went down, or failed to connect (reported for each attempt).
     * Down: sent messages may be lost. rc is UV_ECONNREFUSED only if the host refused the
     * connection, ERR_REMOVED only if an administrator removed us, ERR_FOREIGN only if the
     * cluster was recovered without us, ERR_EXISTS only if we are a duplicate, and ERR_CORRUPT
     * only if our id was or must be replaced. ERR_DIVERGED: see replication/pair.h. why is a
     * human-readable phrase. */
    void (*changed)(uint64_t peer, bool is_up, int rc, const char *why, void *arg);
    /* Whether the node is still a member. NULL: all are. */
    enum link_server_verdict (*judge)(uint64_t node_id, void *arg);
    /* See link_server_events. May be NULL. */
    enum link_server_verdict (*compare)(const Link__Hello *hello, void *arg);
    void (*closed)(void *arg); /* after links_close(); may be NULL */
};

struct links_config {
    struct loop *loop;
    const char *address;          /* as for listener_open() */
    uint16_t port;                /* 0: the kernel's choice */
    const char *product;          /* "presenced 1.2.3"; borrowed until closed() */
    const char *kind;             /* as in link_hello_self; likewise */
    const char *const *addresses; /* where other nodes reach this one; likewise */
    size_t address_count;
    const char *host;                 /* this node's host name, or NULL; likewise */
    const struct cluster_seed *seeds; /* borrowed for the call */
    size_t seed_count;
    /* Methods of the upper layers, for other nodes (LINK_SERVER_ROLE_NODE) or joining nodes
     * (LINK_SERVER_ROLE_JOINER); the caller's id is call->caller.node_id. May be NULL; what it
     * points to is borrowed until closed(). */
    const struct rpc_table *table;
    void *context; /* for its handlers */
    const struct links_events *events;
    void *arg;
    uint32_t ping_ms, silent_ms; /* 0: the defaults of node_client.h */
};

struct links_peer {
    uint64_t id;
    const char *const *addresses; /* none: dialed only while connected to us */
    size_t address_count;         /* at most DIAL_ADDRESSES_MAX */
    uint16_t port;
    bool is_replaceable; /* after a takeover: it must join again under a new id */
    const char *host;    /* "": none; NULL: not known */
};

/* Returns 0, or the error from opening the port. */
int links_open(const struct links_config *config, struct links **ret_links);

/* Closes all links; open calls end as UNAVAILABLE. The object frees itself. NULL is fine. */
void links_close(struct links *l);

uint16_t links_port(const struct links *l);

/* Sets our certificate and the trusted CAs for new connections. Returns 0; or ERR_TLS or
 * ERR_DENIED (not a node certificate) and why, without changing anything. */
int links_set_credentials(struct links *l, const struct tls_pem *pem, struct strbuf *ret_why);

/* Closes all connections in both directions; authorized nodes reconnect at once. */
void links_reconnect(struct links *l);

/* This node is a duplicate. Ends its links, and has every member refuse it from now on, so that
 * it cannot take the original's place while that restarts. Not from inside an event. */
void links_set_duplicate(struct links *l);

/* See link_server_duplicate() and link_server_removed(). */
const char *links_duplicate(const struct links *l);
const char *links_removed(const struct links *l);

/* Sets this node's epoch, once known, for new connections. */
void links_set_epoch(struct links *l, uint64_t epoch);
/* The same for what it may have committed; copied. */
void links_set_history(struct links *l, const Link__History *history);

/* Sets the nodes to connect to: at most LINKS_PEERS_MAX; this node is ignored if listed. A node
 * no longer listed is dropped without an event, unless it is connected to us: a stale node
 * table may lack the nodes needed to catch up. Removed nodes are disconnected. Borrowed for the
 * call. */
void links_set_peers(struct links *l, const struct links_peer *peers, size_t count);

/* This node's IP addresses: those of the configuration, until its name leads to it at others.
 * Borrowed until the loop's next iteration. */
const char *const *links_own_addresses(const struct links *l, size_t *ret_count);

/* As link_address(). */
const char *links_address(const struct links *l, uint64_t peer, uint16_t *ret_port);

/* Another member has verified that address. It is probed while there is no link to the peer. */
void links_hint(struct links *l, uint64_t peer, const char *address, uint32_t port);

/* Writes what is wrong with a node's name, as a sentence that begins with it; or "". With id 0,
 * the same for the first seed that has a problem. */
void links_name_trouble(const struct links *l, uint64_t id,
                        char ret_text[CLUSTER_NAME_TROUBLE_SIZE]);

/* Whether the last lookup of a member's host name, which must be this one, gave the address. */
bool links_resolves_to(const struct links *l, uint64_t peer, const char *host,
                       const char *address);

bool links_is_up(const struct links *l, uint64_t peer);
/* Whether the node has a connection to us, too. */
bool links_is_called_by(const struct links *l, uint64_t peer);

/* Returns 0, ERR_CLOSED (no link), ERR_FULL or ERR_TOO_BIG (link.h). */
int links_send(struct links *l, uint64_t to, enum link_class class,
               enum link_batch_channel channel, struct span message);

/* One RPC to a node (node_call.h). done is called exactly once, never synchronously. */
void links_call(struct links *l, uint64_t to, const char *path, const ProtobufCMessage *request,
                uint32_t deadline_ms, node_call_done_fn done, void *arg);
