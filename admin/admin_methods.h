/* SPDX-License-Identifier: Apache-2.0 */
/* Everything that the admin server offers: the list of modules (services_module.h). */
#pragma once

#include "base/util/arena.h"
#include "proto/rpc/rpc_table.h"

/* Passes the list to services_module_register(). */
void admin_methods_register_modules(void);

/* All methods, in the arena: the modules', then the object kinds'. */
struct rpc_table admin_methods_table(struct arena *arena);
