/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/sync/feed_reread.h"

#include "base/sys/failed_read.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/user.h"
#include "node/im/sync/feed.h"

void feed_reread(struct im_worker *w)
{
    void *value = NULL;

    if (!failed_read_since(w->feed.read_mark))
        return;
    w->feed.read_mark = failed_read_mark();
    for (size_t position = 0; hashmap_next(&w->users, &position, NULL, &value);) {
        struct user *u = value;
        if (u->has_failed_read)
            (void)user_refresh(u); /* after a failure, the next call tries again */
    }
    feed_load_settings(w);
    feed_load_nodes(w);
}
