/* SPDX-License-Identifier: Apache-2.0 */
/* Lets background work sleep until it may have something to do.
 *
 * The work has a timer. When it has read the store and found nothing to do before some time, or
 * at all, it hands that timer to its loop's watch. The watch fires it early if a topic changes.
 * It does not say what has changed, so the work reads again. A change fires the timers at once,
 * and further ones at most every CONFIG_WATCH_PAUSE_MS.
 *
 * Threads: a watch belongs to its loop; the hub serves any thread. */
#pragma once

#include <stdint.h>

#include "base/event/rwlock.h"
#include "base/util/list.h"

struct config_watch;
struct loop;
struct replica;
struct replicator_shared;
struct statedb_view;
struct wheel_timer;

enum { CONFIG_WATCH_PAUSE_MS = 200 };
static constexpr uint64_t CONFIG_WATCH_FOREVER = UINT64_MAX;

enum config_watch_topic {
    /* The rows of statedb_memo_config_version(); the leader; this node's readiness, health and
     * damage; a step of the trusted time. */
    CONFIG_WATCH_CLUSTER = 1 << 0,
    CONFIG_WATCH_ACCOUNTS = 1 << 1, /* KEYSPACE_USERS */
};

/* topics: bits. Aborts if the process has no file descriptor left. */
struct config_watch *config_watch_open(struct replica *replica, struct loop *loop,
                                       unsigned topics);
/* It leaves the timers as they are. NULL is fine. */
void config_watch_close(struct config_watch *w);

/* Sets a timer of the watch's loop, to fire after within_ms or at the next change. Call it in
 * the callback that has read the state, or a change in between is missed. After a failed read
 * (failed_read.h) it fires within a second. The timer may be set or cancelled as usual, but its
 * memory must last until the watch is closed. */
void config_watch_await(struct config_watch *w, struct wheel_timer *timer, uint64_t within_ms);

/* The delay until a time of the wall clock, rounded up; 0 if that has passed. */
uint64_t config_watch_until_ms(uint64_t due_us);

/* ---- For the replica --------------------------------------------------------------------- */

struct config_watch_hub {
    struct rwlock lock; /* guards `watches` */
    TAILQ_HEAD(, config_watch) watches;
    /* As of the last config_watch_hub_look(). */
    uint64_t config_version, accounts_version, leader_id, role;
};

/* The replica's hub. */
struct config_watch_hub *replica_status_config_hub(struct replica *r);

void config_watch_hub_init(struct config_watch_hub *hub);
void config_watch_hub_done(struct config_watch_hub *hub);
void config_watch_hub_notify(struct config_watch_hub *hub, unsigned topics);
/* Notifies of what has changed since the last call. The replication thread only. */
void config_watch_hub_look(struct config_watch_hub *hub, const struct statedb_view *view,
                           const struct replicator_shared *shared);
