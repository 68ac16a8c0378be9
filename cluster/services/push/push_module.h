/* SPDX-License-Identifier: Apache-2.0 */
/* Administration of push notifications: apps, registrations and the `push` checks. */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module push_module;
