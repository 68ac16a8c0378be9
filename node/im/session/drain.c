/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/session/drain.h"

#include "base/event/loop.h"
#include "cluster/ha/admission.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/session_state.h"
#include "node/im/session/session_teardown.h"

static bool drain_is_due(const struct drain *d, const struct session *s)
{
    const uint64_t now_ms = im_worker_now_ms(d->worker);
    if (!s->frontend || s->is_ending || s->is_close_scheduled || s->is_resuming ||
        s->claim_count)
        return false;
    return s->is_resumable || s->attached_ms < d->since_ms + DRAIN_GRACE_MS ||
           now_ms - s->attached_ms > DRAIN_STAY_MS;
}

static void drain_due(struct wheel_timer *t, void *arg)
{
    (void)t;
    struct drain *d = arg;
    const struct im_worker *w = d->worker;
    const unsigned share = DRAIN_TICK_CLIENTS / w->im->config.worker_count;
    struct session *chosen[DRAIN_TICK_CLIENTS];
    size_t count = 0, position = 0;
    void *value = NULL;
    loop_timer_after(d->worker->loop, &d->timer, DRAIN_TICK_MS);
    if (w->peer_count == 0)
        return; /* no other node could resume the sessions now */
    while (count < (share ? share : 1) && hashmap_next(&w->sessions, &position, NULL, &value))
        if (drain_is_due(d, value))
            chosen[count++] = value;
    for (size_t i = 0; i < count; i++)
        session_teardown_hand_over(chosen[i]);
}

void drain_open(struct drain *d, struct im_worker *w)
{
    *d = (struct drain){.worker = w, .timer = {.expired = drain_due, .arg = d}};
}

void drain_close(struct drain *d)
{
    if (d->worker)
        wheel_cancel(loop_wheel(d->worker->loop), &d->timer);
}

void drain_set(struct im *im, unsigned index, const struct admission *admission)
{
    struct drain *d = &im->workers[index]->drain;
    const bool is_drained = admission->reason == ADMISSION_DRAINED;
    if (is_drained == (d->since_ms != 0))
        return;
    d->since_ms = is_drained ? im_worker_now_ms(d->worker) : 0;
    if (is_drained)
        loop_timer_after(d->worker->loop, &d->timer, DRAIN_TICK_MS);
    else
        drain_close(d);
}

void drain_release(struct im_worker *w)
{
    struct session *chosen[DRAIN_RELEASE_CLIENTS];
    size_t count = 0, position = 0;
    void *value = NULL;
    while (count < DRAIN_RELEASE_CLIENTS && hashmap_next(&w->sessions, &position, NULL, &value))
        if (((const struct session *)value)->frontend)
            chosen[count++] = value;
    /* Unlike in a drain, the node that resumes a session may have no stream to this one. */
    for (size_t i = 0; i < count; i++) {
        struct session *s = chosen[i];
        if (s->frontend && s->is_resumable && s->outbound.has_acks && s->live.epoch)
            session_teardown_disconnect(s);
        else
            session_teardown_end(s, SESSION_END_SHUTDOWN);
    }
}
