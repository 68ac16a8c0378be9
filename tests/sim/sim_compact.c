/* SPDX-License-Identifier: Apache-2.0 */
/* A database in memory has no table files, so these replace the thread that compacts them. */
#include <stddef.h>

#include "replication/state/statedb_compact.h"

int statedb_compact_open(struct statedb *statedb, struct loop *home,
                         struct statedb_compact **ret_compact)
{
    (void)statedb, (void)home;
    *ret_compact = NULL;
    return 0;
}

void statedb_compact_close(struct statedb_compact *c)
{
    (void)c;
}
