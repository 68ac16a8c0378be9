/* SPDX-License-Identifier: Apache-2.0 */
/* Answers a query from the tables of the directory index: finds the matches, and orders a page.
 *
 * Threads: the one that has the index's lock. */
#pragma once

#include "cluster/services/directory/directory_table.h"

/* Sets all of the result but `waited_us`. It marks the records that it visits, and caches in
 * them when users were last seen. */
void directory_match_run(struct directory_table *table, const struct statedb_view *view,
                         const struct directory_index_query *query, struct arena *arena,
                         struct directory_index_result *ret_result);
