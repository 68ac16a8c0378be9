/* SPDX-License-Identifier: Apache-2.0 */
/* Resolves the host names of gateways, incoming ACLs and trunk destinations and stores their
 * addresses, so that admission never waits for DNS and all nodes admit the same sources.
 *
 * New names are resolved when their object is saved. The leader resolves all names again every
 * minute; while no DNS server answers, the stored addresses stay. Threads: the admin loop. */
#pragma once

#include "cluster/services/object/object_edit.h"

struct services_context;

/* The distinct names that the objects use, in lower case, in the arena. Any thread. */
struct phone_resolver_names {
    char **at;
    size_t count;
};
struct phone_resolver_names phone_resolver_names(const struct statedb_view *view,
                                                 struct arena *arena);

/* Resolves the names that have no address yet. done is called exactly once, possibly before
 * this returns, with one name that still has none, or NULL. */
typedef void (*phone_resolver_done_fn)(const char *unresolved, void *arg);
void phone_resolver_run(struct services_context *services, phone_resolver_done_fn done,
                        void *arg);

/* The `committed` hook of the kinds that hold host names. */
void phone_resolver_committed(struct rpc_call *call, const struct object_edit *edit);

/* The module's open, close and free. */
void *phone_resolver_open(struct services_context *services);
void phone_resolver_close(void *state);
void phone_resolver_free(void *state);
