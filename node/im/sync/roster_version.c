/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/sync/roster_version.h"

#include "node/im/core/im_worker.h"
#include "node/im/core/user.h"
#include "replication/read/read_feed.h"

struct roster_version_scan {
    struct im_worker *worker;
    bool has_push;
};

/* An earlier bulk row is already in the backlog of the sessions that it concerns. */
static bool roster_version_count(uint64_t index, const Store__FeedRow *row,
                                 const Store__MessageRow *message, void *arg)
{
    struct roster_version_scan *scan = arg;
    struct im_worker *w = scan->worker;
    (void)message;
    if (index != w->feed.counted_index)
        return false;
    struct user *u =
        row->kind == STORE__FEED_ROW__KIND__ROSTER ? user_find(w, span_text(row->user)) : NULL;
    if (u)
        u->roster_rows++;
    scan->has_push |= u != NULL;
    if (scan->has_push && (row->kind == STORE__FEED_ROW__KIND__NAMES || row->contact_group))
        w->feed.has_bulk_row = true;
    return true;
}

uint64_t roster_version_of_row(struct user *u, uint64_t index)
{
    struct feed *f = &u->worker->feed;
    if (f->counted_index != index) {
        struct roster_version_scan scan = {.worker = u->worker};
        f->counted_index = index;
        f->has_bulk_row = false;
        if (read_feed(im_view(u->worker->im), index - 1, roster_version_count, &scan) != 0)
            f->has_bulk_row = true; /* the count may be too low */
    }
    const bool is_last = u->roster_rows > 0 && --u->roster_rows == 0;
    return is_last && !f->has_bulk_row ? index : 0;
}
