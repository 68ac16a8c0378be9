/* SPDX-License-Identifier: Apache-2.0 */
/* NodeService handlers (services_context.h): list, join and remove cluster nodes. */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module admin_node_module;
