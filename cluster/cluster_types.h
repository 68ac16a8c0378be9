/* SPDX-License-Identifier: Apache-2.0 */
/* The types that cluster.h shares with the modules it is made of. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/mailbox.h"
#include "base/span.h"
#include "base/strbuf.h"
#include "cluster/jointoken.h"
#include "cluster/parcel.h"
#include "replication/membership.h"

struct cluster_report;
struct loop;

enum {
    CLUSTER_NODES_MAX = 64, /* removed ones too */
    CLUSTER_NAME_SIZE = 64,
    CLUSTER_GROUP_SIZE = 129,
    CLUSTER_ADDRESS_SIZE = 46,
    CLUSTER_ADDRESSES_MAX = 8,
    CLUSTER_TEXT_SIZE = 160,
};

enum { CLUSTER_LIVE_MAX = 3 * 1024 * 1024 }; /* bytes of one message: a frame holds more */

/* Where clients reach a node. */
struct cluster_clients {
    const char *address; /* IP; "": nowhere */
    uint16_t xmpp_port;  /* with STARTTLS; 0: none */
    uint16_t xmpps_port; /* with direct TLS; 0: none */
};

struct cluster_config {
    const char *data_dir; /* cluster/ is made in it: the node's key and certificate */
    uint64_t node_id;
    const char *node_name;
    const char *address;          /* to listen on; NULL: the first of these */
    const char *const *addresses; /* where others reach it */
    size_t address_count;
    uint16_t port; /* 0: the kernel's choice */
    struct cluster_clients clients;
    bool is_witness;
    const char *kind; /* static: "central" or "telephony"; other kinds are refused */
    const char *version;
    /* Adds what the upper floors know (sessions, trouble, threads that stand still); on the
     * cluster's thread. */
    void (*look)(struct cluster_report *report, void *arg);
    void (*closed)(void *arg); /* after cluster_close() */
    void *arg;
};

struct cluster_live {
    /* Our stream to a node begins: it knows nothing of ours. epoch: which life of the node. */
    void (*opened)(uint64_t to, uint64_t epoch, void *arg);
    /* A node's stream to us begins anew, before its first message; epoch: which life of it. */
    void (*began)(uint64_t from, uint64_t epoch, void *arg);
    /* There is no way to or from a node any more (is_refused: its machine answers and nobody
     * listens there: the process is gone); the next sign of it is opened() or began(). */
    void (*lost)(uint64_t node, bool is_refused, void *arg);
    /* One message; borrowed for the call. */
    void (*received)(uint64_t from, struct span message, void *arg);
    void *arg;
};

/* Live messages on their way: one object, several messages, that comes back. Embed it. */
struct cluster_post {
    struct message message; /* must stay first; the cluster's until returned */
    struct loop *home;      /* outlives it */
    uint64_t to;            /* node id; 0: every node that has an open stream */
    struct strbuf parcel;   /* parcel_add(&parcel, PARCEL_LIVE, message) for each message */
    bool wants_taken;       /* come back when another node has it, not when it is on its way */
    /* On home, once, with the parcel as it was. is_taken: another node has everything in it.
     * False: no other node can be reached, or the stream to one broke before it said so
     * (opened() will follow, or lost()); or nobody asked (wants_taken). */
    void (*returned)(struct cluster_post *p, bool is_taken, void *owner);
};

/* Embed it, fill in the first part. */
struct cluster_join {
    struct message message; /* the cluster's until joined() */
    struct loop *home;
    char addresses[CLUSTER_ADDRESSES_MAX][CLUSTER_ADDRESS_SIZE]; /* of any node of it */
    size_t address_count;
    uint16_t port;
    struct jointoken token;
    /* On home: rc 0 and the domain; or why not, and what to do: sentences for people. */
    void (*joined)(struct cluster_join *join, void *owner);

    int rc;
    struct strbuf domain, why, hint; /* released by cluster_join_done() */
};
