/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/read/read_archive_id.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/util/decimal.h"
#include "replication/read/read.h"

enum { ARCHIVE_ID_SIZE = 40 };

uint64_t read_archive_id_tag(const struct statedb_view *view, struct span owner)
{
    READ_OWNED Store__UserRow *row = NULL;

    if (read_user(view, owner, &row) != 1)
        return 0;
    return row->arrived_us;
}

struct span read_archive_id_text(struct arena *arena, uint64_t tag, uint64_t index)
{
    char text[ARCHIVE_ID_SIZE];

    if (!tag)
        return decimal_text(arena, index);
    (void)snprintf(text, sizeof(text), "%" PRIu64 "-%" PRIx64, index, tag);
    return span_text(arena_text(arena, span_text(text)));
}

uint64_t read_archive_id_index(struct span id, uint64_t tag)
{
    const size_t end = span_index(id, '-');
    char suffix[ARCHIVE_ID_SIZE] = "";
    uint64_t index = 0;

    if (tag)
        (void)snprintf(suffix, sizeof(suffix), "-%" PRIx64, tag);
    return span_is(span_from(id, end), suffix) && decimal_u64(span_first(id, end), &index) >= 0
               ? index
               : 0;
}
