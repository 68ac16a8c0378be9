/* SPDX-License-Identifier: Apache-2.0 */
/* The user or the room of a partial restore. If it is gone, it is read from the backup as a
 * removal (removal_save.h), which is stored and then undone like any other. A user returns
 * disabled. */
#pragma once

#include "admin/users/deletion_restore.h"
#include "admin/users/partial_access.h"
#include "proto/rpc/rpc_call.h"
#include "replication/apply/removal/removal_save.h"
#include "replication/snapshot/backup_extract.h"

struct statedb;

struct partial_subject {
    struct arena arena;
    const char *name;     /* in the backup: any name of a user, or a room's address */
    const char *new_name; /* an address; "": the former one */
    bool is_room;
    uint64_t backup_us;

    char *address; /* that it has or gets here */
    char *warning; /* what a user loses with the former name, or NULL */
    bool is_missing, is_recreated;
    struct partial_access access; /* once it is recreated */
    struct removal saved;
    size_t stored_count; /* of its parts */
    bool is_stored;
};

/* Looks it up in both states, and sets x->owner. Blocks on the disk. */
bool partial_subject_find(struct partial_subject *s, struct statedb *backup,
                          struct backup_extract *x, struct object_error *ret_error);

/* While is_missing: builds the next command in ret_step->change, and takes its result. Both
 * return false after failing the call. */
bool partial_subject_next(struct partial_subject *s, struct rpc_call *call,
                          struct deletion_restore *ret_step);
bool partial_subject_advance(struct partial_subject *s, struct rpc_call *call,
                             const Store__Result *result);
