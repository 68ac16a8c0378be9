/* SPDX-License-Identifier: Apache-2.0 */
/* Refuses a change or connection test that would use a stored secret for a new destination,
 * where the destination's owner could read it. The request must give the secret again.
 *
 * Threads: the admin loop. */
#pragma once

#include "cluster/services/object/object_edit.h"

/* fields: those that the request sets. Returns false with edit->error set if it is refused. */
bool object_secret_check(struct object_edit *edit, char *const *fields, size_t count);
