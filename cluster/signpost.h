/* SPDX-License-Identifier: Apache-2.0 */
/* Signpost: where a client is told to turn to. It joins the homes of the users (placement.h)
 * with the addresses at which the nodes serve clients. All of it is advice: a client that does
 * not take it is served where it comes.
 *
 *     before sign-in, on a node whose users are away:   signpost_detour()  see-other-host
 *     before sign-in, when the client says who it is:   signpost_homes()   home, then backup
 *     for the day when this node is gone:               signpost_refuge()  XEP-0198 location
 *
 * Plain data; signpost_read() reads the store, the rest is pure. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/span.h"
#include "base/strbuf.h"
#include "cluster/placement.h"

struct statedb_view;

enum { SIGNPOST_ADDRESS_SIZE = 46, SIGNPOST_NAME_SIZE = 64 };

struct signpost_node {
    uint64_t id;
    char name[SIGNPOST_NAME_SIZE];
    char address[SIGNPOST_ADDRESS_SIZE];
    uint16_t port;     /* with STARTTLS; 0: none */
    uint16_t tls_port; /* with direct TLS; 0: none */
};

struct signpost {
    uint64_t self;
    struct placement placement;
    struct signpost_node nodes[PLACEMENT_NODES_MAX]; /* that clients can reach */
    size_t count;
};

/* self: the id of this node. Returns 0; or an error, and nothing has changed. Worth doing anew
 * when the feed tells of a NODE. */
int signpost_read(const struct statedb_view *view, uint64_t self,
                  struct signpost *ret_signpost);

/* Whether new clients should be redirected: an administrator has drained this node or failed it
 * over, and another node serves. A node that is healthy again after a failure redirects nobody,
 * even while it waits for the fallback. */
bool signpost_is_away(const struct signpost *s);

/* A node but this one that serves the user and has such a port; NULL when there is none. key:
 * the bare address, or, while nobody knows it, anything that differs between clients. */
const struct signpost_node *signpost_detour(const struct signpost *s, struct span key,
                                            bool is_direct_tls);

/* Where to go when this node is gone: the home, from there the backup; the one that lives. Else
 * as above. */
const struct signpost_node *signpost_refuge(const struct signpost *s, struct span user,
                                            bool is_direct_tls);

/* The node to turn to now and the one that stands in for it. Returns how many there are; none
 * where there is no choice. */
size_t signpost_homes(const struct signpost *s, struct span user,
                      const struct signpost_node *ret_nodes[2]);

/* The nodes that serve clients now, this one first if it does; where none is known to, all.
 * Returns how many. */
size_t signpost_open(const struct signpost *s,
                     const struct signpost_node *ret_nodes[PLACEMENT_NODES_MAX]);

/* Adds host:port, as in XEP-0198 and RFC 6120, 4.9.3.19. */
void signpost_format(const struct signpost_node *node, bool is_direct_tls, struct strbuf *out);
