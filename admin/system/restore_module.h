/* SPDX-License-Identifier: Apache-2.0 */
/* The module of a restored cluster: RestoreService, its checks and its background
 * work (cluster/services/restore). */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module restore_module;

/* Adds a note about the restore, unless the cluster has finally replaced the original. */
void restore_module_describe(const struct services_context *services, struct arena *arena,
                             Admin__ClusterStatus *status);
