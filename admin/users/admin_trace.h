/* SPDX-License-Identifier: Apache-2.0 */
/* UserService.Trace handler (services_context.h): traces a user's messages, from the store and
 * from the nodes' recent routing decisions. */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module admin_trace_module;
