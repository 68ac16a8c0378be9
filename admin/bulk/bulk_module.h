/* SPDX-License-Identifier: Apache-2.0 */
/* The module for bulk administration: BulkService and its job types. */
#pragma once

#include "admin/admin_module.h"

extern const struct admin_module bulk_module;
