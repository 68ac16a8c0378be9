/* SPDX-License-Identifier: Apache-2.0 */
/* Reports the assessment of capacity.h in the status, the checks, the metrics and the log.
 * Admin loop only. */
#pragma once

#include "admin/system/admin_status.h"
#include "cluster/services/core/services_module.h"

extern const struct services_module capacity_alarm_module;

/* Adds the capacities and alarms to a status that lists these nodes. */
void capacity_alarm_describe(const struct services_context *services,
                             const struct admin_status_nodes *all, struct arena *arena,
                             Admin__ClusterStatus *status);
