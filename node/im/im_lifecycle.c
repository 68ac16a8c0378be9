/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/im_lifecycle.h"

#include <stdlib.h>

#include "base/event/loop.h"
#include "base/event/pool.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "cluster/services/rules/content_rules.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/session_state.h"
#include "node/im/core/user.h"
#include "node/im/presence/pep_cache.h"
#include "node/im/remote/remote_domain.h"
#include "node/im/remote/remote_peer.h"
#include "node/im/remote/remote_presence.h"
#include "node/im/room/room_status.h"
#include "node/im/session/session_teardown.h"
#include "node/im/sync/feed.h"
#include "node/im/sync/group_push.h"
#include "node/im/sync/session_mirror.h"
#include "replication/config_watch.h"

int im_lifecycle_open_worker(struct im *im, unsigned index)
{
    struct im_worker *w = im->workers[index];
    const unsigned count = w->im->config.worker_count;
    scheduler_open(w);
    output_batch_open(w);
    group_push_open(w);
    room_status_open(w);
    feed_load_settings(w);
    drain_open(&w->drain, w);
    w->has_spool = w->im->config.spool != NULL;
    feed_load_nodes(w);
    for (int i = 0; i < IM_GAUGE_COUNT; i++)
        w->gauges[i] = im_gauge((enum im_gauge)i);
    w->outboxes = mem_zeroed(count, sizeof(*w->outboxes));
    send_marks_open(&w->marks, w);
    progress_open(&w->progress, w);
    final_count_open(&w->final_counts, w);
    live_send_open(&w->live_send, w);
    live_receive_open(&w->live_receive, w);
    trace_open(&w->trace);
    wall_presence_open(w);
    const int rc = feed_open(&w->feed, w);
    if (rc < 0) {
        free(w->outboxes);
        w->outboxes = NULL;
        return rc;
    }
    w->is_open = true;
    w->config_watch = config_watch_open(im_replica(w->im), w->loop, CONFIG_WATCH_CLUSTER);
    publication_open(w);
    orphans_open(&w->orphans, w);
    degraded_mode_open(&w->degraded, w);
    push_trigger_open(&w->unreached, w);
    return 0;
}

/* ---- Shutdown --------------------------------------------------------------------------- */

static bool im_worker_is_reaping(const struct im_worker *w)
{
    void *value = NULL;
    for (size_t position = 0; hashmap_next(&w->users, &position, NULL, &value);)
        if (((const struct user *)value)->is_reaping)
            return true;
    return false;
}

static void im_worker_closed(struct message *m, void *owner)
{
    (void)owner;
    struct im_worker *w = CONTAINER_OF(m, struct im_worker, closing);
    void *value = NULL;
    if (im_worker_is_reaping(w)) { /* a queued message is embedded in a user */
        loop_later(w->loop, &w->closing);
        return;
    }
    w->is_open = false;
    wheel_cancel(loop_wheel(w->loop), &w->outbox_timer);
    group_backlog_close(w);
    actor_msg_flush(w);
    session_mirror_done(w);
    w->evicting = NULL;
    for (size_t position = 0; hashmap_next(&w->users, &position, NULL, &value);)
        user_free(value);
    hashmap_done(&w->users);
    hashmap_done(&w->sessions);
    send_marks_done(&w->marks);
    progress_done(&w->progress);
    final_count_done(&w->final_counts);
    recent_changes_done(&w->recent);
    recent_changes_done(&w->recent_remote);
    hashmap_done(&w->rooms);
    content_rules_free(w->rules);
    remote_presence_done(w);
    remote_peer_done(w);
    room_catchup_log_done(&w->absences);
    live_send_done(&w->live_send);
    live_receive_done(&w->live_receive);
    trace_done(w);
    strbuf_done(&w->wire);
    spool_backlog_done(&w->backlog);
    free(w->outboxes);
    w->outboxes = NULL;
    w->closed(w->closed_arg);
}

static void im_worker_close_discard(struct message *m)
{
    (void)m; /* embedded in the worker */
}

/* Ending a session can end others, so each is looked up again by its id. */
static void im_worker_end_sessions(struct im_worker *w)
{
    CLEANUP(strbuf_done) struct strbuf ids = {0};
    struct span id;
    for (size_t position = 0; hashmap_next(&w->sessions, &position, &id, NULL);)
        strbuf_add(&ids, id);
    for (size_t at = 0; at < ids.size; at += SESSION_ID_SIZE) {
        struct session *s = hashmap_find(&w->sessions, span_of(ids.data + at, SESSION_ID_SIZE));
        if (s)
            session_teardown_shut_down(s);
    }
    live_send_flush(&w->live_send);
}

bool im_lifecycle_prepare_close(struct im *im, unsigned index)
{
    struct im_worker *w = im->workers[index];
    void *value = NULL;

    w->will_close = true;
    for (size_t position = 0; hashmap_next(&w->sessions, &position, NULL, &value);) {
        const struct session *s = value;
        for (const struct outbound_queue_item *item = s->outbound.sent.head;
             s->frontend && item; item = item->next)
            if (item->early && item->is_written)
                return false;
    }
    return true;
}

void im_lifecycle_close_worker(struct im *im, unsigned index, void (*closed)(void *arg),
                               void *arg)
{
    struct im_worker *w = im->workers[index];
    w->closing.deliver = im_worker_closed;
    w->closing.discard = im_worker_close_discard;
    w->closed = closed;
    w->closed_arg = arg;
    scheduler_close(w);
    w->is_closing = true;
    output_batch_close(w);
    feed_close(&w->feed);
    publication_close(w);
    temporary_presence_close(w);
    presentity_close(w);
    wall_presence_close(w);
    wall_audit_close(w);
    room_status_close(w);
    orphans_close(&w->orphans);
    degraded_mode_close(&w->degraded);
    push_trigger_close(&w->unreached);
    config_watch_close(STEAL(w->config_watch));
    drain_close(&w->drain);
    position_batch_flush(w);
    progress_flush(&w->progress);
    im_worker_end_sessions(w);
    session_teardown_give_up(w);
    progress_flush(&w->progress);
    im_worker_settled(w);
}

void im_lifecycle_free(struct im *im)
{
    if (!im)
        return;
    for (unsigned i = 0; i < im->config.worker_count; i++) {
        pool_free(im->workers[i]->searches);
        pool_free(im->workers[i]->lists);
        remote_domain_done(im->workers[i]);
        room_table_done(&im->workers[i]->statuses);
        free(im->workers[i]);
    }
    free((void *)im->workers);
    free((void *)im->loops);
    pep_cache_free(im->pep_cache);
    free(im->domain);
    free(im);
}
