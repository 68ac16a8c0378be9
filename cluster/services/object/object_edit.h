/* SPDX-License-Identifier: Apache-2.0 */
/* One validated change of a configuration object: field rules, references, the kind's own hook,
 * then operations in a batch. The gRPC handlers and bulk jobs both go through here.
 *
 *     struct object_edit edit = {.view = view, .arena = &arena, .batch = &batch, .kind = kind,
 *                                .former = stored, .object = changed, .role = RPC_ROLE_ADMIN};
 *     if (!object_edit_stage(&edit)) report(&edit.error); else edit.op->is_required = false;
 *
 * Threads: any. */
#pragma once

#include "cluster/services/object/object_batch.h"
#include "cluster/services/object/object_store.h"
#include "proto/rpc/rpc_effect.h"

struct directory_name_preview;
struct services_context;
struct password_hash;
struct node_config;
struct rpc_call;

struct object_edit {
    const struct statedb_view *view;
    struct arena *arena; /* for texts that are put into the object */
    struct object_batch *batch;
    const struct object_kind *kind;
    const void *former; /* as stored; NULL: the object is created */
    void *object;       /* new, or a changed object_value_clone() of former; NULL: delete */
    const struct password_hash *password; /* a new password, hashed; or NULL */
    enum rpc_role role;                   /* of the administrator */
    const struct node_config *node;       /* for a change through the API; else NULL */
    bool is_sync;                         /* an LDAP sync or SCIM makes the change */
    bool is_undo; /* the fields are former values, so a rename changes no others */
    const struct directory_name_preview *preview; /* a dry run's earlier renames; or NULL */

    /* Results. */
    Store__ObjectOp *op;        /* the operation on the object itself */
    const char *notice;         /* for the reply; NULL: none */
    const char *warning;        /* for the reply or a job's report; NULL: none */
    struct rpc_effect *effects; /* the same for the API; add with OBJECT_EDIT_EFFECT() */
    struct object_error error;
};

/* As RPC_EFFECT(). Assign the text that it returns to `notice` or `warning`. */
#define OBJECT_EDIT_EFFECT(edit, kind, hint, ...)                                              \
    rpc_effect_add(&(edit)->effects, (edit)->arena, RPC_EFFECT_##kind, hint, __VA_ARGS__)

/* Per-kind overrides. Any function may be NULL. */
struct object_hooks {
    const struct object_kind *kind;
    /* Replace object_store_read() and object_store_list(). */
    int (*read)(const struct statedb_view *view, struct span name, struct arena *arena,
                void *ret_object);
    int (*list)(const struct statedb_view *view, struct span after, object_store_fn each,
                void *arg);
    /* Serves a List call that has a search text. Admin loop. */
    void (*search)(struct rpc_call *call);
    /* Replaces the API's error for a name that read did not find. */
    void (*explain)(const struct statedb_view *view, struct span name, struct arena *arena,
                    struct object_error *ret_error);
    const char *key_field; /* the list's sort key, if not "name"; audit records show it */
    /* Adapts the defaults of an object that the API creates to the cluster. */
    void (*preset)(struct object_edit *edit);
    /* Runs before the field rules, except for a deletion. May fill in the object, or return
     * false with edit->error set. */
    bool (*prepare)(struct object_edit *edit);
    /* Runs after the field rules. Makes further checks, calls object_edit_put(), and may add
     * operations after that. Returns false with edit->error set and nothing added. */
    bool (*stage)(struct object_edit *edit);
    /* After stage, for a change through the API that another server must accept first. It calls
     * object_rpc_proceed(), now or later, and may change the batch until then. Admin loop. */
    void (*approve)(struct rpc_call *call, struct object_edit *edit);
    /* Adds computed fields to an object that the API returns. Admin loop. */
    void (*complete)(struct services_context *services, void *object, struct arena *arena);
    /* After a change through the API is applied. It ends the call, now or later, with
     * object_rpc_reply(). Admin loop; the edit lives as long as the call. */
    void (*committed)(struct rpc_call *call, const struct object_edit *edit);
    /* Adds the changes of the objects that name a user by address. to NULL: it is removed. */
    void (*follow_user)(const struct statedb_view *view, struct object_batch *batch,
                        const char *from, const char *to);
    /* Replaces the Delete handler. */
    void (*remove)(struct rpc_call *call, const void *object);
};

/* The hooks that a registered module (services_module.h) has for the kind. Never NULL. */
const struct object_hooks *object_edit_hooks(const struct object_kind *kind);

/* Adds the change to the batch, or adds nothing and returns false. */
bool object_edit_stage(struct object_edit *edit);

/* The plain create, replace, rename or delete; sets edit->op and returns true. For stage hooks.
 */
bool object_edit_put(struct object_edit *edit);

/* object_store_read() and object_store_list() with the kind's hooks: they work for users too.
 */
int object_edit_read(const struct statedb_view *view, const struct object_kind *kind,
                     struct span name, struct arena *arena, void *ret_object);
#define OBJECT_EDIT_READ(view, kind, name, arena, ret_object)                                  \
    object_edit_read(view, &(kind), name, arena, OBJECT_RET(kind, ret_object))
int object_edit_list(const struct statedb_view *view, const struct object_kind *kind,
                     struct span after, object_store_fn each, void *arg);

/* Whether the edit changes nothing, so that it need not be staged. */
bool object_edit_is_unchanged(const struct object_edit *edit);
