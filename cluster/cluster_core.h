/* SPDX-License-Identifier: Apache-2.0 */
/* Private to cluster*.c. */
#pragma once

#include "cluster/cluster.h"
#include "cluster/ha/failover_driver.h"
#include "cluster/ha/leases.h"
#include "cluster/ha/member_cache.h"
#include "cluster/ha/state_repair.h"
#include "cluster/join/cert_renewal.h"
#include "cluster/join/formation.h"
#include "cluster/link/link_context.h"
#include "cluster/link/link_forward.h"
#include "cluster/live/live_link.h"
#include "cluster/transfer/checkpoint_pull.h"
#include "cluster/transfer/file_service.h"
#include "cluster/transfer/log_retention.h"
#include "replication/replica.h"

struct cluster {
    struct cluster_config config;
    struct join_client_self self;
    char *texts[7 + CLUSTER_ADDRESSES_MAX]; /* strings that config and self point to */
    const char *addresses[CLUSTER_ADDRESSES_MAX];
    struct loop *loop;
    bool is_started;
    struct shared_ref nodes;
    uint16_t port;
    struct link_forward forward;

    /* Cluster thread only. */
    struct replica *replica;
    struct links *links;
    struct link_context service;
    struct file_service files;
    struct cert_renewal identity;
    struct node_view view;
    struct member_cache book;
    struct cluster_report own; /* this node's last report */
    struct live_link live;
    struct voters voters;
    struct leases leases;
    struct failover_driver standings;
    struct replica_group asked;  /* lent to replica_look() */
    struct replica_group group;  /* its last result */
    uint64_t digest_index;       /* for the next one */
    uint64_t commit_index;       /* as of the last check */
    struct join_client *joining; /* NULL: no join in progress */
    struct formation formation;
    struct checkpoint_pull pull;
    struct state_repair repair;
    struct log_retention retention;
    struct wheel_timer look, look_overdue, leave_end;
    uint64_t judged_index; /* of the last divergence logged */
    bool is_closing;
    bool is_duplicate; /* a member has refused this node as one */
    uint64_t opened_ms;
    uint64_t leaving_ms; /* when shutdown began; 0: not yet */
};

/* Replaces the status that cluster_nodes() returns. */
void cluster_publish(struct cluster *c);

/* Starts unattended formation, if it is configured. */
void cluster_join_open_formation(struct cluster *c);

/* Starts a clean stop. Call cluster_leave_step() after each later answer of replica_look(). */
void cluster_leave_begin(struct cluster *c);
void cluster_leave_step(struct cluster *c);

/* For links_events; arg is the cluster. */
enum link_server_verdict cluster_judge(uint64_t node_id, void *arg);
enum link_server_verdict cluster_judge_compare(const Link__Hello *hello, void *arg);
/* Puts this node's history into its next Hello, and notes the nodes that have diverged. */
void cluster_judge_state_history(struct cluster *c);
/* Acts on another node's verdict on this one. rc: from links_events.changed. */
void cluster_judge_refused(struct cluster *c, uint64_t peer, int rc);
