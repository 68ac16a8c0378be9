/* SPDX-License-Identifier: Apache-2.0 */
/* Admin API: the one table of methods, {path, types, role, handler}, behind every face.
 *
 * Handlers run on the admin loop. They change things only by commands through the replica,
 * read by read.h, hash passwords on the pool, and ask the node by admin_hooks.h. */
#pragma once

#include <stdint.h>

#include "proto/rpc/rpc_call.h"
#include "proto/rpc/rpc_table.h"

struct admin_hooks;
struct cluster;
struct loop;
struct node_config;
struct pool;
struct replica;
struct statedb_view;

/* The handlers' context; all borrowed. */
struct admin_api {
    const struct node_config *node;
    const struct admin_hooks *hooks;
    struct replica *replica;
    struct cluster *cluster; /* NULL: a node without links */
    struct pool *pool;
    struct pool
        *check_pool;   /* checks wait for other servers; logins must not wait behind them */
    struct loop *loop; /* the admin loop */
    const char *version;
    uint64_t started_ms;                     /* monoclock */
    uint64_t started_us;                     /* wall clock, then: a jump of the clock shows */
    uint16_t admin_port;                     /* as bound */
    uint64_t call_count;                     /* open; kept by the server */
    uint64_t hold_count;                     /* admin_api_hold() */
    void (*released)(struct admin_api *api); /* the server's: the last hold has ended */
    void **module_states;                    /* admin_module.h */
};

/* Background work holds the admin loop open while it waits for another thread. */
void admin_api_hold(struct admin_api *api);
void admin_api_release(struct admin_api *api);

/* Of a call. */
struct admin_api *admin_api_of(const struct rpc_call *call);

/* Whether `cluster init` has been applied here. */
bool admin_api_is_initialised(const struct admin_api *api);

/* The cluster's domain into the call's arena; NULL before `cluster init`. */
const char *admin_api_domain(struct rpc_call *call);

/* Whether this node knows users and sessions; on a witness the call is failed. */
bool admin_api_has_people(struct rpc_call *call);

/* The same, and the cluster is initialised. */
bool admin_api_has_directory(struct rpc_call *call);

/* A user as an administrator writes it (address, or user ID), completed and prepared, in the
 * call's arena. NULL after the call has been failed. */
const char *admin_api_user(struct rpc_call *call, const char *text);

/* The same of several, in their order. */
char **admin_api_users(struct rpc_call *call, char *const *texts, size_t count);

/* admin_api_user() when there is such a user; else the call has failed, too. */
const char *admin_api_account(struct rpc_call *call, const char *text);

/* admin_api_user() without a call: returns NULL and a constant sentence. */
const char *admin_api_user_of(const struct statedb_view *view, struct arena *arena,
                              const char *text, const char **ret_wrong);

/* The same within one domain, whether or not the cluster serves it. */
const char *admin_api_user_in(struct arena *arena, const char *domain, const char *text,
                              const char **ret_wrong);
