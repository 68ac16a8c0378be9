/* SPDX-License-Identifier: Apache-2.0 */
/* The generations of the applied log (replication/raft/generations.h). Threads: any. */
#pragma once

#include "replication/raft/generations.h"

struct statedb_view;

/* Replaces the list; it is empty below command level 5. Returns 0 or an error of read.h. */
int read_generations(const struct statedb_view *view, struct generations *ret_list);
