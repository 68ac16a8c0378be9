/* SPDX-License-Identifier: Apache-2.0 */
/* JobService, and the scheduler that runs the job types of all modules on the leader. */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module job_module;

/* Whether this node runs the jobs: it is the leader, and the cluster has LEVEL_FLOOR. */
bool job_module_is_runner(struct services_context *services);
