/* SPDX-License-Identifier: Apache-2.0 */
/* The admin methods that belong to no module (admin_module.h), with their roles and handlers.
 */
#pragma once

#include "proto/rpc/rpc_table.h"

extern const struct rpc_table admin_methods_table;
