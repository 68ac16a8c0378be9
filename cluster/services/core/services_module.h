/* SPDX-License-Identifier: Apache-2.0 */
/* A module is one feature's table of gRPC methods, object hooks, checks, job types and
 * background work. Any member may be empty.
 *
 * The admin server registers the list of all modules (admin/admin_methods.c), so the code that
 * walks the list depends on none of them. */
#pragma once

#include <stddef.h>

#include "cluster/services/core/check_report.h"
#include "proto/rpc/rpc_typed.h"

struct services_context;
struct job_type;
struct object_hooks;

struct services_module {
    /* In addition to the standard methods of each object kind. */
    const struct rpc_method *methods;
    size_t method_count;
    const struct object_hooks *hooks;
    size_t hook_count;
    const struct check_report_family *checks;
    size_t check_count;
    bool checks_witness; /* the checks run on a witness too */
    const struct job_type *const *job_types;
    size_t job_type_count;
    /* Called before the admin loop runs; may set timers on that loop. Returns the module's
     * state. */
    void *(*open)(struct services_context *services);
    /* Called on the admin loop: cancels timers and starts no new work. The loop keeps running
     * until every services_context_hold() is released and every proposal is answered. */
    void (*close)(void *state);
    /* Called after the loop has ended. */
    void (*free)(void *state);
};

/* Initializers. A row of the methods is an ADMIN_METHOD(). */
#define SERVICES_METHODS(array)   .methods = (array), .method_count = COUNT_OF(array)
#define SERVICES_HOOKS(array)     .hooks = (array), .hook_count = COUNT_OF(array)
#define SERVICES_CHECKS(array)    .checks = (array), .check_count = COUNT_OF(array)
#define SERVICES_JOB_TYPES(array) .job_types = (array), .job_type_count = COUNT_OF(array)

/* Sets the process's list of modules, which must be static. Call it before any thread that uses
 * modules starts. A repeated call with the same list does nothing. */
void services_module_register(const struct services_module *const *list, size_t count);

/* The nth registered module, or NULL after the last. Threads: any. */
const struct services_module *services_module_at(size_t n);

/* The state that the module's open() returned. */
void *services_module_state(const struct services_context *services,
                            const struct services_module *module);

/* Opens the modules in the order of the list; closes and frees them in reverse order. */
void services_module_open_all(struct services_context *services);
void services_module_close_all(struct services_context *services);
void services_module_free_all(struct services_context *services);
