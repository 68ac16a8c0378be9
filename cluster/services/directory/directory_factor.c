/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/directory/directory_factor.h"

#include "cluster/services/config/cluster_settings.h"
#include "replication/read/read.h"

bool directory_factor_is_required(const struct statedb_view *view)
{
    struct cluster_settings settings;

    cluster_settings_get(&settings, view);
    return settings.admin_requires_second_factor;
}

bool directory_factor_is_needed(const struct statedb_view *view, struct span user)
{
    READ_OWNED Store__UserRow *row = NULL;

    return read_user(view, user, &row) != 1 || directory_factor_of(row) ||
           directory_factor_is_required(view);
}
