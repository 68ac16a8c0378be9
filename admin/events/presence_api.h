/* SPDX-License-Identifier: Apache-2.0 */
/* PresenceService (presence.proto), and what the event stream shares with it.
 *
 * Threads: the admin loop. */
#pragma once

#include "admin/events/presence_source.h"
#include "cluster/services/core/services_module.h"
#include "presenced/admin/v1/presence.pb-c.h"

extern const struct services_module presence_api_module;

/* NULL while the node is starting or stopping. */
struct presence_source *presence_api_source(const struct services_context *services);
/* Fails a call for that reason. */
void presence_api_fail_unavailable(struct rpc_call *call);

/* The addresses of the named users, in the call's arena; "" for a name that nobody has. On an
 * error it fails the call and returns NULL. */
const char **presence_api_resolve(struct rpc_call *call, char *const *names, size_t count);

/* The result borrows from both arguments. state may be NULL. */
Admin__UserPresence presence_api_describe(const char *user, const struct presence_state *state);
