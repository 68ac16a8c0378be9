/* SPDX-License-Identifier: Apache-2.0 */
/* The replicator's I/O interface in a real process: threads, clocks and disks. */
#include "base/event/loop.h"
#include "base/sys/metric.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "replication/checkpoint_source.h"
#include "replication/log/free_space.h"
#include "replication/log/log_writer.h"
#include "replication/log/raftdb.h"
#include "replication/log/rocks.h"
#include "replication/raft/proposal_queue.h"
#include "replication/raft/read_index.h"
#include "replication/replica_core.h"
#include "replication/snapshot/checkpoint_install.h"
#include "replication/state/state_writer.h"
#include "replication/state/statedb.h"
#include "replication/state/statedb_flush.h"

static uint64_t replica_io_now_ms(void *arg)
{
    return loop_now_ms(((struct replica *)arg)->loop);
}

static uint64_t replica_io_now_us(void *arg)
{
    return ((struct replica *)arg)->config.now_us();
}

static uint64_t replica_io_steady_us(void *arg)
{
    (void)arg;
    return monoclock_us();
}

static void replica_io_look(struct replica *r)
{
    config_watch_hub_look(&r->config_hub, statedb_view(r->statedb), &r->shared);
}

static void turn_due(struct message *self, void *owner)
{
    (void)self;
    replicator_turn(((struct replica *)owner)->replicator);
    replica_io_look(owner);
}

static void message_kept(struct message *self)
{
    (void)self; /* embedded in the replica */
}

static void replica_io_turn(void *arg)
{
    struct replica *r = arg;
    loop_later(r->loop, &r->turn);
}

/* Processes queued messages before the tick. Otherwise a Raft timeout could treat a node as
 * silent although its message has arrived. */
static void tick_due(struct message *self, void *owner)
{
    (void)self;
    struct replica *r = owner;
    r->is_tick_queued = false;
    loop_drain(r->loop);
    replicator_tick(r->replicator);
    replica_io_look(r);
}

static void tick_expired(struct wheel_timer *timer, void *arg)
{
    (void)timer;
    struct replica *r = arg;
    if (!r->is_tick_queued)
        loop_at_turn_end(r->loop, &r->tick_due);
    r->is_tick_queued = true;
}

static void replica_io_wake(uint64_t at_ms, void *arg)
{
    struct replica *r = arg;
    if (at_ms == UINT64_MAX)
        wheel_cancel(loop_wheel(r->loop), &r->tick);
    else
        wheel_set(loop_wheel(r->loop), &r->tick, at_ms);
}

static void replica_io_append(struct log_writer_request *request, void *arg)
{
    log_writer_append(((struct replica *)arg)->writer, request);
}

static void replica_io_flush(void *arg)
{
    state_writer_flush(((struct replica *)arg)->flusher);
}

static void replica_io_send(uint64_t to, struct span message, void *arg)
{
    const struct replica *r = arg;
    if (r->events.send)
        r->events.send(to, message, r->events.arg);
}

static void replica_io_fetch(uint64_t index, uint64_t from, void *arg)
{
    const struct replica *r = arg;
    if (r->events.wanted)
        r->events.wanted(index, from, r->events.arg);
}

static void replica_io_retire(struct statedb_disk *base, void *arg)
{
    checkpoint_install_retire(((struct replica *)arg)->taker, base);
}

static int replica_io_check_space(void *arg)
{
    struct replica *r = arg;
    return free_space_check(r->data_dir, r->config.free_space_min, &r->shared.disk_free,
                            &r->shared.disk_size);
}

static void replica_io_answer(struct proposal *p, void *arg)
{
    const struct replica *r = arg;
    if (p->rc == 0)
        store_metrics_took(r->metrics.commit_seconds, p->since_us, monoclock_us());
    store_metrics_note(&r->metrics,
                       p->rc == 0             ? STORE_METRICS_COMMITTED
                       : p->rc == ERR_UNKNOWN ? STORE_METRICS_UNKNOWN
                                              : STORE_METRICS_REFUSED,
                       1);
    proposal_queue_answer(p, p->rc);
}

static void read_returned(struct message *self, void *owner)
{
    struct read_index_read *read = CONTAINER_OF(self, struct read_index_read, message);
    read->ready(read, owner);
}

void replica_io_answer_read(struct read_index_read *read, void *arg)
{
    (void)arg;
    read->message.deliver = read_returned;
    read->message.discard = message_kept;
    loop_reply(read->home, &read->message);
}

static void notify_all_due(struct wheel_timer *timer, void *arg)
{
    (void)timer;
    const struct replica *r = arg;
    (void)commit_watch_notify(&r->listeners, statedb_index(r->statedb), NULL);
}

static void replica_io_applied(uint64_t index, void *arg)
{
    struct replica *r = arg;
    const struct commit_news *news = r->replicator ? replicator_news(r->replicator) : NULL;
    if (news)
        metric_add(r->applied_entries, (int64_t)news->entry_count);
    replica_io_look(r);
    if (commit_watch_notify(&r->listeners, index, news))
        wheel_cancel(loop_wheel(r->loop), &r->notify_all);
    else if (!wheel_is_set(&r->notify_all))
        loop_timer_after(r->loop, &r->notify_all, COMMIT_WATCH_DELAY_MS);
}

static void replica_io_changed(void *arg)
{
    struct replica *r = arg;
    replica_io_look(r);
    if (r->events.changed)
        r->events.changed(r->events.arg);
}

void replica_io_report_log(const struct replica *r, const char *why)
{
    if (r->raftdb && raftdb_is_lost(r->raftdb) && r->events.log_lost)
        r->events.log_lost(why, r->events.arg);
}

static void replica_io_failed(int rc, const char *why, void *arg)
{
    const struct replica *r = arg;
    replica_io_report_log(r, why);
    r->events.failed(rc, why, r->events.arg);
}

static void replica_io_closed(void *arg)
{
    struct replica *r = arg;
    wheel_cancel(loop_wheel(r->loop), &r->tick);
    wheel_cancel(loop_wheel(r->loop), &r->notify_all);
    checkpoint_source_close(r->checkpoint_source);
    state_writer_close(STEAL(r->flusher)); /* also completes a running flush */
    /* Saves a replay at the next start, and leaves nothing in the write-ahead logs. */
    if (!atomic_cell_get(&r->shared.is_failed) && statedb_flush_all(r->statedb) == 0) {
        rocks_flush(raftdb_rocks(r->raftdb));
        statedb_flush_tables(r->statedb);
    }
    if (r->events.closed)
        r->events.closed(r->events.arg);
    loop_stop(r->loop);
}

struct replicator_io replica_io_callbacks(struct replica *r)
{
    r->turn = (struct message){.deliver = turn_due, .discard = message_kept};
    r->tick_due = (struct message){.deliver = tick_due, .discard = message_kept};
    r->tick = (struct wheel_timer){.expired = tick_expired, .arg = r};
    r->notify_all = (struct wheel_timer){.expired = notify_all_due, .arg = r};
    return (struct replicator_io){.now_ms = replica_io_now_ms,
                                  .now_us = replica_io_now_us,
                                  .steady_us =
                                      r->config.keeps_time ? replica_io_steady_us : NULL,
                                  .timed = replica_time_updated,
                                  .turn = replica_io_turn,
                                  .wake = replica_io_wake,
                                  .append = replica_io_append,
                                  .flush = replica_io_flush,
                                  .fetch = replica_io_fetch,
                                  .retire = replica_io_retire,
                                  .send = replica_io_send,
                                  .check_space = replica_io_check_space,
                                  .answer = replica_io_answer,
                                  .answer_read = replica_io_answer_read,
                                  .applied = replica_io_applied,
                                  .changed = replica_io_changed,
                                  .failed = replica_io_failed,
                                  .closed = replica_io_closed,
                                  .arg = r};
}
