/* SPDX-License-Identifier: Apache-2.0 */
/* Administration of the Intercluster Lookup Service (docs/deploy/ils.md). */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module ils_module;
