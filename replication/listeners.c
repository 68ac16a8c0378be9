/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/listeners.h"

#include "base/event/wakeup.h"
#include "base/util/mem.h"

enum { LISTENERS_STEP = 16 };

void listeners_done(struct listeners *l)
{
    for (size_t i = 0; i < l->count; i++)
        wakeup_unref(l->wakeups[i]);
    free(l->wakeups);
    *l = (struct listeners){0};
}

void listeners_add(struct listeners *l, struct wakeup *w)
{
    if (l->count == l->capacity) {
        l->capacity += LISTENERS_STEP;
        l->wakeups = mem_resized(l->wakeups, l->capacity, sizeof(struct wakeup *));
    }
    l->wakeups[l->count++] = w;
}

void listeners_remove(struct listeners *l, struct wakeup *w)
{
    for (size_t i = 0; i < l->count; i++) {
        if (l->wakeups[i] != w)
            continue;
        l->wakeups[i] = l->wakeups[--l->count];
        wakeup_unref(w);
        return;
    }
}

void listeners_tell(const struct listeners *l, uint64_t applied)
{
    for (size_t i = 0; i < l->count; i++)
        wakeup_send(l->wakeups[i], applied);
}
