/* SPDX-License-Identifier: Apache-2.0 */
/* Answers the admin layer's queries about the running node. Threads: see admin_hooks.h. */
#pragma once

#include "admin/core/admin_hooks.h"

struct presence_node;

/* All hooks but cluster_initialised. node is borrowed. */
struct admin_hooks node_hooks_make(struct presence_node *node);

/* Closes the hub that the hooks use, and then the workers. Call it on the main thread. */
void node_hooks_close_workers(struct presence_node *node);
