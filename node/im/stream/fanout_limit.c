/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/stream/fanout_limit.h"

#include "base/event/loop.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/session_state.h"
#include "node/im/stream/session_input.h"

/* Resumes reading from the client, unless another limit still applies. */
static void fanout_limit_over(struct wheel_timer *timer, void *arg)
{
    (void)timer;
    session_input_moved(arg);
}

void fanout_limit_add(struct session *s, size_t count)
{
    struct im_worker *w = s->worker;
    struct fanout_limit *r = &s->fanout;
    const uint64_t now_ms = im_worker_now_ms(w);
    const uint32_t rate = w->settings.recipients_per_second,
                   burst = FANOUT_LIMIT_BURST_S * rate;

    scheduler_charge(w, count * SCHEDULER_COST_RECIPIENT);
    if (r->bucket.at_ms == 0)
        r->bucket = (struct token_bucket){.left = burst, .at_ms = now_ms};
    const uint64_t wait_ms = token_bucket_charge(&r->bucket, rate, burst, count, now_ms);
    if (wait_ms == 0)
        return;
    r->timer.expired = fanout_limit_over;
    r->timer.arg = s;
    wheel_set(loop_wheel(w->loop), &r->timer, now_ms + wait_ms);
}

bool fanout_limit_is_ahead(const struct session *s)
{
    return wheel_is_set(&s->fanout.timer);
}

void fanout_limit_done(struct session *s)
{
    wheel_cancel(loop_wheel(s->worker->loop), &s->fanout.timer);
}
