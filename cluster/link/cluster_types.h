/* SPDX-License-Identifier: Apache-2.0 */
/* Types shared by cluster.h and its submodules. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/event/mailbox.h"
#include "base/util/span.h"
#include "base/util/strbuf.h"
#include "cluster/link/link_batch.h"
#include "cluster/pki/join_token.h"
#include "replication/raft/membership.h"

struct cluster_report;
struct loop;
struct node_cert;

enum {
    CLUSTER_NODES_MAX = 64, /* including removed nodes */
    CLUSTER_NAME_SIZE = 64,
    CLUSTER_GROUP_SIZE = 129,
    CLUSTER_SITE_SIZE = 64,
    CLUSTER_ADDRESS_SIZE = 254, /* a host name or an IP address */
    CLUSTER_ADDRESSES_MAX = 8,
    CLUSTER_SEEDS_MAX = 32,
    CLUSTER_TEXT_SIZE = 160,
    CLUSTER_NAME_TROUBLE_SIZE = CLUSTER_ADDRESS_SIZE + CLUSTER_TEXT_SIZE,
};

enum { CLUSTER_LIVE_MAX = 3840 * 1024 }; /* bytes per message; fits in a frame */

/* Where clients reach a node. */
struct cluster_clients {
    const char *address; /* a host name or an IP address; "": none */
    uint16_t xmpp_port;  /* with STARTTLS; 0: none */
    uint16_t xmpps_port; /* with direct TLS; 0: none */
};

/* The cluster settings that this layer needs. */
struct cluster_limits {
    uint64_t copy_rate;                  /* of snapshots, bytes per second; 0: the default */
    uint64_t log_retention_ms;           /* how long the log is kept for an absent node */
    char leader_site[CLUSTER_SITE_SIZE]; /* preferred for the leader; "": none */
};

/* Where some member may listen for links. */
struct cluster_seed {
    char host[256]; /* a host name or an IP address */
    uint16_t port;
};

/* Whether an administrator may initialise or restore an empty node. */
enum cluster_hold {
    CLUSTER_HOLD_GRANTED,
    CLUSTER_HOLD_TOO_EARLY, /* its seeds have not answered yet */
    CLUSTER_HOLD_REFUSED,   /* one of them belongs to a cluster */
};

struct cluster_formation {
    bool is_enabled; /* the process has the secret (base/net/tls_psk.h) */
    char domain[256];
    struct cluster_seed seeds[CLUSTER_SEEDS_MAX]; /* the links use them also without it */
    size_t seed_count;
};

struct cluster_config {
    const char *data_dir; /* holds cluster/, with the node's key and certificate */
    uint64_t node_id;
    const char *node_name;
    char site[CLUSTER_SITE_SIZE]; /* "": none */
    const char *address;          /* to listen on; NULL: the first of `addresses` */
    const char *const *addresses; /* where other nodes reach this one */
    size_t address_count;
    const char *host; /* this node's host name; may be NULL */
    uint16_t port;    /* 0: the kernel's choice */
    struct cluster_clients clients;
    bool is_witness;
    const char *kind; /* static: "central" or "telephony"; other kinds are refused */
    const char *version;
    struct cluster_formation formation;
    /* Adds the upper layers' data to the report (sessions, problems, stalled threads); on the
     * cluster thread. */
    void (*look)(struct cluster_report *report, void *arg);
    /* Reads the current settings; on the cluster thread. May be NULL: all are 0. */
    void (*read_limits)(struct cluster_limits *ret_limits, void *arg);
    /* This node's id was or must be replaced, so its data is outdated; on the cluster thread.
     * May be NULL. */
    void (*replaced)(const char *why, void *arg);
    void (*closed)(void *arg); /* after cluster_close() */
    void *arg;
};

struct cluster_live {
    /* Our stream to a node started; the node has none of our state. epoch: its incarnation. */
    void (*opened)(uint64_t to, uint64_t epoch, void *arg);
    /* A node's stream to us restarted; called before its first message. epoch: its
     * incarnation. */
    void (*began)(uint64_t from, uint64_t epoch, void *arg);
    /* No route to or from a node remains (is_refused: its host refuses connections, so the
     * process is gone). The next event for it is opened() or began(). */
    void (*lost)(uint64_t node, bool is_refused, void *arg);
    /* One message; borrowed for the call. */
    void (*received)(uint64_t from, struct span message, void *arg);
    void *arg;
};

/* A batch of live messages to send, which is returned to the sender. Embed it. */
struct cluster_post {
    struct message message; /* in use until returned() */
    struct loop *home;      /* must outlive the post */
    uint64_t to;            /* node id; 0: every node that has an open stream */
    struct strbuf batch; /* link_batch_add(&batch, LINK_BATCH_LIVE, message) for each message */
    bool wants_taken;    /* return when another node has it, not when it is sent */
    bool wants_all;      /* with wants_taken and to = 0: is_taken means every other full node */
    /* Called once on home, with the batch unchanged. is_taken: another node has all of it.
     * False if no other node is reachable, a stream broke before acknowledging it (opened() or
     * lost() follows), or wants_taken was not set. */
    void (*returned)(struct cluster_post *p, bool is_taken, void *owner);
};

/* A request to join a cluster. Embed it and fill in the first group of fields. */
struct cluster_join {
    struct message message; /* in use until joined() */
    struct loop *home;
    char addresses[CLUSTER_ADDRESSES_MAX][CLUSTER_ADDRESS_SIZE]; /* of any member */
    size_t address_count;
    uint16_t port;
    struct join_token token;
    const struct node_cert *former; /* instead of the token: see cluster/join/rejoin.h */
    bool is_by_secret;              /* or the formation secret */
    /* Called on home: rc 0 and the domain; or an error with a human-readable why and hint. */
    void (*joined)(struct cluster_join *join, void *owner);

    int rc;
    int status;                      /* the member's enum rpc_status */
    struct strbuf domain, why, hint; /* released by cluster_join_done() */
};

static inline void cluster_join_done(struct cluster_join *join)
{
    join_token_done(&join->token);
    strbuf_done(&join->domain);
    strbuf_done(&join->why);
    strbuf_done(&join->hint);
}
