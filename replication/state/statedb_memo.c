/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/state/statedb_memo.h"

#include "replication/state/statedb_core.h"

struct statedb_memo *statedb_memo_of(const struct statedb_view *view)
{
    return &view->db->memo;
}

uint64_t statedb_memo_user_version(const struct statedb_view *view, struct span user)
{
    return atomic_cell_get(statedb_core_user_version(view->db, user));
}

uint64_t statedb_memo_config_version(const struct statedb_view *view)
{
    return atomic_cell_get(&view->db->config_version);
}

uint64_t statedb_memo_accounts_version(const struct statedb_view *view)
{
    return atomic_cell_get(&view->db->accounts_version);
}

uint64_t statedb_memo_version(const struct statedb_view *view)
{
    if (view->batch)
        return 0;
    rwlock_read(&view->db->lock);
    const uint64_t version = view->db->settings_version;
    rwlock_leave(&view->db->lock);
    return version;
}

struct statedb_memo_walls *statedb_memo_walls(const struct statedb_view *view)
{
    return view->batch ? NULL : &view->db->walls;
}

void statedb_memo_clear_walls(struct statedb_memo_walls *walls)
{
    void *value = NULL;

    for (size_t at = 0; hashmap_next(&walls->sides, &at, NULL, &value);)
        free(value);
    hashmap_done(&walls->sides);
    hashmap_done(&walls->addresses);
    walls->sides = walls->addresses = (struct hashmap){0};
}
