/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/events/presence_table.h"

#include <stdlib.h>

#include "admin/events/presence_api.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "proto/presence/presence_state.h"

static bool presence_table_looks_equal(const struct presence_state *a,
                                       const struct presence_state *b)
{
    const Admin__UserPresence one = presence_api_describe("", a),
                              other = presence_api_describe("", b);
    return strcmp(one.state, other.state) == 0 && strcmp(one.note, other.note) == 0;
}

void presence_table_set(void *arg, struct span user, struct presence_state *state,
                        bool is_remote)
{
    struct presence_table *table = arg;
    struct presence_table_row *row = hashmap_find(&table->users, user);

    /* An event would reveal the login of an invisible user. */
    if (!is_remote && (!row || row->is_remote) && !presence_state_is_open(state))
        return;
    if (row && row->is_remote == is_remote && presence_table_looks_equal(row->state, state))
        return;
    if (row) {
        TAILQ_REMOVE(&table->rows, row, entry);
        presence_state_unref(row->state);
    } else {
        row = mem_zeroed(1, sizeof(*row) + user.size + 1);
        memcpy(row->user, user.ptr, user.size);
        (void)hashmap_set(&table->users, user, row);
    }
    row->number = ++table->number;
    row->state = state ? presence_state_ref(state) : NULL;
    row->is_remote = is_remote;
    TAILQ_APPEND(&table->rows, row, entry);
}

const struct presence_table_row *presence_table_after(const struct presence_table *table,
                                                      uint64_t number)
{
    const struct presence_table_row *first = NULL;

    for (struct presence_table_row *row = TAILQ_TAIL(&table->rows, entry);
         row && row->number > number; row = TAILQ_BEFORE(&table->rows, row, entry))
        first = row;
    return first;
}

void presence_table_clear(struct presence_table *table)
{
    TAILQ_EACH_SAFE (row, &table->rows, entry) {
        presence_state_unref(row->state);
        free(row);
    }
    hashmap_done(&table->users);
    *table = (struct presence_table){0};
}
