/* SPDX-License-Identifier: Apache-2.0 */
/* GroupService handlers (services_context.h): redundancy groups. */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module admin_group_module;
