/* SPDX-License-Identifier: Apache-2.0 */
/* The module for bulk administration: BulkService and its job types. */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module bulk_module;
