/* SPDX-License-Identifier: Apache-2.0 */
/* The export methods of ComplianceService (compliance.proto). An export's thread writes into a
 * socket pair, from which ReadExport takes what has arrived. So the caller sets the pace, and
 * no copy of the messages stays on the node. Threads: the admin loop. */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module export_api_module;
