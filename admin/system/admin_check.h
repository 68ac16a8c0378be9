/* SPDX-License-Identifier: Apache-2.0 */
/* CheckService: runs the checks of the node and of the cluster's nodes, and then those of the
 * modules (check_report.h). */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module admin_check_module;
