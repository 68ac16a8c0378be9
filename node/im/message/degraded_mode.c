/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/message/degraded_mode.h"

#include <stdlib.h>

#include "base/event/loop.h"
#include "base/sys/log.h"
#include "base/util/mem.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/session_state.h"
#include "node/im/message/degraded_send.h"
#include "node/im/session/drain.h"
#include "node/im/spool/spool.h"
#include "node/im/stream/session_input.h"
#include "replication/config_watch.h"
#include "replication/replica.h"

/* Includes ended sessions, because their input must still take effect. */
static void degraded_mode_each_session(struct im_worker *w, void (*each)(struct session *s))
{
    void *value = NULL;
    LIST_EACH_SAFE (s, &w->leaving, leaving)
        each(s);
    /* each() may follow the feed and so remove sessions from the map (feed.h). */
    struct session **sessions = mem_zeroed(hashmap_count(&w->sessions) + 1, sizeof(void *));
    size_t count = 0;
    for (size_t position = 0; hashmap_next(&w->sessions, &position, NULL, &value);)
        sessions[count++] = value;
    for (size_t i = 0; i < count; i++)
        each(sessions[i]);
    free((void *)sessions);
}

static void degraded_mode_continue(struct session *s)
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
    o->is_asleep = false;
    wheel_set(loop_wheel(w->loop), t, now_ms + DEGRADED_MODE_LOOK_MS);
    if (w->im->config.spool)
        spool_backlog_trim(&w->backlog, spool_committed(w->im->config.spool));
    /* No log entry can report node changes now. */
    if ((o->is_on || o->is_releasing || status.health.is_releasing) &&
        w->im->config.nodes_changed)
        w->im->config.nodes_changed(w->im->config.arg);
    o->is_releasing = status.health.is_releasing;
    if (o->is_releasing)
        drain_release(w);
    if (status.leader_id != 0) {
        const bool is_over = o->is_on || o->has_stalled;
        if (o->is_on && w->index == 0)
            log_info("im: quorum restored, degraded mode ends");
        o->since_ms = 0;
        o->is_on = o->is_total = o->is_lasting = o->has_stalled = false;
        if (is_over)
            degraded_mode_each_session(w, degraded_mode_continue);
        o->is_asleep = !is_over && !o->is_releasing && hashmap_count(&w->backlog.users) == 0;
        if (o->is_asleep)
            config_watch_await(w->config_watch, t, CONFIG_WATCH_FOREVER);
        return;
    }
    if (o->since_ms == 0)
        o->since_ms = now_ms;
    if (now_ms - o->since_ms >= DEGRADED_MODE_TIMEOUT_MS + status.election_extra_ms)
        degraded_mode_begin(o);
    o->is_total = o->is_on && status.is_needed;
    o->is_lasting =
        o->is_total || (o->is_on && now_ms - o->since_ms >= DEGRADED_MODE_LASTING_MS);
    if (o->is_on)
        degraded_mode_each_session(w, degraded_send_session);
}

void degraded_mode_wake(struct degraded_mode *o)
{
    if (o->is_asleep)
        loop_timer_after(o->worker->loop, &o->timer, DEGRADED_MODE_LOOK_MS);
    o->is_asleep = false;
}

void degraded_mode_begin(struct degraded_mode *o)
{
    struct replica_status status;
    replica_status(im_replica(o->worker->im), &status);
    if (status.health.is_releasing || status.health.has_quorum_elsewhere) {
        degraded_mode_stalled(o);
        return;
    }
    if (!o->is_on && o->worker->index == 0)
        log_warn("im: no quorum, degraded mode begins");
    o->is_on = true;
    degraded_mode_wake(o);
}

void degraded_mode_stalled(struct degraded_mode *o)
{
    o->has_stalled = true;
    degraded_mode_wake(o);
}

void degraded_mode_open(struct degraded_mode *o, struct im_worker *w)
{
    struct replica_status status;
    replica_status(im_replica(w->im), &status);
    o->worker = w;
    if (status.epoch == 0 && status.leader_id == 0) /* the node started without a quorum */
        degraded_mode_begin(o);
    o->timer = (struct wheel_timer){.expired = degraded_mode_look, .arg = o};
    loop_timer_after(w->loop, &o->timer, DEGRADED_MODE_LOOK_MS);
}

void degraded_mode_close(struct degraded_mode *o)
{
    o->is_asleep = false;
    if (o->worker)
        wheel_cancel(loop_wheel(o->worker->loop), &o->timer);
}
