/* SPDX-License-Identifier: Apache-2.0 */
/* The context of the cluster's services and of all admin API handlers, and helpers for
 * handlers. The admin server owns it.
 *
 * Modules and handlers run on the admin loop. They change state only by proposing commands to
 * the replica, read through read.h, and hash passwords on the thread pool. */
#pragma once

#include <stdint.h>

#include "base/event/atomic_cell.h"
#include "proto/rpc/rpc_call.h"
#include "proto/rpc/rpc_table.h"

struct admin_hooks;
struct cluster;
struct loop;
struct message;
struct node_config;
struct pool;
struct replica;
struct statedb_view;

/* All pointers are borrowed. */
struct services_context {
    const struct node_config *node;
    const struct admin_hooks *hooks; /* for handlers in admin; opaque in this layer */
    struct replica *replica;
    struct cluster *cluster; /* NULL on a node without links */
    struct pool *pool;
    /* Checks wait for other servers; logins must not wait behind them. */
    struct pool *check_pool;
    struct atomic_cell check_cancel; /* nonzero at shutdown; ends a check's wait for a server */
    struct loop *loop;               /* the admin loop */
    const char *version;
    uint64_t started_ms; /* monoclock */
    uint64_t started_us; /* wall clock */
    uint16_t admin_port; /* as bound */
    uint64_t call_count; /* open calls; maintained by the server */
    uint64_t hold_count; /* services_context_hold() */
    void (*released)(
        struct services_context *services); /* set by the server; the last hold has ended */
    /* Set by the server. Names the default listeners that could not be opened; "" if none. */
    const char *(*listener_warning)(const struct services_context *services);
    /* Set by the server; see services_propose_await_workers(). False: no worker is serving. */
    bool (*await_workers)(const struct services_context *services, struct message *done);
    void **module_states; /* services_module.h */
};

/* Background work holds the admin loop open while it waits for another thread. */
void services_context_hold(struct services_context *services);
void services_context_release(struct services_context *services);

/* The context of a call. */
struct services_context *services_context_of(const struct rpc_call *call);

/* replica_view() of the replica that serves a call. */
const struct statedb_view *services_context_view(const struct rpc_call *call);

/* Whether `cluster init` has been applied here. */
bool services_context_is_initialised(const struct services_context *services);

/* Whether this node has users and sessions. On a witness it fails the call. */
bool services_context_has_users(struct rpc_call *call);

/* The same, and also requires an initialised cluster. */
bool services_context_has_directory(struct rpc_call *call);

/* The key after which a page of a list begins: the page token, or for the first page the last
 * key that can precede the prefix. Empty for the start of the list. In the call's arena. */
struct span services_context_page_start(struct rpc_call *call, const char *token,
                                        const char *prefix);
