/* SPDX-License-Identifier: Apache-2.0 */
/* Joining: how a node that belongs to no cluster gets into one: it makes a key, shows its token
 * to any node of the cluster (admission.h), and keeps what it is given (nodecert.h).
 *
 * Cluster's thread. */
#pragma once

#include "cluster/cluster_types.h"
#include "cluster/nodecert.h"

/* Who wants in; borrowed until done. */
struct joining_self {
    struct loop *loop;
    const char *data_dir;
    uint64_t node_id;
    const char *node_name;
    const char *const *addresses;
    size_t address_count;
    uint16_t port;
    struct cluster_clients clients;
    bool is_witness;
    const char *kind; /* may be NULL */
    const char *version;
};

struct joining; /* opaque */

/* Asks on behalf of join, and fills its rc, domain, why and hint. done is called once, never
 * from inside: cert is what is on disk now, its owner's to take by STEAL-like copy; NULL when
 * it failed. *ret_joining is there until then. */
void joining_start(const struct joining_self *self, struct cluster_join *join,
                   void (*done)(struct cluster_join *join, struct nodecert *cert, void *arg),
                   void *arg, struct joining **ret_joining);

/* Gives up: done follows on a later turn. */
void joining_cancel(struct joining *j);
