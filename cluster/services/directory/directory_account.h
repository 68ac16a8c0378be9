/* SPDX-License-Identifier: Apache-2.0 */
/* Converts the names that administrators give to the bare JIDs of accounts.
 *
 * Threads: the admin loop for functions that take a call; any thread for the others. */
#pragma once

#include "proto/rpc/rpc_call.h"

struct statedb_view;

/* Copies the cluster's domain into the call's arena. NULL before `cluster init`. */
const char *directory_account_domain(struct rpc_call *call);

/* Converts a JID or user ID from an administrator to a normalized bare JID in the call's arena.
 * On error, fails the call and returns NULL. */
const char *directory_account_jid(struct rpc_call *call, const char *text);

/* The same for several users, in order. */
char **directory_account_jids(struct rpc_call *call, char *const *texts, size_t count);

/* Like directory_account_jid(), but also fails the call if the user does not exist. */
const char *directory_account_existing(struct rpc_call *call, const char *text);

/* Like directory_account_jid() without a call. On error, returns NULL and a static error text.
 */
const char *directory_account_resolve(const struct statedb_view *view, struct arena *arena,
                                      const char *text, const char **ret_wrong);

/* The same within one domain, whether or not the cluster serves it. */
const char *directory_account_in_domain(struct arena *arena, const char *domain,
                                        const char *text, const char **ret_wrong);
