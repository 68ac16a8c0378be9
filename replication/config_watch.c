/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/config_watch.h"

#include <stdlib.h>

#include "base/event/loop.h"
#include "base/event/wakeup.h"
#include "base/sys/failed_read.h"
#include "base/sys/monoclock.h"
#include "base/util/mem.h"
#include "replication/replicator.h"
#include "replication/state/statedb_memo.h"

enum { WATCH_RETRY_MS = 1000 };

struct config_watch {
    struct config_watch_hub *hub;
    TAILQ_ENTRY(config_watch) entry;
    unsigned topics;
    struct wakeup *wakeup;
    uint64_t sent_count; /* under the hub's lock, like the next */
    bool has_changed;    /* while it is set, no further wakeup is sent */

    struct loop *loop;
    struct wheel_timer pause;
    struct wheel_timer **timers;
    size_t count, capacity;
};

/* A timer that is not set has been cancelled, or its work is running. */
static void watch_fire(struct wheel_timer *pause, void *arg)
{
    struct config_watch *w = arg;

    rwlock_write(&w->hub->lock);
    const bool has_changed = w->has_changed;
    w->has_changed = false;
    rwlock_leave(&w->hub->lock);
    if (!has_changed)
        return;
    for (size_t i = 0; i < w->count; i++)
        if (wheel_is_set(w->timers[i]))
            loop_timer_after(w->loop, w->timers[i], 0);
    w->count = 0;
    loop_timer_after(w->loop, pause, CONFIG_WATCH_PAUSE_MS);
}

static void watch_woken(uint64_t value, void *arg)
{
    struct config_watch *w = arg;

    (void)value;
    if (!wheel_is_set(&w->pause))
        watch_fire(&w->pause, w);
}

struct config_watch *config_watch_open(struct replica *replica, struct loop *loop,
                                       unsigned topics)
{
    struct config_watch *w = mem_zeroed(1, sizeof(*w));

    w->hub = replica_status_config_hub(replica);
    w->topics = topics;
    w->loop = loop;
    w->pause = (struct wheel_timer){.expired = watch_fire, .arg = w};
    if (wakeup_open(loop, watch_woken, w, &w->wakeup) < 0)
        abort();
    rwlock_write(&w->hub->lock);
    TAILQ_APPEND(&w->hub->watches, w, entry);
    rwlock_leave(&w->hub->lock);
    return w;
}

void config_watch_close(struct config_watch *w)
{
    if (!w)
        return;
    rwlock_write(&w->hub->lock);
    TAILQ_REMOVE(&w->hub->watches, w, entry);
    rwlock_leave(&w->hub->lock);
    wakeup_close(w->wakeup);
    wheel_cancel(loop_wheel(w->loop), &w->pause);
    free((void *)w->timers);
    free(w);
}

void config_watch_await(struct config_watch *w, struct wheel_timer *timer, uint64_t within_ms)
{
    const uint64_t now_ms = loop_now_ms(w->loop);

    if (failed_read_is_noted())
        within_ms = MIN(within_ms, WATCH_RETRY_MS);
    wheel_set(loop_wheel(w->loop), timer, now_ms + MIN(within_ms, UINT64_MAX - now_ms));
    for (size_t i = 0; i < w->count; i++)
        if (w->timers[i] == timer)
            return;
    if (w->count == w->capacity) {
        w->capacity = (2 * w->capacity) + 1;
        w->timers =
            (struct wheel_timer **)mem_resized((void *)w->timers, w->capacity, sizeof(void *));
    }
    w->timers[w->count++] = timer;
}

uint64_t config_watch_until_ms(uint64_t due_us)
{
    const uint64_t now_us = monoclock_wall_us();
    return due_us > now_us ? ((due_us - now_us) / 1000) + 1 : 0;
}

/* ---- The hub ----------------------------------------------------------------------------- */

void config_watch_hub_init(struct config_watch_hub *hub)
{
    *hub = (struct config_watch_hub){0};
    rwlock_init(&hub->lock);
}

void config_watch_hub_done(struct config_watch_hub *hub)
{
    rwlock_done(&hub->lock);
}

void config_watch_hub_notify(struct config_watch_hub *hub, unsigned topics)
{
    rwlock_write(&hub->lock);
    TAILQ_EACH (w, &hub->watches, entry)
        if ((w->topics & topics) && !w->has_changed) {
            w->has_changed = true;
            wakeup_send(w->wakeup, ++w->sent_count);
        }
    rwlock_leave(&hub->lock);
}

static bool hub_update(uint64_t *seen, uint64_t value)
{
    const bool is_new = *seen != value;
    *seen = value;
    return is_new;
}

void config_watch_hub_look(struct config_watch_hub *hub, const struct statedb_view *view,
                           const struct replicator_shared *shared)
{
    const uint64_t role =
        atomic_cell_get(&shared->is_leader) << 1 | atomic_cell_get(&shared->is_ready);
    unsigned topics = 0;

    if (hub_update(&hub->config_version, statedb_memo_config_version(view)))
        topics |= CONFIG_WATCH_CLUSTER;
    if (hub_update(&hub->leader_id, atomic_cell_get(&shared->leader_id)))
        topics |= CONFIG_WATCH_CLUSTER;
    if (hub_update(&hub->role, role))
        topics |= CONFIG_WATCH_CLUSTER;
    if (hub_update(&hub->accounts_version, statedb_memo_accounts_version(view)))
        topics |= CONFIG_WATCH_ACCOUNTS;
    if (topics)
        config_watch_hub_notify(hub, topics);
}
