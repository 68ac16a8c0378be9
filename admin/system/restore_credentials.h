/* SPDX-License-Identifier: Apache-2.0 */
/* Lists the credentials that a restored cluster accepts, each kind with the command that
 * revokes it. The backup cannot know which of them were revoked later, and voiding them all
 * would lock out the administrators and every application. Threads: any. */
#pragma once

#include "base/util/arena.h"
#include "presenced/admin/v1/restore.pb-c.h"

struct services_context;

/* Leaves out the kinds of which there are none. Returns 0 or a store error. */
int restore_credentials_list(const struct services_context *services, struct arena *arena,
                             Admin__RestoreReport *report);
