/* SPDX-License-Identifier: Apache-2.0 */
/* The policy for a change or connection test that uses a stored secret for a new destination,
 * where the destination's owner could read it.
 *
 * The role admin may do that, because a backup gives it every secret anyway. The call then has
 * a warning, for its reply and its audit record. With admin.new_destination_needs_secret, and
 * for any other role, the request must give the secret again.
 *
 * Threads: the admin loop. */
#pragma once

#include "cluster/services/object/object_edit.h"

/* fields: those that the request sets. Returns false with edit->error set if it is refused. */
bool object_secret_check(struct rpc_call *call, struct object_edit *edit, char *const *fields,
                         size_t count);

/* Only adds the warning, for a request that has no way to give the object's secrets. */
void object_secret_warn(struct rpc_call *call, const struct object_edit *edit);

/* The reply's `notice`, with the call's warning. remark may be NULL. */
char *object_secret_notice(struct rpc_call *call, const char *remark);
