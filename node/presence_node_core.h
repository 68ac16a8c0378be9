/* SPDX-License-Identifier: Apache-2.0 */
/* The state of a running node, for presence_node.c and node_hooks.c. */
#pragma once

#include "admin/core/admin_hooks.h"
#include "base/event/atomic_cell.h"
#include "node/node_rejoin.h"
#include "node/node_report.h"
#include "node/presence_node.h"
#include "node/thread/service_thread.h"
#include "node/xmpp/c2s/c2s.h"

enum node_phase {
    NODE_WAITING, /* for the replica, or for `cluster init` */
    NODE_OPENING, /* the workers are starting */
    NODE_SERVING,
    NODE_VOTING, /* the running state of a witness */
    NODE_STOPPING,
};

struct presence_node {
    const struct node_config *config;
    const char *version;
    struct atomic_cell phase;    /* enum node_phase; set by the main thread, read by admin */
    struct atomic_cell stall_ms; /* set by the monitor, read by the cluster thread */
    enum presence_node_exit exit;
    bool was_ready; /* the replica has caught up once */
    struct node_rejoin rejoin;
    bool has_lost_secret; /* formation.secret_file has become unusable */
    struct node_report report;
    uint64_t started_ms;

    struct loop *main;
    struct node_monitor *watch;
    struct node_health *health;
    struct stop_watchdog *watchdog; /* NULL until the node stops */
    struct wheel_timer session_teardown_end, debug_end, quorum_wait;
    bool is_cluster_closed, is_replica_closed;
    struct pool *pool;
    struct tls_context *tls[C2S_LISTENER_COUNT];
    struct cluster *cluster;
    struct replica *replica;
    struct admin_hooks hooks;
    struct admin_server *admin;

    struct credentials *credentials;
    struct auth_service *admin_auth;   /* for the admin loop; created at its first login */
    struct presence_source *admin_hub; /* for the admin loop; opened at its first use */
    struct worker_set *workers;
    struct web_server *web;
    struct sip_server *sip;
    struct calendar_thread *calendar;
    struct pws_server *pws;
    struct service_thread_set web_threads;
    struct service_thread_set hub_threads; /* those that call into the workers */
    struct strbuf listener_warning; /* from web, pws and sip; constant once they are open */
    unsigned front_end_count;       /* worker set and web server, while closing */
    struct node_jobs *jobs;         /* NULL unless serving */
};

static inline enum node_phase node_phase_of(const struct presence_node *node)
{
    return (enum node_phase)atomic_cell_get(&node->phase);
}
