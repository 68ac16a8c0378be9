/* SPDX-License-Identifier: Apache-2.0 */
/* The admin module for OAuth clients, keys and tokens. */
#pragma once

#include "admin/admin_module.h"

extern const struct admin_module oauth_module;
