/* SPDX-License-Identifier: Apache-2.0 */
/* Chooses redirect targets for clients from the users' home nodes (placement.h) and the nodes'
 * client addresses. Redirects are advisory: a client that ignores them is served where it
 * connects.
 *
 *   a second server for a web service's client:       redirect_choose()
 *   before login, when the client names its user:     redirect_homes()    home, then backup
 *   failover target for when this node fails:         redirect_failover_target()   XEP-0198
 * location
 *
 * Plain data; redirect_read() reads the store, the rest is pure. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/util/span.h"
#include "base/util/strbuf.h"
#include "cluster/ha/placement.h"

struct statedb_view;

enum { REDIRECT_ADDRESS_SIZE = 254, REDIRECT_NAME_SIZE = 64 };

struct redirect_node {
    uint64_t id;
    char name[REDIRECT_NAME_SIZE];
    char address[REDIRECT_ADDRESS_SIZE];
    uint16_t port;     /* with STARTTLS; 0: none */
    uint16_t tls_port; /* with direct TLS; 0: none */
};

struct redirect {
    uint64_t self;
    struct placement placement;
    struct redirect_node nodes[PLACEMENT_NODES_MAX]; /* nodes that clients can reach */
    size_t count;
};

/* self: this node's id. Returns 0, or an error without changing anything. Repeat it after a
 * NODE feed row. */
int redirect_read(const struct statedb_view *view, uint64_t self,
                  struct redirect *ret_redirect);

/* Another node that serves the user and has this kind of port, or NULL. key: the bare JID or,
 * while that is unknown, any value that differs between clients. */
const struct redirect_node *redirect_choose(const struct redirect *s, struct span key,
                                            bool is_direct_tls);

/* The failover target: the user's home or else the backup, if that is another node and alive.
 * Otherwise as above. */
const struct redirect_node *redirect_failover_target(const struct redirect *s, struct span user,
                                                     bool is_direct_tls);

/* The node to use now and its backup. Returns how many there are; 0 if there is no choice. */
size_t redirect_homes(const struct redirect *s, struct span user,
                      const struct redirect_node *ret_nodes[2]);

/* The nodes that serve clients now, starting with this one if it does; all nodes if none is
 * known to serve. Returns the count. */
size_t redirect_open(const struct redirect *s,
                     const struct redirect_node *ret_nodes[PLACEMENT_NODES_MAX]);

/* Adds host:port, as in XEP-0198 and RFC 6120, 4.9.3.19. */
void redirect_format(const struct redirect_node *node, bool is_direct_tls, struct strbuf *out);

/* Adds a node's name for places that cannot take an IP address, such as SRV records: its client
 * address if that is a host name, otherwise NAME.DOMAIN. */
void redirect_host(const char *name, const char *address, const char *domain,
                   struct strbuf *out);
