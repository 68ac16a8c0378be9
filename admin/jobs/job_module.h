/* SPDX-License-Identifier: Apache-2.0 */
/* The admin module for jobs and bulk administration. */
#pragma once

#include "admin/admin_module.h"

extern const struct admin_module job_module;

/* Whether this node runs the jobs: it is the leader, and all nodes can store them. */
bool job_module_is_runner(struct admin_api *api);
