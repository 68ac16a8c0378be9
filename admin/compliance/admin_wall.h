/* SPDX-License-Identifier: Apache-2.0 */
/* WallService, and the checks of the family `walls`. Threads: the admin loop. */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module admin_wall_module;
