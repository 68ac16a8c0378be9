/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/message/degraded_mode.h"

#include "base/event/loop.h"
#include "base/sys/log.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/session_state.h"
#include "node/im/message/degraded_send.h"
#include "node/im/stream/session_input.h"
#include "replication/replica.h"

/* Those too that have ended since: what they sent still counts. */
static void degraded_mode_each_session(struct im_worker *w, void (*each)(struct session *s))
{
    void *value = NULL;
    for (struct session *s = w->leaving, *next = NULL; s; s = next) {
        next = s->leaving_next;
        each(s);
    }
    for (size_t position = 0; hashmap_next(&w->sessions, &position, NULL, &value);)
        each(value);
}

static void degraded_mode_go_on(struct session *s)
{
    session_input_pump(s);
    session_input_moved(s);
}

static void degraded_mode_look(struct wheel_timer *t, void *arg)
{
    struct degraded_mode *o = arg;
    struct im_worker *w = o->worker;
    const uint64_t now_ms = im_worker_now_ms(w);
    struct replica_status status;
    replica_status(im_replica(w->im), &status);
    wheel_set(loop_wheel(w->loop), t, now_ms + DEGRADED_MODE_LOOK_MS);
    if (status.leader_id != 0) {
        const bool is_over = o->is_on || o->has_stalled;
        o->since_ms = 0;
        o->is_on = o->has_stalled = false;
        if (is_over)
            degraded_mode_each_session(w, degraded_mode_go_on);
        return;
    }
    if (o->since_ms == 0)
        o->since_ms = now_ms;
    if (now_ms - o->since_ms >= DEGRADED_MODE_PATIENCE_MS)
        degraded_mode_begin(o);
    if (o->is_on)
        degraded_mode_each_session(w, degraded_send_session);
}

void degraded_mode_begin(struct degraded_mode *o)
{
    if (!o->is_on && o->worker->index == 0)
        log_warn("im: no leader, degraded mode: messages are relayed but not stored");
    o->is_on = true;
}

void degraded_mode_stalled(struct degraded_mode *o)
{
    o->has_stalled = true;
}

void degraded_mode_open(struct degraded_mode *o, struct im_worker *w)
{
    o->worker = w;
    o->timer = (struct wheel_timer){.expired = degraded_mode_look, .arg = o};
    wheel_set(loop_wheel(w->loop), &o->timer, im_worker_now_ms(w) + DEGRADED_MODE_LOOK_MS);
}

void degraded_mode_close(struct degraded_mode *o)
{
    if (o->worker)
        wheel_cancel(loop_wheel(o->worker->loop), &o->timer);
}
