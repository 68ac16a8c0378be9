/* SPDX-License-Identifier: Apache-2.0 */
/* Damage in the state database (replication/log/damage.h). Threads: any. */
#pragma once

#include "replication/log/damage.h"

struct statedb_view;

/* As damage_is_found(). */
bool statedb_damage_is_found(const struct statedb_view *view, char ret_file[DAMAGE_NAME_SIZE]);

/* If the state is an empty placeholder (statedb_dir.h): why the real one is unusable. Otherwise
 * NULL. Borrowed; owning thread. */
const char *statedb_damage_total_cause(const struct statedb_view *view);

/* Verifies one table file, as rocks_verify_table(). Blocks. */
int statedb_damage_verify(const struct statedb_view *view, const char *name);

/* Set and get whether another node has a state that could replace this one. */
void statedb_damage_set_replaceable(const struct statedb_view *view, bool is_replaceable);
bool statedb_damage_is_replaceable(const struct statedb_view *view);

/* The error of the first read through a batch's view that failed, or 0. Owning thread. */
int statedb_damage_read_error(const struct statedb_view *batch_view);
