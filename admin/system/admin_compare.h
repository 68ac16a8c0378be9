/* SPDX-License-Identifier: Apache-2.0 */
/* The ConfigurationService handler: compares a wanted object with the stored one, after the
 * kind's hooks have completed its values. Admin loop. */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module admin_compare_module;
