/* SPDX-License-Identifier: Apache-2.0 */
/* Maintains this node's credentials and its row in the node table.
 *
 * The first node creates the CA and puts it in the store. A node with the store signs its own
 * certificate, initially and after two thirds of each lifetime; a joining node is signed by the
 * node that admits it (joining.h). At each start the node updates its addresses, port and
 * version in the table if they changed.
 *
 * When the CA is replaced (AuthorityPut; ADR 14), each node that applies the change trusts
 * both. Once all nodes have applied it, or after an hour, they get certificates from the new
 * CA. After another hour the old CA is no longer trusted and connections that used it must
 * reconnect. A node that was down all that time can no longer connect: remove it and join it as
 * a new node.
 *
 * Plain data of the cluster thread. */
#pragma once

#include <stdbool.h>

#include "base/util/strbuf.h"
#include "cluster/join/joining.h"
#include "cluster/pki/nodecert.h"
#include "presenced/store/v1/store.pb-c.h"
#include "replication/raft/proposal.h"

struct authority_node;
struct links;
struct replica;

struct identity {
    const struct joining_self *self;
    struct replica *replica;
    struct nodecert cert;
    bool is_there;             /* cert is set */
    int64_t from_s, renewal_s; /* valid from, and due for renewal */
    int64_t failed_s;          /* time of a failed renewal; 0: none was needed */
    struct proposal proposal;  /* AuthorityPut or NodePut */
    bool is_proposed;
};

/* Loads what is on disk and hands it to the links. Returns 0 also when there is nothing. */
int identity_open(struct identity *i, const struct joining_self *self, struct replica *replica,
                  struct links *links, struct strbuf *why);
void identity_done(struct identity *i);

bool identity_is_known(const struct identity *i);

/* Does the work that is due. row is this node's, or NULL if there is none yet. known_index: the
 * last log entry that all other nodes have applied. */
void identity_look(struct identity *i, const Store__NodeRow *row, uint64_t known_index,
                   bool is_leader, struct links *links);

/* Adopts the credentials from a join, which are already on disk. */
int identity_take(struct identity *i, struct nodecert *cert, struct links *links,
                  struct strbuf *why);

/* Signs a node's key with the store's CA and fills in ret_cert except for the key. Returns 0;
 * ERR_INVALID: the request cannot be signed; ERR_TLS: the CA is damaged. why gets a
 * sentence. */
int identity_certify(const Store__AuthorityRow *row, const struct authority_node *node,
                     struct span request, struct nodecert *ret_cert, struct strbuf *why);
