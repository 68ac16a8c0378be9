/* SPDX-License-Identifier: Apache-2.0 */
/* The admin module for domains, users and templates. */
#pragma once

#include "admin/admin_module.h"

extern const struct admin_module directory_module;
