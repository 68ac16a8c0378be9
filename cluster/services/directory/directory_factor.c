/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/directory/directory_factor.h"

#include "cluster/services/config/cluster_settings.h"
#include "replication/raft/level.h"
#include "replication/read/read.h"
#include "replication/read/read_node.h"

bool directory_factor_is_required(const struct statedb_view *view)
{
    struct cluster_settings settings;

    cluster_settings_get(&settings, view);
    return settings.admin_requires_second_factor &&
           !read_node_lacks_level(view, LEVEL_SECOND_FACTOR);
}

bool directory_factor_is_needed(const struct statedb_view *view, struct span user)
{
    READ_OWNED Store__UserRow *row = NULL;

    return read_user(view, user, &row) != 1 || directory_factor_of(row) ||
           directory_factor_is_required(view);
}
