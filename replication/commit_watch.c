/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/commit_watch.h"

#include "base/event/wakeup.h"
#include "base/util/mem.h"

enum { COMMIT_WATCH_STEP = 16 };

void commit_watch_done(struct commit_watch *l)
{
    for (size_t i = 0; i < l->count; i++)
        wakeup_unref(l->wakeups[i]);
    free(l->wakeups);
    *l = (struct commit_watch){0};
}

void commit_watch_add(struct commit_watch *l, struct wakeup *w)
{
    if (l->count == l->capacity) {
        l->capacity += COMMIT_WATCH_STEP;
        l->wakeups = mem_resized(l->wakeups, l->capacity, sizeof(struct wakeup *));
    }
    l->wakeups[l->count++] = w;
}

void commit_watch_remove(struct commit_watch *l, struct wakeup *w)
{
    for (size_t i = 0; i < l->count; i++) {
        if (l->wakeups[i] != w)
            continue;
        l->wakeups[i] = l->wakeups[--l->count];
        wakeup_unref(w);
        return;
    }
}

void commit_watch_tell(const struct commit_watch *l, uint64_t applied)
{
    for (size_t i = 0; i < l->count; i++)
        wakeup_send(l->wakeups[i], applied);
}
