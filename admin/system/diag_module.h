/* SPDX-License-Identifier: Apache-2.0 */
/* DiagService: the expiries, recent log lines, node files and metrics of all nodes. */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module diag_module;
