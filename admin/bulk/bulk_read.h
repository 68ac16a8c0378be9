/* SPDX-License-Identifier: Apache-2.0 */
/* BulkService.ReadFile. The node holds a file in memory until its last part is fetched.
 * Admin loop only. */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module bulk_read_module;
