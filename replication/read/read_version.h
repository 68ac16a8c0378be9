/* SPDX-License-Identifier: Apache-2.0 */
/* Versions of what is no configuration object: rooms, teams, redundancy groups and settings.
 * A version is a digest of what an administrator can change. It covers a secret only by the log
 * index of its change. The applier compares versions, so another formula needs a command level.
 *
 * Threads and errors as in read.h. */
#pragma once

#include "presenced/store/v1/store.pb-c.h"

struct statedb_view;

/* Returns 0 or an error. The version is never 0, even if the subject does not exist. It reads
 * all members of a room or team. For a user, see apply_object_user_version(). */
int read_version(const struct statedb_view *view, Store__Precondition__Kind kind,
                 const char *name, uint64_t *ret_version);
