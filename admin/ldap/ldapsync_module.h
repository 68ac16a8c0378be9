/* SPDX-License-Identifier: Apache-2.0 */
/* The admin module for LDAP directories. */
#pragma once

#include "admin/admin_module.h"

extern const struct admin_module ldapsync_module;
