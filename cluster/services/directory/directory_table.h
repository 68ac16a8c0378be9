/* SPDX-License-Identifier: Apache-2.0 */
/* The content of the directory index: the users' records, their terms, classes and census.
 *
 * Pure; initialize to zero. */
#pragma once

#include "base/util/hashmap.h"
#include "cluster/services/directory/directory_index.h"
#include "cluster/services/directory/directory_remote.h"
#include "cluster/services/directory/term_table.h"

struct directory_table {
    struct hashmap records;      /* struct directory_record by address */
    struct hashmap classes;      /* directory_class.h */
    struct hashmap shared_stems; /* those that two users have, or have had */
    struct directory_census census;
    struct term_table terms;
    struct directory_remote remote;
    uint64_t last_visit; /* no record has a higher one */
};

/* Replaces what the table has under the address. user: NULL if nobody has it. A peer's user
 * counts after directory_remote_commit(). The arena is scratch space. */
void directory_table_put(struct directory_table *table, struct span address,
                         const struct directory_index_user *user, struct arena *arena);

void directory_table_clear(struct directory_table *table);

/* As directory_index_namesakes(). */
void directory_table_namesakes(struct directory_table *table, struct arena *arena,
                               struct directory_index_result *ret_result);
