/* SPDX-License-Identifier: Apache-2.0 */
/* SharedFileService handlers (services_context.h): list, remove and restore uploaded files. On
 * the leader, the module also has removed files erased when their grace period is over. */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module admin_file_module;
