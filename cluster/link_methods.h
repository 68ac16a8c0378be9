/* SPDX-License-Identifier: Apache-2.0 */
/* The table of RPC methods that nodes serve to each other on port 7500, besides link messages
 * (links.h). Threads: the cluster thread. */
#pragma once

#include "proto/rpc/rpc_table.h"

extern const struct rpc_table link_methods_table;
