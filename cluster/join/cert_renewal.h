/* SPDX-License-Identifier: Apache-2.0 */
/* Maintains this node's credentials and its row in the node table.
 *
 * The first node creates the CA and puts it in the store. A node with the store signs its own
 * certificate, initially and after two thirds of each lifetime; a joining node is signed by the
 * node that admits it (join_client.h). At each start the node updates its addresses, port and
 * version in the table if they changed.
 *
 * A replacement of the CA (ADR 14) has steps in the log, and the leader proposes each only once
 * all nodes report that their credentials on disk follow the previous one:
 *
 *   PREPARE  nodes trust the next CA too
 *   SWITCH   they get certificates from it
 *   FINISH   they stop trusting the former CA, and replace their connections
 *   CONFIRM  the replacement is over
 *
 * So a node that is down delays the replacement, and is never locked out.
 *
 * Plain data of the cluster thread. */
#pragma once

#include "base/util/strbuf.h"
#include "cluster/join/join_client.h"
#include "cluster/pki/node_cert.h"
#include "presenced/store/v1/store.pb-c.h"

struct arena;
struct cluster_ca_node;
struct links;
struct replica;
struct statedb_view;

struct cert_renewal {
    const struct join_client_self *self;
    struct replica *replica;
    struct node_cert cert;
    bool has_cert;             /* cert is set */
    int64_t from_s, renewal_s; /* valid from, and due for renewal */
    int64_t failed_s;          /* time of a failed renewal; 0: none was needed */
    uint64_t authority_index;  /* the AuthorityRow.index that `cert` follows */
    bool is_proposed;          /* an AuthorityPut or NodePut */
};

/* Loads the credentials from disk and passes them to the links. Returns 0 even if there are
 * none. */
int cert_renewal_open(struct cert_renewal *i, const struct join_client_self *self,
                      struct replica *replica, struct links *links, struct strbuf *why);
void cert_renewal_done(struct cert_renewal *i);

bool cert_renewal_is_known(const struct cert_renewal *i);

/* Does the work that is due. row is this node's, or NULL if there is none yet. known_index: the
 * lowest authority_index of the other nodes. */
void cert_renewal_look(struct cert_renewal *i, const Store__NodeRow *row, uint64_t known_index,
                       bool is_leader, struct links *links);

/* Fills in a new CA for this cluster, in the arena, which the caller wipes. Returns false if
 * there is no cluster yet. Threads: any. */
bool cert_renewal_new_authority(const struct statedb_view *view, struct arena *arena,
                                Store__AuthorityPut *put);

/* Adopts the credentials from a join, which are already on disk. */
int cert_renewal_take(struct cert_renewal *i, struct node_cert *cert, struct links *links,
                      struct strbuf *why);

/* Signs a node's key with the store's CA and fills in ret_cert except for the key. Returns 0;
 * ERR_INVALID: the request cannot be signed; ERR_TLS: the CA is damaged. why gets an error
 * message. */
int cert_renewal_certify(const Store__AuthorityRow *row, const struct cluster_ca_node *node,
                         struct span request, struct node_cert *ret_cert, struct strbuf *why);
