/* SPDX-License-Identifier: Apache-2.0 */
/* XEP-0227 export and import for the admin API: admin_hooks.write_piece and read_piece. */
#pragma once

#include "admin/core/admin_hooks.h"

int node_xep0227_write(struct admin_hooks_piece *piece, const struct statedb_view *view);
int node_xep0227_read(struct admin_hooks_restore *piece);
