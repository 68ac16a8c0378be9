/* SPDX-License-Identifier: Apache-2.0 */
/* Converts the names that administrators give to the bare JIDs of accounts.
 *
 * Threads: the admin loop for functions that take a call; any thread for the others. */
#pragma once

#include "presenced/store/v1/store.pb-c.h"
#include "proto/rpc/rpc_call.h"

struct object_error;
struct statedb_view;

/* Copies the cluster's domain into the call's arena. NULL before `cluster init`. */
const char *directory_account_domain(struct rpc_call *call);

/* The address of the user whom a name means (directory_home_resolve()), or else the address
 * that it spells, in the call's arena. Notes it for the audit record. On error, fails the call
 * and returns NULL. */
const char *directory_account_jid(struct rpc_call *call, const char *text);

/* The same for several users, in order. */
char **directory_account_jids(struct rpc_call *call, char *const *texts, size_t count);

/* Like directory_account_jid(), but also fails the call if the user has no account here. */
const char *directory_account_existing(struct rpc_call *call, const char *text);

/* The same, but a peer's user is accepted too. */
const char *directory_account_colleague(struct rpc_call *call, const char *text);

/* For the address of a peer's user: directory_home_text(), and the warning of a command that
 * has acted only in this cluster. Otherwise "". */
char *directory_account_elsewhere(struct rpc_call *call, const char *address);
char *directory_account_warning(struct rpc_call *call, const char *address);

/* Fails the call with NOT_FOUND. The error names the home of a peer's user, or has the hint. */
void directory_account_fail_missing(struct rpc_call *call, const char *address,
                                    const char *hint);

/* Fails the call after the store has refused a change of the account. */
void directory_account_fail_refused(struct rpc_call *call, const char *address,
                                    const Store__Result *result);

/* Returns the address, which may be NULL. If it is a guest's, fails the call, says that a guest
 * has no `what`, and returns NULL. */
const char *directory_account_unless_guest(struct rpc_call *call, const char *address,
                                           const char *what);

/* The address for an account that is to be created as NAME or NAME@DOMAIN; one with that
 * address may exist already. NULL if the text is invalid, or is another name of some user. */
const char *directory_account_new(const struct statedb_view *view, struct arena *arena,
                                  const char *text, struct object_error *ret_error);

/* The address that NAME or NAME@DOMAIN spells in one domain, served or not. On error, returns
 * NULL and a static error text. */
const char *directory_account_in_domain(struct arena *arena, const char *domain,
                                        const char *text, const char **ret_wrong);

/* The address that a text spells, in a served domain or else the default one; or NULL. */
const char *directory_account_spelled(const struct statedb_view *view, struct arena *arena,
                                      const char *text, struct object_error *error);

/* As directory_account_jid(), for a removal. The address of a removed user never means another
 * user. Nor does an erasure take an address for the user ID in its local part. */
const char *directory_account_to_remove(struct rpc_call *call, const char *text, bool erases);

/* An address that the room lists, one at a component or another server, or that of a user here
 * or at a peer. On error, fails the call. */
const char *directory_account_room_member(struct rpc_call *call, const char *room,
                                          const char *text);

/* Whether a user or a team can be given this role, or "none". If not, it fails the call. */
bool directory_account_accepts_role(struct rpc_call *call, const char *name);
