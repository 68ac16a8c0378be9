/* SPDX-License-Identifier: Apache-2.0 */
/* TimeService, the checks of the cluster's time, and their metrics (replica_time.h). */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module time_module;
