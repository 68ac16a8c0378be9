/* SPDX-License-Identifier: Apache-2.0 */
#include "base/event/wakeup.h"

#include <stdatomic.h>

#include "base/event/loop.h"
#include "base/event/loop_notify.h"
#include "base/util/cleanup.h"
#include "base/util/mem.h"

struct wakeup {
    struct loop_notify notify;
    void (*woken)(uint64_t value, void *arg); /* loop's thread only, like arg */
    void *arg;
    uint64_t last_value; /* loop's thread only: the last value passed to woken */
    atomic_uint ref_count;
    atomic_uint_fast64_t value;
};

static void wakeup_rung(void *arg)
{
    struct wakeup *w = arg;
    const uint64_t value = atomic_load(&w->value);
    if (value == w->last_value)
        return;
    w->last_value = value;
    w->woken(value, w->arg);
}

int wakeup_open(struct loop *loop, void (*woken)(uint64_t value, void *arg), void *arg,
                struct wakeup **ret_wakeup)
{
    CLEANUP(mem_release) struct wakeup *w = mem_zeroed(1, sizeof(*w));
    const int rc = loop_notify_open(&w->notify, loop_uv(loop), wakeup_rung, w);
    if (rc < 0)
        return rc;
    w->woken = woken;
    w->arg = arg;
    atomic_init(&w->ref_count, 1);
    atomic_init(&w->value, 0);

    *ret_wakeup = STEAL(w);
    return 0;
}

void wakeup_send(struct wakeup *w, uint64_t value)
{
    uint64_t former = atomic_load(&w->value);
    do {
        if (value <= former)
            return;
    } while (!atomic_compare_exchange_weak(&w->value, &former, value));
    loop_notify_ring(&w->notify);
}

static void wakeup_notify_closed(uv_handle_t *handle)
{
    wakeup_unref(loop_notify_arg(handle));
}

void wakeup_close(struct wakeup *w)
{
    if (!w)
        return;
    loop_notify_close(&w->notify, wakeup_notify_closed);
}

struct wakeup *wakeup_ref(struct wakeup *w)
{
    atomic_fetch_add_explicit(&w->ref_count, 1, memory_order_relaxed);
    return w;
}

void wakeup_unref(struct wakeup *w)
{
    if (atomic_fetch_sub_explicit(&w->ref_count, 1, memory_order_acq_rel) != 1)
        return;
    loop_notify_done(&w->notify);
    free(w);
}
