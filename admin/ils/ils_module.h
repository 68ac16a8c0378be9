/* SPDX-License-Identifier: Apache-2.0 */
/* Administration of the Intercluster Lookup Service (docs/ils.md). */
#pragma once

#include "admin/admin_module.h"

extern const struct admin_module ils_module;
