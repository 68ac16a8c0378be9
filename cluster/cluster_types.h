/* SPDX-License-Identifier: Apache-2.0 */
/* The types that cluster.h shares with the modules it is made of. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/mailbox.h"
#include "base/published.h"
#include "base/span.h"
#include "base/strbuf.h"
#include "cluster/failover.h"
#include "cluster/jointoken.h"
#include "cluster/liveness.h"
#include "cluster/parcel.h"
#include "replication/membership.h"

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

/* How a node is; each tells the others twice a second, which renews its lease (liveness.h). */
struct cluster_report {
    uint64_t applied_index, commit_index, term, leader_id, epoch;
    uint64_t behind; /* entries not applied that who has this knew to be committed */
    bool is_ready;
    uint64_t session_count, client_count; /* of these, those with a client */
    uint64_t store_size, disk_free, disk_size, up_seconds;
    uint64_t reached[CLUSTER_NODES_MAX]; /* ids of the nodes that it has a link to */
    size_t reached_count;
    uint64_t check_index, check_hash; /* replication/statecheck.h */
    uint64_t still_ms;                /* a thread it cannot do without has not turned so long */
    uint64_t gone[LIVENESS_GONE_MAX]; /* nodes that it finds gone */
    size_t gone_count;
    bool is_leaving; /* it stops in order: its last word */
    char version[CLUSTER_NAME_SIZE];
    char trouble[CLUSTER_TEXT_SIZE], hint[CLUSTER_TEXT_SIZE]; /* "": all is well */
};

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

struct cluster_node {
    uint64_t id;
    char name[CLUSTER_NAME_SIZE];
    char address[CLUSTER_ADDRESS_SIZE]; /* the first */
    char group[CLUSTER_GROUP_SIZE];
    bool is_witness, is_self;
    bool is_removed;           /* by name; the log still counts it */
    bool is_member, is_voter;  /* of the Raft group, as this node knows it */
    bool is_up;                /* it is this one, or has a link to it */
    bool is_down;              /* the log says so: its users are served elsewhere */
    enum failover_state state; /* what the leader has made of that, and why */
    enum failover_reason state_reason;
    uint64_t state_us;            /* stamp of its last change */
    uint64_t late_ms;             /* what was committed before that is not all applied */
    uint64_t silent_ms;           /* since its last report; UINT64_MAX: none ever */
    int64_t clock_ahead_ms;       /* its wall clock against ours, about */
    char why[CLUSTER_TEXT_SIZE];  /* there is no link */
    struct cluster_report report; /* the last */
};

/* Immutable; a removed node is in it until it has left the Raft group. */
struct cluster_nodes {
    struct published_value value;
    bool is_joined; /* this node has credentials of a cluster, whose table may yet come */
    size_t count;
    struct cluster_node nodes[CLUSTER_NODES_MAX];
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
