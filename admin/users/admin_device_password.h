/* SPDX-License-Identifier: Apache-2.0 */
/* DevicePasswordService: the help desk lists and revokes a user's device passwords.
 *
 * Threads: the admin loop. */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module admin_device_password_module;
