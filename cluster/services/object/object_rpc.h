/* SPDX-License-Identifier: Apache-2.0 */
/* The gRPC methods that every kind of configuration object has (object.proto). Admin loop only.
 */
#pragma once

#include "cluster/services/object/object_edit.h"
#include "proto/rpc/rpc_call.h"

enum { OBJECT_RPC_METHODS_MAX = 5 };

/* Writes the methods of a kind with an API; returns how many. Their paths are in the arena. */
size_t object_rpc_methods(const struct object_kind *kind, struct arena *arena,
                          struct rpc_method *ret_methods);

/* Ends a call with the object as it is stored now (a deleted one: as it was), without secrets.
 */
void object_rpc_reply(struct rpc_call *call, const struct object_edit *edit);

/* A reply's `notice`, with the call's warning. remark may be NULL. */
char *object_rpc_notice(struct rpc_call *call, const char *remark);

/* Ends object_hooks.approve: proposes the change, or fails the call with the edit's error. */
void object_rpc_proceed(struct rpc_call *call, bool is_approved);

/* Ends a call with the error. */
void object_rpc_fail(struct rpc_call *call, const struct object_error *error);

/* The version in the call's ObjectRequest; 0 if it has none, or another type of request. */
uint64_t object_rpc_version(const struct rpc_call *call);

/* Ends a call with ABORTED. */
void object_rpc_fail_stale(struct rpc_call *call, const struct object_kind *kind,
                           const char *name);

/* Fails the call and returns false if the object has changed since the version (0: any). A
 * later version passes, because this node may lag: the store makes the exact comparison. */
bool object_rpc_check_version(struct rpc_call *call, const struct object_kind *kind,
                              const void *object, uint64_t version);

/* Reads an object for a handler into the call's arena, and checks the version of an
 * ObjectRequest. On error, fails the call and returns NULL. */
void *object_rpc_read(struct rpc_call *call, const struct object_kind *kind, const char *name);
#define OBJECT_RPC_READ(call, kind, name) ((kind##_type *)object_rpc_read(call, &(kind), name))

/* The object that the call's request would store, with the checks of Update if it exists and
 * of Create otherwise. Changes nothing. Fails the call and returns NULL if a check fails. */
const void *object_rpc_try(struct rpc_call *call, const struct object_kind *kind);
#define OBJECT_RPC_TRY(call, kind) ((const kind##_type *)object_rpc_try(call, &(kind)))

/* A copy as the API returns it, without secrets, in the call's arena. */
void *object_rpc_public(struct rpc_call *call, const struct object_kind *kind,
                        const void *object);

/* The size of a page of a list whose default is its maximum. */
size_t object_rpc_page_size(uint32_t requested, size_t max);
