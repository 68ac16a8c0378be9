/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/access/audit_syslog.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include "admin/access/audit_summary.h"
#include "admin/access/syslog_client.h"
#include "base/net/dial.h"
#include "base/sys/log.h"
#include "base/sys/metric.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/core/services_task.h"
#include "cluster/services/core/services_watch.h"
#include "cluster/services/object/audit_row.h"
#include "cluster/services/object/object_edit.h"
#include "proto/rpc/object/kinds_access.h"
#include "replication/replica.h"

enum {
    SYSLOG_POLL_MS = 1000,
    SYSLOG_RETRY_MS = 3000,
    SYSLOG_DEADLINE_MS = 10000, /* for connecting, and as much for the rest */
    SYSLOG_BATCH_MAX = 500,
    SYSLOG_COUNT_MAX = 10000,
    SYSLOG_LATE_S = 60,
};

typedef Admin__AuditRecord audit_record;
typedef Admin__AuditSyslog syslog_config;

/* One batch is under way at a time. While fd is open, the pool's thread has ssl and why. */
struct audit_syslog {
    struct services_context *services;
    struct services_task task;
    struct wheel_timer timer, deadline;
    struct dial *dial;
    int fd;
    SSL *ssl;
    unsigned facility;
    struct strbuf frames, why;
    struct object_batch deletions;
    bool is_delivered, is_late, is_closed;
    struct strbuf error; /* of the last attempt; empty: none */
    struct metric *sent, *failures, *delay;
};

/* ---- The queue -------------------------------------------------------------------------- */

struct syslog_backlog {
    size_t count;
    uint64_t oldest_s; /* its age */
};

static struct syslog_backlog syslog_backlog(const struct statedb_view *view, size_t max)
{
    struct syslog_backlog backlog = {0};
    OBJECT_EACH (kinds_access_unsent, record, view, NULL) {
        const uint64_t time_us = record->time_us, now_us = wallclock_us();
        if (backlog.count++ == 0 && time_us < now_us)
            backlog.oldest_s = (now_us - time_us) / 1000000;
        if (backlog.count >= max)
            break;
    }
    return backlog;
}

/* ---- Sending ---------------------------------------------------------------------------- */

/* Ends a round and schedules the next. */
static void syslog_rest(struct audit_syslog *s, uint64_t delay_ms)
{
    SSL_free(STEAL(s->ssl));
    strbuf_done(&s->frames);
    strbuf_clear(&s->why);
    object_batch_done(&s->deletions);
    s->deletions = (struct object_batch){0};
    if (!s->is_closed)
        loop_timer_after(s->services->loop, &s->timer, delay_ms);
}

static void syslog_fail(struct audit_syslog *s, const char *why)
{
    metric_add(s->failures, 1);
    if (!span_is(strbuf_span(&s->error), why))
        log_warn("audit: cannot send to the syslog server", LOG_STR("why", why));
    strbuf_clear(&s->error);
    strbuf_add_text(&s->error, why);
    syslog_rest(s, SYSLOG_RETRY_MS);
}

/* If the deletion failed, the records are sent again. */
static void syslog_deleted(int rc, const Store__Result *result, void *arg)
{
    struct audit_syslog *s = arg;
    (void)result;
    syslog_rest(s, rc < 0                                   ? SYSLOG_RETRY_MS
                   : s->deletions.count == SYSLOG_BATCH_MAX ? 0
                                                            : SYSLOG_POLL_MS);
}

static void syslog_work(struct services_task *task)
{
    struct audit_syslog *s = CONTAINER_OF(task, struct audit_syslog, task);
    s->is_delivered = syslog_client_send(s->ssl, s->fd, strbuf_span(&s->frames), &s->why);
}

static void syslog_worked(struct services_task *task)
{
    struct audit_syslog *s = CONTAINER_OF(task, struct audit_syslog, task);
    wheel_cancel(loop_wheel(s->services->loop), &s->deadline);
    (void)close(s->fd);
    s->fd = -1;
    if (s->is_closed) {
        syslog_rest(s, 0);
    } else if (s->is_late || !s->is_delivered) {
        syslog_fail(s,
                    s->is_late ? "the server did not take the records in time" : s->why.data);
    } else {
        metric_add(s->sent, (int64_t)s->deletions.count);
        strbuf_clear(&s->error);
        services_propose_for(s->services, object_batch_command(&s->deletions), syslog_deleted,
                             s);
    }
}

static void syslog_interrupt(struct wheel_timer *timer, void *arg)
{
    struct audit_syslog *s = arg;
    (void)timer;
    s->is_late = true;
    (void)shutdown(s->fd, SHUT_RDWR);
}

static void syslog_connected(int result, void *arg)
{
    struct audit_syslog *s = arg;
    struct loop *loop = s->services->loop;

    s->dial = NULL;
    if (result < 0) {
        strbuf_printf(&s->why, "cannot connect: %s", err_name(result));
        syslog_fail(s, s->why.data);
        return;
    }
    s->fd = result;
    s->is_late = false;
    if (services_task_start(&s->task, s->services, syslog_work, syslog_worked) < 0) {
        (void)close(s->fd);
        s->fd = -1;
        syslog_fail(s, "no thread is available");
        return;
    }
    loop_timer_after(loop, &s->deadline, SYSLOG_DEADLINE_MS);
}

static bool syslog_take(struct audit_syslog *s, const audit_record *unsent)
{
    CLEANUP(arena_done) struct arena arena = {0};
    audit_record record = *unsent;

    object_batch_delete(&s->deletions, &kinds_access_unsent, span_text(record.name))
        ->is_required = false;
    record.name += strnlen(record.name, AUDIT_ROW_COPY_DIGITS);
    record.summary = audit_summary_of(&record, &arena);
    syslog_client_frame(&record, s->facility, &s->frames);
    return s->deletions.count < SYSLOG_BATCH_MAX;
}

static void syslog_poll(struct wheel_timer *timer, void *arg)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    struct audit_syslog *s = arg;
    const struct statedb_view *view = replica_view(s->services->replica);
    const syslog_config *config = audit_row_syslog(view, &arena);
    struct replica_status status;

    replica_status(s->services->replica, &status);
    const bool has_backlog = config && syslog_backlog(view, 1).count > 0;
    metric_set(s->delay, has_backlog ? (double)syslog_backlog(view, 1).oldest_s : 0);
    if (config && status.is_leader) {
        s->facility = config->facility;
        OBJECT_EACH (kinds_access_unsent, record, view, NULL)
            if (!syslog_take(s, record))
                break;
    }
    if (!config || s->deletions.count == 0) {
        strbuf_clear(&s->error);
        syslog_rest(s, SYSLOG_POLL_MS);
        if (!has_backlog)
            services_watch_await(s->services, timer, CONFIG_WATCH_FOREVER);
    } else if (!(s->ssl = syslog_client_new(config, &s->why))) {
        syslog_fail(s, strbuf_span(&s->why).ptr);
    } else if (dial_start(s->services->loop, (const char *[]){config->host}, 1,
                          (uint16_t)config->port, SYSLOG_DEADLINE_MS, syslog_connected, s,
                          &s->dial) < 0) {
        syslog_fail(s, "the host is not valid");
    }
}

/* ---- The module ------------------------------------------------------------------------- */

static bool syslog_stage(struct object_edit *edit)
{
    CLEANUP(strbuf_done) struct strbuf why = {0};
    syslog_config *config = edit->object;

    if (!config->client_certificate[0])
        object_value_clear(config, "client_key");
    else if (!config->client_key[0])
        return object_value_fail(&edit->error, RPC_STATUS_INVALID_ARGUMENT, NULL,
                                 "client_certificate needs a client_key");
    SSL *ssl = syslog_client_new(config, &why);
    const bool is_usable = ssl != NULL;
    SSL_free(ssl);
    if (!is_usable)
        return object_value_fail(&edit->error, RPC_STATUS_INVALID_ARGUMENT, NULL, "%s",
                                 strbuf_span(&why).ptr);
    if (config->host[0])
        edit->notice =
            OBJECT_EDIT_EFFECT(edit, NOTE, "presencectl check audit shows whether they arrive",
                               "records are sent from now on");
    return object_edit_put(edit);
}

static void syslog_complete(struct services_context *services, void *object,
                            struct arena *arena)
{
    (void)arena;
    ((syslog_config *)object)->pending =
        (uint32_t)syslog_backlog(replica_view(services->replica), SYSLOG_COUNT_MAX).count;
}

static void syslog_check(struct check_report *report)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    const struct audit_syslog *s =
        services_module_state(report->services, &audit_syslog_module);
    const struct statedb_view *view = replica_view(report->services->replica);
    const syslog_config *config = audit_row_syslog(view, &arena);

    if (!config) {
        check_report_add(report, "audit.syslog", CHECK_REPORT_PASS, NULL,
                         "no syslog server is set");
        return;
    }
    const struct syslog_backlog backlog = syslog_backlog(view, SYSLOG_COUNT_MAX);
    if (backlog.count > 0 && (s->error.size || backlog.oldest_s >= SYSLOG_LATE_S))
        check_report_add(report, "audit.syslog", CHECK_REPORT_WARN,
                         "check the server and its certificate: presencectl syslog show",
                         "%zu audit records wait for %s, the oldest for %" PRIu64 " s%s%s",
                         backlog.count, config->host, backlog.oldest_s,
                         s->error.size ? ": " : "", strbuf_span(&s->error).ptr);
    else
        check_report_add(report, "audit.syslog", CHECK_REPORT_PASS, NULL,
                         "%zu audit records wait for %s", backlog.count, config->host);
}

static void *syslog_open(struct services_context *services)
{
    struct audit_syslog *s = mem_zeroed(1, sizeof(*s));
    *s = (struct audit_syslog){
        .services = services,
        .timer = {.expired = syslog_poll, .arg = s},
        .deadline = {.expired = syslog_interrupt, .arg = s},
        .fd = -1,
        .sent = metric_counter("audit_syslog_sent_total",
                               "Audit records delivered to the syslog server."),
        .failures = metric_counter("audit_syslog_failures_total",
                                   "Failed attempts to send to the syslog server."),
        .delay =
            metric_gauge("audit_syslog_delay_seconds",
                         "Age of the oldest audit record that waits for the syslog server.")};
    syslog_rest(s, SYSLOG_POLL_MS);
    return s;
}

static void syslog_close(void *state)
{
    struct audit_syslog *s = state;
    s->is_closed = true;
    wheel_cancel(loop_wheel(s->services->loop), &s->timer);
    dial_cancel(STEAL(s->dial));
    if (s->fd >= 0)
        syslog_interrupt(NULL, s);
}

static void syslog_free(void *state)
{
    struct audit_syslog *s = state;
    services_task_done(&s->task);
    s->is_closed = true;
    syslog_rest(s, 0);
    strbuf_done(&s->why);
    strbuf_done(&s->error);
    free(s);
}

static const struct object_hooks syslog_hooks[] = {
    {.kind = &kinds_access_syslog, .stage = syslog_stage, .complete = syslog_complete}};

static const struct check_report_family syslog_checks[] = {
    {.name = "audit", .run = syslog_check, .is_on_loop = true}};

const struct services_module audit_syslog_module = {
    SERVICES_HOOKS(syslog_hooks), SERVICES_CHECKS(syslog_checks), .open = syslog_open,
    .close = syslog_close, .free = syslog_free};
