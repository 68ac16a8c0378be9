/* SPDX-License-Identifier: Apache-2.0 */
/* What a migration last read at its source. A later run compares that with the new dump and
 * with the state here (docs/internals/adr/0027-a-migration-remembers-its-source.md).
 *
 * Keys and values are digests, and the rows are never deleted. Threads: any. */
#pragma once

#include "base/util/arena.h"
#include "base/util/strbuf.h"
#include "presenced/store/v1/store.pb-c.h"
#include "replication/state/keyspace_tag.h"

struct statedb_view;

enum {
    READ_SOURCE_GROUPS_MAX = 64, /* of a contact, as in a roster item */
    READ_SOURCE_LIST_MAX =
        4096, /* rows of a contact list; a longer one is noted only in part */
};

#define READ_SOURCE_OLDER "a newer dump was migrated already"

void read_source_key(struct strbuf *key, uint32_t group, const Store__SourceRow *row);
uint64_t read_source_digest(struct span text);

/* A copy of the row in the arena, with its key and space for `capacity` values, of which it has
 * no more. If none is stored, it has no date and no values. NULL after an error. A NULL view
 * has no rows. */
Store__SourceRow *read_source(const struct statedb_view *view, enum keyspace_source kind,
                              const char *owner, const char *item, size_t capacity,
                              struct arena *arena);

/* The same for the options of a room, which knows the digest of its former address. */
Store__SourceRow *read_source_of_room(const struct statedb_view *view,
                                      const Store__RoomRow *room, struct arena *arena);

/* Whether a migration has stored a row. Returns 1, 0 or an error. */
int read_source_has_migration(const struct statedb_view *view);

/* From level 5 on, the KEYSPACE_SOURCE_IMPORTED row with the item "" lists the contacts that
 * were created with the account. This returns the value that stands for an item's row in it. */
uint64_t read_source_item(const Store__SourceRow *row);

/* The value for a row of a contact list, from the digests of its contact and its group. */
static inline uint64_t read_source_list_row(uint64_t contact, uint64_t group)
{
    return contact ^ (group << 1 | group >> 63);
}

/* Whether the row has the value, at `first` or later. */
bool read_source_has(const Store__SourceRow *row, size_t first, uint64_t value);

enum read_source_verdict {
    READ_SOURCE_SAME,
    READ_SOURCE_TAKE, /* only the source has changed */
    READ_SOURCE_KEEP, /* it was changed here */
};

/* former: the source's value at the last run. */
static inline enum read_source_verdict read_source_compare(uint64_t former, uint64_t source,
                                                           uint64_t here)
{
    return here == source   ? READ_SOURCE_SAME
           : here == former ? READ_SOURCE_TAKE
                            : READ_SOURCE_KEEP;
}

/* Makes the command store the row too, if it succeeds. Borrows the row. */
void read_source_attach(Store__Command *command, Store__SourceRow *row, struct arena *arena);
/* A command that only stores the row. */
Store__Command *read_source_command(Store__SourceRow *row, struct arena *arena);
