/* SPDX-License-Identifier: Apache-2.0 */
/* SecondFactorService, and the check that names the users whom admin.require_second_factor
 * locks out.
 *
 * Threads: the admin loop; the check runs on the check thread. */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module factor_api_module;
