/* SPDX-License-Identifier: Apache-2.0 */
#include "node/web/webhook/webhook_monitor.h"

#include <inttypes.h>
#include <stdio.h>

#include "admin/users/admin_message.h"
#include "admin/users/webhook_status.h"
#include "base/sys/log.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/hashmap.h"
#include "base/util/mem.h"
#include "base/util/utf8.h"
#include "cluster/services/object/object_batch.h"
#include "cluster/services/object/object_store.h"
#include "node/web/webhook/webhook_send.h"
#include "replication/commit_send.h"
#include "replication/replica.h"

enum {
    MONITOR_TICK_MS = 500,
    MONITOR_LOG_MS = 5000,     /* between a webhook's log lines */
    MONITOR_PAUSE_MS = 5000,   /* without a post beyond the rate */
    MONITOR_NOTICE_MS = 60000, /* between the notices of such posts */
};

struct monitor_hook {
    struct webhook_monitor *monitor;
    char *uuid;
    struct wheel_timer timer; /* set while an outcome or a notice is pending */
    Admin__WebhookStatus outcomes;
    char refusal[UTF8_PRINTABLE_MAX + 1];
    uint64_t written_ms, next_log_ms;
    uint64_t excess_count, first_excess_ms, last_excess_ms, next_notice_ms;
    struct monitor_notice *notice; /* being sent */
};

struct monitor_notice {
    struct admin_local_call send;
    struct monitor_hook *hook; /* NULL once that is freed */
    uint64_t count;
};

struct webhook_monitor {
    const struct web_context *web;
    struct hashmap buckets, hooks; /* by a webhook's UUID */
};

static void monitor_hook_free(struct monitor_hook *h)
{
    wheel_cancel(loop_wheel(h->monitor->web->loop), &h->timer);
    if (h->notice)
        h->notice->hook = NULL;
    free(h->uuid);
    free(h);
}

/* ---- Posts beyond the rate -------------------------------------------------------------- */

static void monitor_notice_free(struct admin_local_call *q)
{
    admin_local_call_done(q);
    free(CONTAINER_OF(q, struct monitor_notice, send));
}

/* A count that may not have been stored is sent again; one that the destination refuses is not.
 */
static void monitor_notice_answered(struct admin_local_call *q, void *owner)
{
    const struct monitor_notice *notice = CONTAINER_OF(q, struct monitor_notice, send);
    (void)owner;

    if (notice->hook) {
        notice->hook->notice = NULL;
        if (webhook_send_status(q) != 503)
            notice->hook->excess_count -= notice->count;
    }
    monitor_notice_free(q);
}

static void monitor_notify(struct monitor_hook *h, const Admin__Webhook *hook, uint64_t now_ms)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};

    if (h->excess_count == 0 || h->notice || now_ms < h->next_notice_ms ||
        now_ms <
            MIN(h->last_excess_ms + MONITOR_PAUSE_MS, h->first_excess_ms + MONITOR_NOTICE_MS))
        return;
    if (!hook->enabled) {
        h->excess_count = 0;
        return;
    }
    strbuf_printf(&text, "[%" PRIu64 " %s refused, because this webhook accepts %u a minute]",
                  h->excess_count, h->excess_count == 1 ? "post was" : "posts were",
                  (unsigned)hook->per_minute);
    h->next_notice_ms = now_ms + MONITOR_NOTICE_MS;
    h->notice = mem_zeroed(1, sizeof(*h->notice));
    h->notice->hook = h;
    h->notice->count = h->excess_count;
    h->notice->send.answered = monitor_notice_answered;
    h->notice->send.dropped = monitor_notice_free;
    webhook_send(h->monitor->web, hook, text.data, &h->notice->send);
}

/* ---- Outcomes --------------------------------------------------------------------------- */

/* Returns whether the stored status still lacks an outcome. The write expects the version that
 * was read, so one that loses against another node's is repeated. */
static bool monitor_write(struct monitor_hook *h, struct arena *arena, uint64_t now_ms)
{
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    const struct web_context *web = h->monitor->web;
    const struct statedb_view *view = replica_view(web->replica);

    Admin__WebhookStatus *status = webhook_status_read(view, h->uuid, arena);
    const uint64_t interval_ms = webhook_status_merge(status, &h->outcomes);
    if (interval_ms == 0 || (h->written_ms && now_ms < h->written_ms + interval_ms))
        return interval_ms > 0;
    h->written_ms = now_ms;
    (void)object_batch_put(&batch, &kinds_webhook_status, status,
                           status->version ? OBJECT_BATCH_REPLACE : OBJECT_BATCH_CREATE);
    commit_send(web->replica, web->loop, object_batch_command(&batch), NULL, NULL);
    return true;
}

static void monitor_flush(struct wheel_timer *timer, void *arg)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    struct monitor_hook *h = arg;
    const struct web_context *web = h->monitor->web;
    const uint64_t now_ms = loop_now_ms(web->loop);
    Admin__Webhook *hook = NULL;
    const int rc = OBJECT_FIND(replica_view(web->replica), kinds_webhook, "uuid",
                               span_text(h->uuid), &arena, &hook);

    if (rc == 0) {
        (void)hashmap_remove(&h->monitor->hooks, span_text(h->uuid));
        monitor_hook_free(h);
        return;
    }
    if (rc == 1)
        monitor_notify(h, hook, now_ms);
    if (rc < 0 || monitor_write(h, &arena, now_ms) || h->excess_count > 0)
        loop_timer_after(web->loop, timer, MONITOR_TICK_MS);
}

/* Also schedules a tick. */
static struct monitor_hook *monitor_find(struct webhook_monitor *monitor, const char *uuid)
{
    struct monitor_hook *h = hashmap_find(&monitor->hooks, span_text(uuid));

    if (!h) {
        CLEANUP(strbuf_done) struct strbuf copy = {0};
        strbuf_add_text(&copy, uuid);
        h = mem_zeroed(1, sizeof(*h));
        h->monitor = monitor;
        h->uuid = strbuf_steal(&copy);
        h->timer = (struct wheel_timer){.expired = monitor_flush, .arg = h};
        admin__webhook_status__init(&h->outcomes);
        h->outcomes.refusal = h->refusal;
        (void)hashmap_set(&monitor->hooks, span_text(uuid), h);
    }
    if (!wheel_is_set(&h->timer))
        loop_timer_after(monitor->web->loop, &h->timer, MONITOR_TICK_MS);
    return h;
}

uint64_t webhook_monitor_charge(struct webhook_monitor *monitor, const Admin__Webhook *hook)
{
    const uint64_t now_ms = loop_now_ms(monitor->web->loop);
    const uint64_t wait_ms =
        admin_message_charge(&monitor->buckets, hook->uuid, hook->per_minute, now_ms);

    if (wait_ms == 0)
        return 0;
    struct monitor_hook *h = monitor_find(monitor, hook->uuid);
    if (h->excess_count++ == 0)
        h->first_excess_ms = now_ms;
    h->last_excess_ms = now_ms;
    return wait_ms;
}

void webhook_monitor_record(struct webhook_monitor *monitor, const Admin__Webhook *hook,
                            int status, const char *reason)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct monitor_hook *h = monitor_find(monitor, hook->uuid);
    const uint64_t now_ms = loop_now_ms(monitor->web->loop);

    if (status == 200) {
        h->outcomes.success_us = monoclock_wall_us();
        return;
    }
    h->outcomes.refusal_us = monoclock_wall_us();
    (void)snprintf(h->refusal, sizeof(h->refusal), "%d: %s", status,
                   utf8_printable(reason, &arena));
    utf8_repair(h->refusal);
    if (now_ms < h->next_log_ms)
        return;
    h->next_log_ms = now_ms + MONITOR_LOG_MS;
    log_info("webhook: a post was refused", LOG_STR("webhook", hook->name),
             LOG_STR("why", h->refusal));
}

struct webhook_monitor *webhook_monitor_new(const struct web_context *web)
{
    struct webhook_monitor *monitor = mem_zeroed(1, sizeof(*monitor));

    monitor->web = web;
    return monitor;
}

void webhook_monitor_free(struct webhook_monitor *monitor)
{
    void *hook = NULL;

    for (size_t at = 0; hashmap_next(&monitor->hooks, &at, NULL, &hook);)
        monitor_hook_free(hook);
    hashmap_done(&monitor->hooks);
    admin_message_buckets_done(&monitor->buckets);
    free(monitor);
}
