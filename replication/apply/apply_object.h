/* SPDX-License-Identifier: Apache-2.0 */
/* The applier of ObjectChange (object_store.proto); its keys are in read_object.h. */
#pragma once

#include "base/util/span.h"
#include "presenced/store/v1/store.pb-c.h"

struct apply;

enum {
    APPLY_OBJECT_OPS_MAX = 1000,
    APPLY_OBJECT_KEY_MAX = 2048, /* bytes of a key or an indexed value */
    APPLY_OBJECT_LINKS_MAX = 64, /* references, or index entries, of one object */
    /* The version of an account without a directory entry. No command has this log index. */
    APPLY_OBJECT_NO_ENTRY = 1,
};

void apply_object_change(struct apply *a, const Store__ObjectChange *c);

/* Stores an object of the applier's own, without any check. NULL deletes it. */
void apply_object_replace(struct apply *a, uint32_t kind, struct span key,
                          const Store__ObjectRow *row);

/* Whether another user has the address as a name, or a unique value of the directory entry,
 * which may be NULL. Always false below command level 2. */
bool apply_object_user_clashes(struct apply *a, char *user, const Store__ObjectRow *row);

/* Gives the user's directory entry a new version, if there is one. */
void apply_object_renew_user(struct apply *a, struct span user);
/* The version of that entry; or else UserRow.switched_index, or APPLY_OBJECT_NO_ENTRY. */
uint64_t apply_object_user_version(struct apply *a, struct span user);

/* Replaces a stored directory entry, without any check. */
void apply_object_replace_user(struct apply *a, struct span user,
                               const Store__ObjectRow *former, const Store__ObjectRow *entry);

/* Call when an account is created. Outside the default domain, it prevents the deletion of its
 * domain. */
void apply_object_user_created(struct apply *a, struct span user);

/* Call when an account is removed. Removes its directory entry. */
void apply_object_user_removed(struct apply *a, struct span user);

/* Call before a removed account returns. Stores its directory entry, which may be NULL. On a
 * conflict, it writes nothing, sets the outcome REFUSED with one refusal, and returns false. */
bool apply_object_restore_user(struct apply *a, char *user, const Store__ObjectRow *entry);
