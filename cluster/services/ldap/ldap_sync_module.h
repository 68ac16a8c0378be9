/* SPDX-License-Identifier: Apache-2.0 */
/* The admin module for LDAP: its methods, hooks, checks, schedule and threads. */
#pragma once

#include "cluster/services/core/services_module.h"

struct pool_job;

extern const struct services_module ldap_sync_module;

/* pool_submit() to the threads for syncs, which start with their first job. Admin loop. */
int ldap_sync_module_submit(struct services_context *services, struct pool_job *job);
