/* SPDX-License-Identifier: Apache-2.0 */
/* The admin module for UC services, service profiles and telephony clusters. */
#pragma once

#include "admin/admin_module.h"

extern const struct admin_module telephony_module;
