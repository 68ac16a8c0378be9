/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/stream/reach.h"

#include "base/event/loop.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/session_state.h"
#include "node/im/stream/intake.h"

/* The window opens again, if nothing else keeps it shut. */
static void reach_over(struct wheel_timer *timer, void *arg)
{
    (void)timer;
    intake_moved(arg);
}

void reach_add(struct session *s, size_t count)
{
    struct im_worker *w = s->worker;
    struct reach *r = &s->reach;
    const uint64_t now_ms = im_worker_now_ms(w);
    const uint32_t rate = w->settings.reach, burst = REACH_BURST_S * rate;

    if (r->allowance.at_ms == 0)
        r->allowance = (struct allowance){.left = burst, .at_ms = now_ms};
    const uint64_t wait_ms = allowance_charge(&r->allowance, rate, burst, count, now_ms);
    if (wait_ms == 0)
        return;
    r->timer.expired = reach_over;
    r->timer.arg = s;
    wheel_set(loop_wheel(w->loop), &r->timer, now_ms + wait_ms);
}

bool reach_is_ahead(const struct session *s)
{
    return wheel_is_set(&s->reach.timer);
}

void reach_done(struct session *s)
{
    wheel_cancel(loop_wheel(s->worker->loop), &s->reach.timer);
}
