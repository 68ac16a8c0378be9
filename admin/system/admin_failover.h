/* SPDX-License-Identifier: Apache-2.0 */
/* NodeService handlers (services_context.h): manual failover, fallback, recovery and drain, and
 * the list of recent node events. */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module admin_failover_module;
