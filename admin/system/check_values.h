/* SPDX-License-Identifier: Apache-2.0 */
/* The checks of the values of `presencectl setup` (setup_values.h). `passwords` and `security`
 * note each weaker value, and `recommended` each different one. */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module check_values_module;
