/* SPDX-License-Identifier: Apache-2.0 */
/* UserService.Count handler: the numbers of registered and online users. */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module admin_user_count_module;
