/* SPDX-License-Identifier: Apache-2.0 */
/* Everything that the admin server offers: the list of modules (services_module.h), and the
 * methods that belong to no module, with their roles and handlers. */
#pragma once

#include "base/util/arena.h"
#include "proto/rpc/rpc_table.h"

/* Passes the list to services_module_register(). */
void admin_methods_register_modules(void);

/* All methods, in the arena: those without a module, then the modules', then the object kinds'.
 */
struct rpc_table admin_methods_table(struct arena *arena);
