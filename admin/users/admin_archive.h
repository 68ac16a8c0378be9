/* SPDX-License-Identifier: Apache-2.0 */
/* ArchiveService handlers (services_context.h): message retention and purging. */
#pragma once

#include "cluster/services/core/services_module.h"

struct statedb_view;

extern const struct services_module admin_archive_module;

/* DeletionService.Restore and Erase for the kind "archive". Both end the call. */
void admin_archive_undo_purge(struct rpc_call *call, const char *name);
void admin_archive_erase_purged(struct rpc_call *call, const char *name);

/* Whether the grace period of an archive's purge is over, and its messages are not all erased.
 */
bool admin_archive_is_erasing(const struct statedb_view *view, const char *owner);
