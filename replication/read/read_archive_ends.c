/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/read/read_archive_ends.h"

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "replication/read/read_archive.h"
#include "replication/state/keyspace.h"
#include "replication/state/statedb_scan.h"

static void ends_raise(struct read_archive_ends *ends, const char *address, uint64_t us)
{
    uint64_t *time = hashmap_find(&ends->times, span_of(address, strcspn(address, "/")));
    if (time && *time < us)
        *time = us;
}

int read_archive_ends_update(struct read_archive_ends *ends, const struct statedb_view *view)
{
    CLEANUP(strbuf_done) struct strbuf lower = {0}, upper = {0};
    const bool is_empty = hashmap_count(&ends->times) == 0; /* only the last index is needed */
    struct statedb_scan *scan = NULL;
    struct span key, value;

    keyspace_number(&lower, KEYSPACE_GROUP, ends->last_index + 1);
    keyspace_number(&upper, KEYSPACE_GROUP, UINT64_MAX);
    int rc = statedb_scan_open(view, KEYSPACE_MESSAGES, strbuf_span(&lower),
                               strbuf_span(&upper), is_empty, &scan);
    while (rc == 0 && statedb_scan_next(scan, &key, &value)) {
        ends->last_index = keyspace_tail_u64(key, sizeof(uint64_t));
        if (is_empty)
            break;
        Store__MessageRow *row =
            store__message_row__unpack(NULL, value.size, (const uint8_t *)value.ptr);
        if (!row) {
            rc = ERR_CORRUPT;
            break;
        }
        ends_raise(ends, row->from, row->stamp_us);
        ends_raise(ends, row->to, row->stamp_us);
        store__message_row__free_unpacked(row, NULL);
    }
    const int closed = statedb_scan_close(scan);
    if (rc < 0 || closed < 0)
        read_archive_ends_done(ends);
    return rc < 0 ? rc : closed;
}

int read_archive_ends_get(struct read_archive_ends *ends, const struct statedb_view *view,
                          struct span owner, uint64_t from_us, uint64_t *ret_us)
{
    uint64_t *time = hashmap_find(&ends->times, owner);

    *ret_us = time && *time < from_us ? *time : 0;
    if (time && *time < from_us)
        return 0;
    const int rc = read_archive_end(view, owner, ret_us);
    if (rc < 0)
        return rc;
    if (!time)
        (void)hashmap_set(&ends->times, owner,
                          time = arena_zeroed(&ends->arena, sizeof(*time)));
    *time = *ret_us;
    return 0;
}

void read_archive_ends_done(struct read_archive_ends *ends)
{
    hashmap_done(&ends->times);
    arena_done(&ends->arena);
    *ends = (struct read_archive_ends){0};
}
