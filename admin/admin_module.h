/* SPDX-License-Identifier: Apache-2.0 */
/* An area of administration (directory, LDAP, OAuth, ...) plugs into the admin server with one
 * table: its gRPC methods, object hooks, checks and background work. Any member may be empty.
 */
#pragma once

#include <stddef.h>

#include "admin/object/object_edit.h"
#include "admin/system/admin_check.h"
#include "proto/rpc/rpc_table.h"

struct admin_api;

struct admin_module {
    /* Beyond those that each kind of object has. */
    const struct rpc_method *methods;
    size_t method_count;
    const struct object_hooks *hooks;
    size_t hook_count;
    const struct admin_check_family *checks;
    size_t check_count;
    /* Before the admin loop runs; it may set timers on api->loop. Returns the module's state.
     */
    void *(*open)(struct admin_api *api);
    /* On the admin loop: cancels timers and starts nothing new. The loop runs on until every
     * admin_api_hold() is released and every proposal is answered. */
    void (*close)(void *state);
    /* After the loop has ended. */
    void (*free)(void *state);
};

/* Initializers. ADMIN_METHOD("JobService", "Get", job_request, job, VIEWER, job_api_get). */
#define ADMIN_METHOD(service, method, in_, out_, role_, handle_)                               \
    {                                                                                          \
        .path = "/presenced.admin.v1." service "/" method,                                     \
        .in = &presenced__admin__v1__##in_##__descriptor,                                      \
        .out = &presenced__admin__v1__##out_##__descriptor, .kind = RPC_KIND_UNARY,            \
        .role = RPC_ROLE_##role_, .handle = (handle_)                                          \
    }
#define ADMIN_METHODS(array)                                                                   \
    .methods = (array), .method_count = sizeof(array) / sizeof((array)[0])
#define ADMIN_HOOKS(array)  .hooks = (array), .hook_count = sizeof(array) / sizeof((array)[0])
#define ADMIN_CHECKS(array) .checks = (array), .check_count = sizeof(array) / sizeof((array)[0])

/* The nth module, or NULL after the last. Threads: any. */
const struct admin_module *admin_module_at(size_t n);

/* Never NULL. Threads: any. */
const struct object_hooks *admin_module_hooks(const struct object_kind *kind);

/* What the module's open() returned. */
void *admin_module_state(const struct admin_api *api, const struct admin_module *module);

/* For the admin server. All methods (admin_methods_table, modules, object kinds), in the arena.
 */
struct rpc_table admin_module_methods(struct arena *arena);
void admin_module_open_all(struct admin_api *api);
void admin_module_close_all(struct admin_api *api);
void admin_module_free_all(struct admin_api *api);
