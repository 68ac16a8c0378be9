/* SPDX-License-Identifier: Apache-2.0 */
/* Administration of push notifications: apps, registrations and the `push` checks. */
#pragma once

#include "admin/admin_module.h"

extern const struct admin_module push_module;
