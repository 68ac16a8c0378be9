/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/access/audit_trail.h"

#include <jansson.h>
#include <stdio.h>

#include "admin/access/audit_queue.h"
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
#include "presenced/admin/v1/admin.rpc.h"
#include "proto/rpc/object/kinds_access.h"
#include "proto/rpc/rpc_message.h"
#include "replication/replica.h"

enum {
    AUDIT_ANONYMOUS_STEP_MS = 60000,
    AUDIT_ANONYMOUS_KINDS = 3,
    AUDIT_SUPPRESSED_MS = 600000,
    AUDIT_IMPORT_MS = 30000, /* the longest that an import's record waits for its last part */
    AUDIT_IMPORT_USERS_SIZE = 2000,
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
    struct audit_import { /* the parts so far, while the timer is set */
        struct wheel_timer timer;
        struct rpc_caller caller;
        size_t rows;
        bool is_dry_run;
        struct strbuf users;
    } import;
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
    return strstr(method->path, "AuthService/Log") || method->role > RPC_ROLE_AUDITOR ||
           method->role == RPC_ROLE_SENDER || method->reads_messages;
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

/* path and subject are for the log; request is JSON. */
static void audit_store(struct services_context *services,
                        const struct audit_trail_event *event, const char *path,
                        const char *subject, const char *request)
{
    struct audit_trail *t = services_module_state(services, &audit_trail_module);
    if (event->caller.role == RPC_ROLE_ANYONE && event->status != RPC_STATUS_OK &&
        !audit_is_within_rate(t, event->operation)) {
        metric_add(t->dropped, 1);
        return;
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
    if (!audit_queue_add(t->queue, r))
        metric_add(t->dropped, 1);
}

static void audit_store_suppressed(struct wheel_timer *timer, void *arg)
{
    struct audit_trail *t = arg;
    CLEANUP(arena_done) struct arena arena = {0};
    const struct audit_trail_event event = {.operation = "Audit/suppressed",
                                            .caller = {.name = "anonymous"}};

    (void)timer;
    if (t->suppressed_count > 0)
        audit_store(t->services, &event, event.operation, "",
                    audit_request_argument(
                        "count", decimal_text(&arena, t->suppressed_count).ptr, &arena));
    t->suppressed_count = 0;
}

/* Stores the record of a table that came in parts. Takes over the request's reference. */
static void audit_store_table(struct services_context *services, const char *path,
                              const struct rpc_caller *caller, const char *users, size_t rows,
                              json_t *request)
{
    const struct audit_trail_event event = {
        .operation = strrchr(path, '.') + 1, .caller = *caller, .users = users};

    (void)json_object_set_new(request, "rows", json_sprintf("(%zu items)", rows));
    CLEANUP(mem_release) char *text = json_dumps(request, JSON_COMPACT);
    json_decref(request);
    audit_store(services, &event, path, "", text ? text : "");
}

static void audit_store_import(struct wheel_timer *timer, void *arg)
{
    struct audit_trail *t = arg;
    struct audit_import *import = &t->import;

    (void)timer;
    wheel_cancel(loop_wheel(t->services->loop), &import->timer);
    audit_store_table(t->services, RPC_PATH(UserService_Import), &import->caller,
                      import->users.data, import->rows,
                      json_pack("{s:b}", "isDryRun", import->is_dry_run));
    import->rows = 0;
    strbuf_done(&import->users);
}

/* Each part of an import takes effect, so its record is written even if the last one never
 * comes. Returns whether the call is counted in that record. */
static bool audit_add_import(struct audit_trail *t, const struct rpc_call *call,
                             enum rpc_status status)
{
    const Admin__ImportUsersRequest *request =
        RPC_CALL_REQUEST(call, Admin__ImportUsersRequest);
    struct audit_import *import = &t->import;
    struct loop *loop = t->services->loop;

    if (wheel_is_set(&import->timer) &&
        (status != RPC_STATUS_OK || import->is_dry_run != (bool)request->is_dry_run ||
         strcmp(import->caller.name, call->caller.name) != 0 ||
         strcmp(import->caller.address, call->caller.address) != 0))
        audit_store_import(NULL, t);
    if (status != RPC_STATUS_OK || t->is_closed ||
        (!request->more && !wheel_is_set(&import->timer)))
        return false;
    import->caller = call->caller;
    import->is_dry_run = request->is_dry_run;
    import->rows += request->n_rows;
    if (call->users && import->users.size + strlen(call->users) < AUDIT_IMPORT_USERS_SIZE)
        strbuf_printf(&import->users, "%s%s", import->users.size ? " " : "", call->users);
    if (!request->more) {
        audit_store_import(NULL, t);
        return true;
    }
    log_info("admin: part of an import ended", LOG_STR("caller", call->caller.name),
             LOG_U64("rows", request->n_rows));
    if (!wheel_is_set(&import->timer))
        loop_timer_after(loop, &import->timer, AUDIT_IMPORT_MS);
    return true;
}

/* A bulk upload has no effect until its last part queues the job, so only that one is recorded,
 * and any part that another caller adds. Returns whether the call needs no further record. */
static bool audit_add_upload(struct services_context *services, const struct rpc_call *call)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const Admin__BulkRowsRequest *request = RPC_CALL_REQUEST(call, Admin__BulkRowsRequest);
    const Admin__Job *job =
        request->job[0] ? job_store_read(replica_view(services->replica), request->job, &arena)
                        : NULL;

    if (!job || request->more)
        return job ? strcmp(job->submitted_by, call->caller.name) == 0
                   : !request->job[0] && request->more;
    json_t *columns = json_array();
    for (size_t i = 0; i < request->n_columns; i++)
        (void)json_array_append_new(columns, json_string(request->columns[i]));
    audit_store_table(services, call->method->path, &call->caller, NULL, job->total,
                      json_pack("{s:s,s:s,s:b,s:o,s:s}", "job", job->name, "subject",
                                job->subject, "dryRun", job->dry_run, "columns", columns,
                                "featureGroupTemplate",
                                job->checkpoint->feature_group_template));
    return true;
}

static void audit_add(struct services_context *services, const struct rpc_method *method,
                      const struct rpc_caller *caller, const ProtobufCMessage *request,
                      const char *users, enum rpc_status status, const char *message)
{
    CLEANUP(arena_done) struct arena arena = {0};
    if (!audit_is_wanted(method, caller, status))
        return;
    const struct audit_trail_event event = {.operation = strrchr(method->path, '.') + 1,
                                            .caller = *caller,
                                            .users = users,
                                            .status = status,
                                            .message = message};
    audit_store(services, &event, method->path, audit_request_subject(request),
                audit_request_text(request, &arena));
}

void audit_trail_add_event(struct services_context *services,
                           const struct audit_trail_event *event)
{
    CLEANUP(arena_done) struct arena arena = {0};
    audit_store(services, event, event->operation, "",
                event->field ? audit_request_argument(event->field, event->value, &arena) : "");
}

void audit_trail_add(struct services_context *services, const struct rpc_method *method,
                     const struct rpc_caller *caller, const ProtobufCMessage *request,
                     enum rpc_status status, const char *message)
{
    audit_add(services, method, caller, request, NULL, status, message);
}

void audit_trail_add_call(struct services_context *services, const struct rpc_call *call,
                          enum rpc_status status)
{
    const ProtobufCMessageDescriptor *type = call->request ? call->request->descriptor : NULL;
    if (type == &admin__import_users_request__descriptor &&
        audit_add_import(services_module_state(services, &audit_trail_module), call, status))
        return;
    if (type == &admin__bulk_rows_request__descriptor && status == RPC_STATUS_OK &&
        audit_add_upload(services, call))
        return;
    audit_add(services, call->method, &call->caller, call->request, call->users, status,
              status == RPC_STATUS_OK ? call->warning : call->failure);
}

/* ---- Searching -------------------------------------------------------------------------- */

struct audit_search {
    const Admin__ListAuditRecordsRequest *ask;
    struct arena *arena;
    Admin__AuditRecordList list;
    size_t max, size, seen;
    char last[AUDIT_ROW_NAME_SIZE];
    bool sees_criteria; /* the caller may search messages */
};

static bool audit_matches(const Admin__ListAuditRecordsRequest *request, const audit_record *r)
{
    const char *const texts[] = {r->caller,  r->address, r->node,    r->method,
                                 r->request, r->code,    r->message, r->users};
    bool has_text = false;
    for (size_t i = 0; i < COUNT_OF(texts); i++)
        has_text = has_text || strcasestr(texts[i], request->text);
    return has_text && strcasestr(r->caller, request->caller) &&
           strcasestr(r->method, request->method) &&
           (!request->refused_only || strcmp(r->code, "OK") != 0);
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
    if (is_hidden || !audit_matches(s->ask, r))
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
    t->import.timer = (struct wheel_timer){.expired = audit_store_import, .arg = t};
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
    if (wheel_is_set(&t->import.timer))
        audit_store_import(NULL, t);
    audit_queue_close(t->queue);
}

static void audit_free(void *state)
{
    struct audit_trail *t = state;
    audit_queue_free(t->queue);
    free(t);
}

static const struct rpc_method audit_methods[] = {
    ADMIN_METHOD(AuditRecordService_List, AUDITOR, audit_list),
};

const struct services_module audit_trail_module = {SERVICES_METHODS(audit_methods),
                                                   .open = audit_open, .close = audit_close,
                                                   .free = audit_free};
