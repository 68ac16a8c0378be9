/* SPDX-License-Identifier: Apache-2.0 */
/* `check rooms`: counts the persistent rooms whose own option turns the archive off.
 *
 * Threads: the check thread. */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module room_check_module;
