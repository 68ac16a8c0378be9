/* SPDX-License-Identifier: Apache-2.0 */
/* The latest presence of each user, in the order of the changes. A reader needs only the number
 * of the last change that it has seen, so nothing is queued for it. It skips the states that
 * were replaced before it got to them. A local user who was never seen online has no row.
 *
 * Single-threaded. A zeroed table is empty. */
#pragma once

#include <stdint.h>

#include "base/util/hashmap.h"
#include "base/util/list.h"

struct presence_state;

struct presence_table_row {
    TAILQ_ENTRY(presence_table_row) entry;
    uint64_t number; /* of its last change, from 1 */
    struct presence_state *state;
    bool is_remote;
    char user[];
};

struct presence_table {
    struct hashmap users;
    TAILQ_HEAD(, presence_table_row) rows;
    uint64_t number;
};

/* A presence_source_fn, whose arg is the table. Ignores a change that the API does not show. */
void presence_table_set(void *arg, struct span user, struct presence_state *state,
                        bool is_remote);

/* The first row that has changed after this number, or NULL. */
const struct presence_table_row *presence_table_after(const struct presence_table *table,
                                                      uint64_t number);

void presence_table_clear(struct presence_table *table);
