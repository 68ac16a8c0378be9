/* SPDX-License-Identifier: Apache-2.0 */
/* Client side of a join: generates a key, presents the token to any cluster node
 * (join_server.h) and saves the credentials it receives (node_cert.h).
 *
 * Threads: the cluster thread. */
#pragma once

#include "cluster/link/cluster_types.h"
#include "cluster/pki/node_cert.h"

/* The joining node; borrowed until done. */
struct join_client_self {
    struct loop *loop;
    const char *data_dir;
    uint64_t node_id;
    const char *node_name;
    const char *site; /* "": none */
    const char *const *addresses;
    size_t address_count;
    const struct cluster_seed *seeds; /* for rejoin.h */
    size_t seed_count;
    const char *host; /* its host name; may be NULL */
    uint16_t port;
    struct cluster_clients clients;
    bool is_witness;
    const char *kind; /* may be NULL */
    const char *version;
};

/* The file under self.data_dir (node_file.h) with which a node may join again from anywhere. */
#define JOIN_CLIENT_CONFIRMED "confirmed"

struct join_client; /* opaque */

/* Starts the join and fills in its rc, domain, why and hint. done is called once, never
 * synchronously. cert is the saved credentials, which the callee may move out, or NULL on
 * failure. *ret_joining is valid until then. */
void join_client_start(const struct join_client_self *self, struct cluster_join *join,
                       void (*done)(struct cluster_join *join, struct node_cert *cert,
                                    void *arg),
                       void *arg, struct join_client **ret_joining);

/* Cancels the join; done follows in a later loop iteration. */
void join_client_cancel(struct join_client *j);

/* Returns a finished or refused request to its originating loop. */
void join_client_return(struct cluster_join *join);
