/* SPDX-License-Identifier: Apache-2.0 */
#include "node/stop_watchdog.h"

#include <unistd.h>

#include "base/event/atomic_cell.h"
#include "base/event/loop.h"
#include "base/sys/log.h"
#include "base/util/mem.h"

struct stop_watchdog {
    struct loop *loop;
    struct wheel_timer timer;
    struct atomic_cell step; /* address of the text */
    int exit_status;
};

static void stop_watchdog_expired(struct wheel_timer *timer, void *arg)
{
    const struct stop_watchdog *w = arg;
    (void)timer;
    /* NOLINTNEXTLINE(performance-no-int-to-ptr): atomic cells hold numbers */
    const char *step = (const char *)(uintptr_t)atomic_cell_get(&w->step);
    log_error("node: graceful shutdown timed out, exiting", LOG_STR("waiting_for", step));
    _exit(w->exit_status);
}

struct stop_watchdog *stop_watchdog_start(uint64_t limit_ms, int exit_status)
{
    struct loop *loop = NULL;
    if (loop_new("stop-watchdog", 1, &loop) < 0)
        return NULL;
    struct stop_watchdog *w = mem_zeroed(1, sizeof(*w));
    w->loop = loop;
    w->exit_status = exit_status;
    w->timer = (struct wheel_timer){.expired = stop_watchdog_expired, .arg = w};
    stop_watchdog_step(w, "");
    loop_timer_after(loop, &w->timer, limit_ms);
    if (loop_start(loop) == 0)
        return w;
    stop_watchdog_free(w);
    return NULL;
}

void stop_watchdog_step(struct stop_watchdog *w, const char *step)
{
    if (w)
        atomic_cell_set(&w->step, (uintptr_t)step);
}

void stop_watchdog_free(struct stop_watchdog *w)
{
    if (!w)
        return;
    loop_stop(w->loop);
    loop_join(w->loop);
    wheel_cancel(loop_wheel(w->loop), &w->timer);
    loop_free(w->loop);
    free(w);
}
