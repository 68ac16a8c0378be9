/* SPDX-License-Identifier: Apache-2.0 */
/* A database in memory has no table files, so the linker leads the calls that would start and
 * stop their compaction here (sim.cmake). */
#include <stddef.h>

#include "replication/state/statedb_compact.h"

/* NOLINTBEGIN(readability-identifier-naming,bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp):
 * ld names them. */

int __wrap_statedb_compact_open(struct statedb *statedb, struct loop *home,
                                struct statedb_compact **ret_compact);
int __wrap_statedb_compact_open(struct statedb *statedb, struct loop *home,
                                struct statedb_compact **ret_compact)
{
    (void)statedb, (void)home;
    *ret_compact = NULL;
    return 0;
}

void __wrap_statedb_compact_close(struct statedb_compact *c);
void __wrap_statedb_compact_close(struct statedb_compact *c)
{
    (void)c;
}

/* NOLINTEND(readability-identifier-naming,bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)
 */
