/* SPDX-License-Identifier: Apache-2.0 */
/* Remote domains: domains served by an external component that is connected to one or more
 * nodes. A struct remote_domain is one such connection. The settings `component.DOMAIN` define
 * the domains (replication/read/routing.h).
 *
 * A domain hashes to a worker like a user does, and on every node that worker knows which nodes
 * have a connection. The connection on the lowest node id is active and receives messages,
 * requests and subscriptions; the others are standbys. Presence is sent by each node to its own
 * connection, as it is to sessions.
 *
 * Archived messages and subscription stanzas reach a connection through the log, so they can
 * come from any node and arrive only once committed (component_queue.h). Stanzas for an
 * unreachable domain are refused with remote-server-timeout. Messages from a connection to
 * local users are stored like any others (remote_input.h).
 *
 * A peer cluster has a connection, too, under its key (im_peer_key()) and only for outbound
 * transient stanzas. Only IQs bounce while it has none (node/peering/peering_link.h).
 *
 * Threads: the domain's worker; remote_domain_each() from any thread. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"
#include "presenced/live/v1/live.pb-c.h"
#include "presenced/peering/v1/peering.pb-c.h"

struct remote_domain;
struct im;
struct im_worker;
struct actor_msg;
struct packet;
struct presence;

enum {
    REMOTE_DOMAIN_NODES_MAX = 8, /* nodes with a connection for one domain */
    REMOTE_DOMAIN_OPS_MAX =
        256, /* inbound stanzas in progress (remote_input.h); then the connection waits */
};

/* Callbacks of a connection's protocol side. They must not close the connection reentrantly. */
struct remote_domain_frontend {
    /* reason: NULL, or why a packet from this connection bounced (frontend.h). */
    void (*packet)(void *arg, const struct packet *p, const char *reason);
    void (*presence)(void *arg, const struct presence *p);
    void (*window)(void *arg, bool is_open);
    void (*replaced)(void *arg); /* by a newer connection to this node; close this one */
    /* A peer's presence for local users, on whichever node it arrived. May be NULL. */
    void (*received)(void *arg, const Peering__Presence *presence);
    /* Some node may have missed a peer's presence, or lost a probe for it. May be NULL. */
    void (*missed)(void *arg);
};

/* Calls each() for every remote domain, connected or not, until it returns false. */
void remote_domain_each(const struct im *im, bool (*each)(struct span domain, void *arg),
                        void *arg);

struct remote_domain *remote_domain_open(struct im_worker *w, struct span domain,
                                         const struct remote_domain_frontend *frontend,
                                         void *arg);
void remote_domain_close(struct remote_domain *g);

/* Calls received() if this worker has the peer's connection. */
void remote_domain_show(struct im_worker *w, uint64_t peer, const Peering__Presence *presence);

/* Routes a stanza from the connection; p is borrowed. The sender must be in the connection's
 * domain. Messages may go to local users and to other connections. */
void remote_domain_send(struct remote_domain *g, struct packet *p);
void remote_domain_send_presence(struct remote_domain *g, struct presence *p);

/* The queue that orders the connection's stanzas; NULL while the worker is closing. */
struct remote_input_queue *remote_domain_input(struct remote_domain *g);

/* Sends the server's own reply to a remote entity; p is borrowed. */
void remote_domain_answer(struct im_worker *w, struct packet *p);

/* Sends a PACKET_RELAYED over a peer's link, after that log entry; p is borrowed. */
void remote_domain_relay(struct im_worker *w, uint64_t peer, struct packet *p,
                         uint64_t after_index);

/* The active node for the domain of a JID; 0 if it is unreachable. */
uint64_t remote_domain_where(const struct im_worker *w, struct span address);

/* Handles an actor message from this node to a remote JID. */
void remote_domain_take(struct im_worker *w, struct span to, const struct actor_msg *n);
/* Sends a node's connection the presence of a user of this worker that the contact may see. */
void remote_domain_introduce(struct im_worker *w, uint64_t node, struct span user,
                             struct span contact);
/* Handles a note about connections from another node. */
void remote_domain_received(struct im_worker *w, uint64_t from, const Live__Note *note);
/* The live stream to a node has begun anew, so notes to it may have been lost. Sends it the
 * list of connections that are open here, and calls missed() on the nodes with a peer's
 * connection. */
void remote_domain_notify(struct im_worker *w, uint64_t to);
/* Another node, and with it its connections, was lost or has returned. */
void remote_domain_peers_changed(struct im_worker *w);
void remote_domain_done(struct im_worker *w);
