/* SPDX-License-Identifier: Apache-2.0 */
/* The hooks of the ILS configuration (object_edit.h): joining a network, changing the role, and
 * leaving. A change is stored only after the registration server has accepted it.
 *
 * Threads: the admin loop. */
#pragma once

#include "cluster/services/object/object_edit.h"

bool ils_setup_stage(struct object_edit *edit);
void ils_setup_approve(struct rpc_call *call, struct object_edit *edit);

/* Why this cluster cannot take part in ILS, or NULL. */
const char *ils_setup_obstacle(const struct node_config *node, const struct statedb_view *view);
