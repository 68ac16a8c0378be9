/* SPDX-License-Identifier: Apache-2.0 */
/* SettingService and LogService handlers (services_context.h): the replicated settings, and
 * this node's log levels. */
#pragma once

#include "cluster/services/core/services_module.h"

struct services_context;

extern const struct services_module admin_setting_module;
/* Applies the cluster's log.level, or node.yaml's if it is unset. Call at start and whenever
 * the setting may have changed. */
void admin_setting_apply_log(const struct services_context *services);
