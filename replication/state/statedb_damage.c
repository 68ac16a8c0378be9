/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/state/statedb_damage.h"

#include "replication/state/statedb_core.h"

bool statedb_damage_is_found(const struct statedb_view *view, char ret_file[DAMAGE_NAME_SIZE])
{
    struct statedb_disk *base = statedb_core_enter(view->db);
    const bool is_found = damage_is_found(base->rocks.damage, ret_file);
    reader_count_leave(&base->readers);
    return is_found;
}

const char *statedb_damage_total_cause(const struct statedb_view *view)
{
    return view->db->base->damaged_why;
}

int statedb_damage_verify(const struct statedb_view *view, const char *name)
{
    struct statedb_disk *base = statedb_core_enter(view->db);
    const int rc = rocks_verify_table(&base->rocks, name);
    reader_count_leave(&base->readers);
    return rc;
}

void statedb_damage_set_replaceable(const struct statedb_view *view, bool is_replaceable)
{
    atomic_cell_set(&view->db->is_replaceable, is_replaceable);
}

bool statedb_damage_is_replaceable(const struct statedb_view *view)
{
    return atomic_cell_get(&view->db->is_replaceable);
}

int statedb_damage_read_error(const struct statedb_view *batch_view)
{
    return batch_view->batch->rc;
}
