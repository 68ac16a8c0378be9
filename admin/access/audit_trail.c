/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/access/audit_trail.h"

#include <jansson.h>
#include <stdio.h>

#include "admin/access/audit_request.h"
#include "admin/access/audit_summary.h"
#include "base/event/loop.h"
#include "base/sys/log.h"
#include "base/sys/metric.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/decimal.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/jobs/job_store.h"
#include "cluster/services/object/audit_row.h"
#include "cluster/services/object/object_store.h"
#include "presenced/admin/v1/access.rpc.h"
#include "proto/auth/text_fold.h"
#include "proto/rpc/object/kinds_access.h"
#include "proto/rpc/rpc_message.h"
#include "replication/replica.h"

enum {
    AUDIT_ANONYMOUS_STEP_MS = 60000,
    AUDIT_ANONYMOUS_KINDS = 3,
    AUDIT_SUPPRESSED_MS = 600000,
    AUDIT_PAGE = 100,
    AUDIT_PAGE_MAX = 1000,
    AUDIT_PAGE_BYTES = 512 * 1024,
    AUDIT_SCAN_MAX = 20000, /* records scanned per call */
};

typedef Admin__AuditRecord audit_record;

enum { AUDIT_EARLY_MAX_US = 5000000 };

struct audit_trail {
    struct services_context *services;
    struct audit_queue *queue;
    struct metric *dropped;
    uint64_t last_us;
    uint64_t anonymous_due_ms[AUDIT_ANONYMOUS_KINDS]; /* when the records so far have drained */
    uint64_t suppressed_count;
    struct wheel_timer suppressed_timer;
    bool is_closed;
};

/* ---- Writing ---------------------------------------------------------------------------- */

static bool audit_is_within_rate(struct audit_trail *t, const char *operation)
{
    const uint64_t now_ms = loop_now_ms(t->services->loop);
    uint64_t *due_ms = &t->anonymous_due_ms[strcmp(operation, "AuthService/Login") == 0 ? 0
                                            : strstr(operation, "Service/")             ? 1
                                                                                        : 2];
    if (*due_ms <=
        now_ms + (uint64_t)(AUDIT_TRAIL_ANONYMOUS_BURST - 1) * AUDIT_ANONYMOUS_STEP_MS) {
        *due_ms = MAX(*due_ms, now_ms) + AUDIT_ANONYMOUS_STEP_MS;
        return true;
    }
    if (t->suppressed_count++ == 0 && !t->is_closed)
        wheel_set(loop_wheel(t->services->loop), &t->suppressed_timer,
                  now_ms + AUDIT_SUPPRESSED_MS);
    return false;
}

bool audit_trail_covers(const struct rpc_method *method)
{
    return strstr(method->path, "AuthService/Log") ||
           strstr(method->path, "SecondFactorService/Enable") ||
           method->role > RPC_ROLE_AUDITOR || method->role == RPC_ROLE_SENDER ||
           method->reads_messages;
}

static bool audit_is_wanted(const struct rpc_method *method, const struct rpc_caller *caller,
                            enum rpc_status status)
{
    /* Not audited: the console's GetIdentity before login. */
    if (!rpc_table_allows(method, caller->role))
        return caller->role > RPC_ROLE_ANYONE ||
               !strstr(method->path, "AuthService/GetIdentity");
    return audit_trail_covers(method) && (!method->is_piece || status != RPC_STATUS_OK);
}

/* path and subject are for the log; request is JSON. Returns whether the answer must wait. */
static bool audit_store(struct services_context *services,
                        const struct audit_trail_event *event, const char *path,
                        const char *subject, const char *request)
{
    struct audit_trail *t = services_module_state(services, &audit_trail_module);
    const bool is_anonymous_refusal =
        event->caller.role == RPC_ROLE_ANYONE && event->status != RPC_STATUS_OK;
    if (is_anonymous_refusal && !audit_is_within_rate(t, event->operation)) {
        metric_add(t->dropped, 1);
        return false;
    }
    CLEANUP(arena_done) struct arena arena = {0};
    audit_record record = ADMIN__AUDIT_RECORD__INIT, *r = &record;
    const uint64_t now_us = wallclock_us();
    /* Names must differ, but the time may have been set back. */
    const bool is_taken = now_us <= t->last_us && t->last_us - now_us < AUDIT_EARLY_MAX_US;
    r->time_us = t->last_us = is_taken ? t->last_us + 1 : now_us;
    r->node = UNCONST(services->node->name);
    r->name = audit_row_name(r->time_us, r->node, &arena);
    r->caller = UNCONST(event->caller.name);
    r->address = UNCONST(event->caller.address);
    r->method = UNCONST(event->operation);
    r->request = audit_request_without_userinfo(request, &arena);
    r->users = UNCONST(event->users ? event->users : "");
    r->code = UNCONST(rpc_status_name((int)event->status));
    r->message = audit_request_without_userinfo(event->message ? event->message : "", &arena);
    log_info("admin: call ended", LOG_STR("method", path),
             LOG_STR("subject", audit_request_without_userinfo(subject, &arena)),
             LOG_STR("caller", r->caller), LOG_STR("code", r->code),
             LOG_STR("request", r->request), LOG_STR("users", r->users));
    if (audit_queue_add(t->queue, r))
        return !is_anonymous_refusal;
    metric_add(t->dropped, 1);
    return false;
}

static void audit_store_suppressed(struct wheel_timer *timer, void *arg)
{
    struct audit_trail *t = arg;
    CLEANUP(arena_done) struct arena arena = {0};
    const struct audit_trail_event event = {.operation = "Audit/suppressed",
                                            .caller = {.name = "anonymous"}};

    (void)timer;
    if (t->suppressed_count > 0)
        (void)audit_store(t->services, &event, event.operation, "",
                          audit_request_argument(
                              "count", decimal_text(&arena, t->suppressed_count).ptr, &arena));
    t->suppressed_count = 0;
}

/* Stores the record of a bulk upload's last part, which describes the whole table. */
static bool audit_store_upload(struct services_context *services, const struct rpc_call *call,
                               const Admin__Job *job)
{
    const Admin__BulkRowsRequest *part = RPC_CALL_REQUEST(call, Admin__BulkRowsRequest);
    CLEANUP(strbuf_done) struct strbuf lockouts = {0};
    rpc_effect_join(call->effects, RPC_EFFECT_LOCKOUT, &lockouts);
    const struct audit_trail_event event = {.operation = strrchr(call->method->path, '.') + 1,
                                            .caller = call->caller,
                                            .message = lockouts.data};
    json_t *columns = json_array();

    for (size_t i = 0; i < part->n_columns; i++)
        (void)json_array_append_new(columns, json_string(part->columns[i]));
    json_t *request = json_pack("{s:s,s:s,s:b,s:o,s:s,s:o}", "job", job->name, "subject",
                                job->subject, "dryRun", job->dry_run, "columns", columns,
                                "featureGroupTemplate", job->checkpoint->feature_group_template,
                                "rows", json_sprintf("(%u items)", job->total));
    CLEANUP(mem_release) char *text = json_dumps(request, JSON_COMPACT);
    json_decref(request);
    return audit_store(services, &event, call->method->path, "", text ? text : "");
}

bool audit_trail_add_event(struct services_context *services,
                           const struct audit_trail_event *event)
{
    CLEANUP(arena_done) struct arena arena = {0};
    return audit_store(services, event, event->operation, "",
                       event->field ? audit_request_argument(event->field, event->value, &arena)
                                    : "");
}

bool audit_trail_add_call(struct services_context *services, const struct rpc_call *call)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const struct rpc_method *method = call->method;
    const bool is_ok = call->status == RPC_STATUS_OK;

    if (!audit_is_wanted(method, &call->caller, call->status))
        return call->has_own_record;
    /* Of an upload, only the last part is recorded, and any part that another caller adds. */
    if (is_ok && method->in == &admin__bulk_rows_request__descriptor) {
        const Admin__BulkRowsRequest *part = RPC_CALL_REQUEST(call, Admin__BulkRowsRequest);
        const Admin__Job *job =
            job_store_read(replica_view(services->replica), part->job, &arena);
        if (job && !part->more)
            return audit_store_upload(services, call, job);
        if (part->more &&
            (job ? strcmp(job->submitted_by, call->caller.name) == 0 : !part->job[0]))
            return false;
    }
    CLEANUP(strbuf_done) struct strbuf outcome = {0};
    rpc_effect_join(call->effects, RPC_EFFECT_LOCKOUT, &outcome);
    rpc_effect_join(call->effects, RPC_EFFECT_FAILURE, &outcome);
    if (call->warning && !strstr(strbuf_span(&outcome).ptr, call->warning))
        strbuf_printf(&outcome, "%s%s", outcome.size ? "; " : "", call->warning);
    const struct audit_trail_event event = {.operation = strrchr(method->path, '.') + 1,
                                            .caller = call->caller,
                                            .users = call->users,
                                            .status = call->status,
                                            .message = is_ok ? outcome.data : call->failure};
    return audit_store(services, &event, method->path, audit_request_subject(call->request),
                       audit_request_text(call->request, &arena));
}

bool audit_trail_wait(struct services_context *services, struct audit_queue_waiter *waiter)
{
    const struct audit_trail *t = services_module_state(services, &audit_trail_module);
    return audit_queue_wait(t->queue, waiter);
}

/* ---- Searching -------------------------------------------------------------------------- */

struct audit_search {
    const Admin__ListAuditRecordsRequest *ask;
    struct arena *arena;
    Admin__AuditRecordList list;
    size_t max, size, seen;
    char last[AUDIT_ROW_NAME_SIZE];
    bool sees_criteria;                 /* the caller may search messages */
    struct strbuf text, caller, method; /* the request's, folded */
    struct strbuf folded;               /* scratch space */
};

static void audit_search_done(struct audit_search *s)
{
    strbuf_done(&s->text);
    strbuf_done(&s->caller);
    strbuf_done(&s->method);
    strbuf_done(&s->folded);
}

static bool audit_has(struct audit_search *s, const char *text, const struct strbuf *part)
{
    if (part->size == 0)
        return true;
    strbuf_clear(&s->folded);
    text_fold(span_text(text), &s->folded);
    return s->folded.size > 0 && strstr(s->folded.data, part->data);
}

static bool audit_matches(struct audit_search *s, const audit_record *r)
{
    const char *const texts[] = {r->caller,  r->address, r->node,    r->method,
                                 r->request, r->code,    r->message, r->users};

    if ((s->ask->refused_only && strcmp(r->code, "OK") == 0) ||
        !audit_has(s, r->caller, &s->caller) || !audit_has(s, r->method, &s->method))
        return false;
    for (size_t i = 0; i < COUNT_OF(texts); i++)
        if (audit_has(s, texts[i], &s->text))
            return true;
    return false;
}

/* The record as the caller may see it. The filters get this too, so that they reveal no more.
 */
static audit_record audit_visible(const struct audit_search *s, const audit_record *stored)
{
    audit_record r = *stored;
    /* With span_text(), the path analyzer would assume that the method can be NULL. */
    const struct span method = span_of(r.method, strlen(r.method));
    if (!s->sees_criteria && span_has_prefix(method, SPAN("ComplianceService/")))
        r.request = r.users = r.message = UNCONST("");
    return r;
}

static bool audit_visit(struct audit_search *s, const audit_record *stored, bool is_hidden)
{
    const audit_record visible = audit_visible(s, stored), *r = &visible;
    CLEANUP(strbuf_done) struct strbuf bytes = {0};
    ProtobufCMessage *copy = NULL;
    if (r->time_us < s->ask->since_us)
        return false;
    if (s->list.n_records == s->max || s->size > AUDIT_PAGE_BYTES ||
        s->seen++ == AUDIT_SCAN_MAX) {
        s->list.next_page_token = s->last;
        return false;
    }
    (void)snprintf(s->last, sizeof(s->last), "%s", r->name);
    if (is_hidden || !audit_matches(s, r))
        return true;
    rpc_message_pack(&r->base, &bytes);
    s->size += bytes.size;
    if (rpc_message_unpack(r->base.descriptor, strbuf_span(&bytes), s->arena, &copy) < 0)
        return true;
    audit_record *record = s->list.records[s->list.n_records++] = (audit_record *)copy;
    record->summary = audit_summary_of(record, s->arena);
    s->size += strlen(record->summary);
    return true;
}

static void audit_list(struct rpc_call *call, const Admin__ListAuditRecordsRequest *request)
{
    const size_t requested = request->page_size ? request->page_size : AUDIT_PAGE;
    CLEANUP(audit_search_done)
    struct audit_search s = {.ask = request,
                             .arena = &call->arena,
                             .list = ADMIN__AUDIT_RECORD_LIST__INIT,
                             .max = MIN(requested, AUDIT_PAGE_MAX),
                             .sees_criteria =
                                 rpc_table_includes(call->caller.role, RPC_ROLE_AUDITOR)};
    const char *after = request->page_token[0] || !request->until_us
                            ? request->page_token
                            : audit_row_name(request->until_us, "", &call->arena);
    if (!services_context_has_directory(call))
        return;
    text_fold(span_text(request->text), &s.text);
    text_fold(span_text(request->caller), &s.caller);
    text_fold(span_text(request->method), &s.method);
    s.list.records = arena_zeroed(&call->arena, s.max * sizeof(void *));
    const uint64_t retention_us = audit_row_options(services_context_view(call)).retention_us;
    const uint64_t now_us = monoclock_earliest_us();
    int rc = 0;
    OBJECT_EACH_FROM (kinds_access_audit, record,
                      replica_view(services_context_of(call)->replica), SPAN(""),
                      span_text(after), &rc)
        if (!audit_visit(&s, record,
                         record_it.rows.row->hidden_us &&
                             record->time_us + retention_us <= now_us))
            break;
    if (rc < 0)
        rpc_call_fail(call, rpc_status_of_err(rc), NULL, "the store cannot be read: %s",
                      err_name(rc));
    else
        rpc_call_finish(call, &s.list.base);
}

/* ---- Lifecycle -------------------------------------------------------------------------- */

static void *audit_open(struct services_context *services)
{
    struct audit_trail *t = mem_zeroed(1, sizeof(*t));
    t->services = services;
    t->queue = audit_queue_open(services);
    t->suppressed_timer = (struct wheel_timer){.expired = audit_store_suppressed, .arg = t};
    t->dropped =
        metric_counter("audit_records_dropped_total", "Audit records that were not stored.");
    return t;
}

static void audit_close(void *state)
{
    struct audit_trail *t = state;
    t->is_closed = true;
    wheel_cancel(loop_wheel(t->services->loop), &t->suppressed_timer);
    audit_store_suppressed(NULL, t);
    audit_queue_close(t->queue);
}

static void audit_free(void *state)
{
    struct audit_trail *t = state;
    audit_queue_free(t->queue);
    free(t);
}

static void audit_check(struct check_report *report)
{
    const struct audit_trail *t = services_module_state(report->services, &audit_trail_module);
    audit_queue_check(t->queue, report);
}

static const struct check_report_family audit_checks[] = {
    {.name = "audit", .run = audit_check, .is_on_loop = true}};

static const struct rpc_method audit_methods[] = {
    ADMIN_METHOD(AuditRecordService_List, AUDITOR, audit_list),
};

const struct services_module audit_trail_module = {SERVICES_METHODS(audit_methods),
                                                   SERVICES_CHECKS(audit_checks),
                                                   .checks_witness = true,
                                                   .open = audit_open,
                                                   .close = audit_close,
                                                   .free = audit_free};
