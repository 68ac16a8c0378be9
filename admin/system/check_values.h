/* SPDX-License-Identifier: Apache-2.0 */
/* The checks `passwords`, `security` and `recommended`. Each notes the values of its family
 * that are weaker than the default (setting_history.h). */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module check_values_module;
