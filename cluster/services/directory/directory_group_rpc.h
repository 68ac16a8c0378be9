/* SPDX-License-Identifier: Apache-2.0 */
/* ContactGroupService handlers (services_context.h): directory groups in contact lists. */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module directory_group_rpc_module;
