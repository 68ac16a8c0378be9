/* SPDX-License-Identifier: Apache-2.0 */
/* `check files`: whether this node reaches the scanner, and which peers lack this cluster's
 * rules for files.
 *
 * Threads: the admin loop. */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module file_check_module;
