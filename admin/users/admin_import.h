/* SPDX-License-Identifier: Apache-2.0 */
/* UserService.Import handler (services_context.h): up to 1,000 accounts per call, in one
 * command, with a result for each row. */
#pragma once

#include "cluster/services/core/services_module.h"

enum { ADMIN_IMPORT_ROWS_MAX = 1000 };

extern const struct services_module admin_import_module;
