/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/access/audit_queue.h"

#include <inttypes.h>

#include "admin/access/witness_call.h"
#include "base/sys/log.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "base/util/utf8.h"
#include "cluster/pki/node_file.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/check_report.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/core/services_task.h"
#include "cluster/services/object/audit_row.h"
#include "cluster/services/object/object_store.h"
#include "proto/rpc/rpc_message.h"
#include "replication/replica.h"

#define QUEUE_FILE "audit"

enum {
    QUEUE_RETRY_MS = 500,
    QUEUE_SAVE_MS = 200, /* most records are committed sooner, and never reach the file */
    QUEUE_SAVE_RETRY_MS = 10000,
    QUEUE_LOSS_SHOWN_MS = 24 * 3600 * 1000,
    /* With a syslog server, each record has two rows. */
    QUEUE_BATCH_RECORDS = OBJECT_BATCH_OPS_FULL / 2,
    QUEUE_BATCH_BYTES = OBJECT_BATCH_SIZE_FULL / 2,
};

struct queue_entry {
    struct queue_entry *next;
    struct arena arena;
    Admin__AuditRecord record;
    size_t size; /* packed */
};

struct audit_queue {
    struct services_context *services;
    struct queue_entry *first, *last;
    size_t count, size;
    size_t flight_count; /* the first records, which are being stored */
    /* Records are numbered from 1. Each of these is the last record that ... */
    uint64_t added;     /* was added */
    uint64_t safe;      /* is committed or in the file */
    uint64_t packed;    /* is in the running write */
    uint64_t tried;     /* was in a write that has ended */
    uint64_t abandoned; /* was waited for in vain */
    uint64_t lost_count, lost_ms;
    TAILQ_HEAD(, audit_queue_waiter) waiters;
    struct wheel_timer timer, save_timer, wait_timer;
    struct witness_call call;
    struct services_task task;
    struct strbuf file;  /* what is being written; it belongs to the task while that runs */
    bool has_failed;     /* the last write; likewise */
    bool has_saved;      /* the file may have records */
    bool is_initialised; /* until then the data directory must stay empty */
    bool is_refused;     /* the last attempt to commit has failed */
    bool is_closed;
};

/* ---- Waiting ---------------------------------------------------------------------------- */

static bool queue_is_hopeless(const struct audit_queue *q, uint64_t number)
{
    return number <= q->tried && (q->is_refused || q->is_closed);
}

static void queue_wake(struct wheel_timer *timer, void *arg)
{
    struct audit_queue *q = arg;
    struct loop *loop = q->services->loop;
    struct audit_queue_waiter *w = NULL;

    while ((w = TAILQ_FIRST(&q->waiters)) &&
           (w->number <= q->safe || queue_is_hopeless(q, w->number) ||
            w->due_ms <= loop_now_ms(loop))) {
        q->abandoned = MAX(q->abandoned, w->number);
        TAILQ_REMOVE(&q->waiters, w, entry);
        w->done(w);
    }
    if (w)
        wheel_set(loop_wheel(loop), timer, w->due_ms);
    else
        wheel_cancel(loop_wheel(loop), timer);
}

static void queue_note_loss(struct audit_queue *q)
{
    q->lost_count++;
    q->lost_ms = monoclock_ms();
}

void audit_queue_check(const struct audit_queue *q, struct check_report *report)
{
    const bool has_lost = q->lost_count && monoclock_ms() - q->lost_ms < QUEUE_LOSS_SHOWN_MS;

    if (has_lost)
        check_report_add(report, "audit.lost", CHECK_REPORT_WARN,
                         "look for \"admin: call ended\" in this node's log",
                         "the audit trail lacks at least %" PRIu64 " of this node's records",
                         q->lost_count);
    if (q->abandoned > q->safe)
        check_report_add(report, "audit.stored", CHECK_REPORT_WARN,
                         "restore the quorum or repair the disk before you restart this node",
                         "%" PRIu64 " audit records are only in memory: neither a quorum nor "
                         "the disk has stored them",
                         q->abandoned - q->safe);
    else if (!has_lost)
        check_report_add(report, "audit.stored", CHECK_REPORT_PASS, NULL,
                         "the audit records of all answered calls are stored");
}

/* ---- The file --------------------------------------------------------------------------- */

/* Fills q->file. Returns whether it must be written. */
static bool queue_pack(struct audit_queue *q)
{
    if ((!q->first && !q->has_saved) || !q->is_initialised)
        return false;
    q->packed = q->added;
    for (struct queue_entry *e = q->first; e; e = e->next) { /* packed lists concatenate */
        Admin__AuditRecordList list = ADMIN__AUDIT_RECORD_LIST__INIT;
        Admin__AuditRecord *one = &e->record;
        list.records = &one;
        list.n_records = 1;
        rpc_message_pack(&list.base, &q->file);
    }
    return true;
}

static void queue_write(struct services_task *task)
{
    struct audit_queue *q = CONTAINER_OF(task, struct audit_queue, task);
    CLEANUP(strbuf_done) struct strbuf why = {0};

    q->has_failed = node_file_write(q->services->node->data_dir, QUEUE_FILE,
                                    strbuf_span(&q->file), &why) < 0;
    if (q->has_failed)
        log_warn("admin: waiting audit records are only in memory", LOG_STR("why", why.data));
}

static void queue_schedule(struct audit_queue *q, struct wheel_timer *timer, uint64_t delay_ms)
{
    if (!q->is_closed && !wheel_is_set(timer))
        loop_timer_after(q->services->loop, timer, delay_ms);
}

static void queue_note_write(struct audit_queue *q)
{
    q->has_saved = q->has_failed || q->file.size > 0;
    strbuf_done(&q->file);
    q->tried = q->packed;
    if (q->has_failed)
        queue_schedule(q, &q->save_timer, QUEUE_SAVE_RETRY_MS);
    else
        q->safe = MAX(q->safe, q->packed);
}

static void queue_written(struct services_task *task);

/* Wakes no waiter. */
static void queue_start_write(struct audit_queue *q)
{
    q->is_initialised = services_context_is_initialised(q->services);
    if (q->task.is_running) {
        queue_schedule(q, &q->save_timer, QUEUE_SAVE_MS);
    } else if (!queue_pack(q)) {
        q->tried = q->added;
    } else if (q->is_closed) { /* the loop may end before a task does */
        queue_write(&q->task);
        queue_note_write(q);
    } else if (services_task_start(&q->task, q->services, queue_write, queue_written) < 0) {
        q->has_failed = true;
        queue_note_write(q);
    }
}

static void queue_save(struct wheel_timer *timer, void *arg)
{
    struct audit_queue *q = arg;

    (void)timer;
    queue_start_write(q);
    queue_wake(&q->wait_timer, q);
}

/* Writes at once if somebody waits and no commit is in sight. Then wakes the waiters. */
static void queue_serve_waiters(struct audit_queue *q)
{
    const struct audit_queue_waiter *last = TAILQ_TAIL(&q->waiters, entry);

    if (last && last->number > MAX(q->safe, q->tried) && (q->is_refused || q->is_closed))
        queue_start_write(q);
    queue_wake(&q->wait_timer, q);
}

static void queue_written(struct services_task *task)
{
    struct audit_queue *q = CONTAINER_OF(task, struct audit_queue, task);

    queue_note_write(q);
    queue_serve_waiters(q);
}

static void queue_load(struct audit_queue *q)
{
    CLEANUP(strbuf_done) struct strbuf bytes = {0}, why = {0};
    CLEANUP(arena_done) struct arena arena = {0};
    ProtobufCMessage *message = NULL;

    if (node_file_read(q->services->node->data_dir, QUEUE_FILE, &bytes, &why) < 0 ||
        rpc_message_unpack_large(&admin__audit_record_list__descriptor, strbuf_span(&bytes),
                                 bytes.size, &arena, &message) < 0) {
        log_error("admin: cannot read the waiting audit records",
                  LOG_STR("why", why.size ? why.data : "cluster/" QUEUE_FILE " is damaged"));
        queue_note_loss(q);
        return;
    }
    const Admin__AuditRecordList *list = (const void *)message;
    for (size_t i = 0; i < list->n_records; i++)
        q->has_saved |= audit_queue_add(q, list->records[i]);
    q->safe = q->added;
}

/* ---- Storing ---------------------------------------------------------------------------- */

static void queue_drop_first(struct audit_queue *q, size_t count)
{
    for (; count > 0 && q->first; count--, q->count--) {
        struct queue_entry *e = q->first;
        q->first = e->next;
        q->size -= e->size;
        arena_done(&e->arena);
        free(e);
    }
}

static void queue_end_attempt(struct audit_queue *q, bool is_stored)
{
    if (is_stored) {
        queue_drop_first(q, q->flight_count);
        q->safe = MAX(q->safe, q->added - q->count);
        if (q->has_saved || q->task.is_running)
            queue_schedule(q, &q->save_timer, QUEUE_SAVE_MS);
        else if (!q->first)
            wheel_cancel(loop_wheel(q->services->loop), &q->save_timer);
    }
    q->flight_count = 0;
    q->is_refused = !is_stored;
    if (q->first)
        queue_schedule(q, &q->timer, is_stored ? 0 : QUEUE_RETRY_MS);
    queue_serve_waiters(q);
}

static void queue_proposed(int rc, const Store__Result *result, void *arg)
{
    queue_end_attempt(arg, rc == 0 && result->outcome != STORE__RESULT__OUTCOME__MALFORMED);
}

static void queue_forwarded(struct witness_call *call, const void *response)
{
    queue_end_attempt(CONTAINER_OF(call, struct audit_queue, call), response != NULL);
}

/* Returns whether an attempt has begun. */
static bool queue_send(struct audit_queue *q, const Admin__AuditRecordList *list)
{
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    const struct statedb_view *view = replica_view(q->services->replica);
    struct replica_status status;

    replica_status(q->services->replica, &status);
    if (!status.leader_id || !services_context_is_initialised(q->services))
        return false;
    if (q->services->node->role == NODE_CONFIG_WITNESS)
        return witness_call_send(&q->call, WITNESS_CALL_STORE_AUDIT_RECORDS, &list->base);
    const struct audit_row_options options = audit_row_options(view);
    for (size_t i = 0; i < list->n_records; i++)
        audit_row_stage(&batch, list->records[i], options);
    services_propose_silent(q->services, object_batch_command(&batch), queue_proposed, q);
    return true;
}

static void queue_flush(struct wheel_timer *timer, void *arg)
{
    struct audit_queue *q = arg;
    Admin__AuditRecord *records[QUEUE_BATCH_RECORDS];
    Admin__AuditRecordList list = ADMIN__AUDIT_RECORD_LIST__INIT;
    size_t size = 0;

    (void)timer;
    if (q->flight_count || !q->first)
        return;
    for (struct queue_entry *e = q->first;
         e && q->flight_count < COUNT_OF(records) && size < QUEUE_BATCH_BYTES; e = e->next) {
        records[q->flight_count++] = &e->record;
        size += e->size;
    }
    list.records = records;
    list.n_records = q->flight_count;
    q->is_refused = false;
    if (!queue_send(q, &list))
        queue_end_attempt(q, false);
}

bool audit_queue_add(struct audit_queue *q, const Admin__AuditRecord *record)
{
    if (q->count == AUDIT_QUEUE_RECORDS_MAX || q->size >= AUDIT_QUEUE_BYTES_MAX) {
        queue_note_loss(q);
        return false;
    }
    struct queue_entry *e = mem_zeroed(1, sizeof(*e));
    const ProtobufCMessageDescriptor *type = record->base.descriptor;

    e->record = *record;
    e->record.base.n_unknown_fields = 0;
    for (size_t i = 0; i < type->n_fields; i++) {
        if (type->fields[i].type != PROTOBUF_C_TYPE_STRING)
            continue;
        char **text = (void *)((char *)&e->record + type->fields[i].offset);
        *text = arena_text(&e->arena, span_text(*text));
        utf8_repair(*text); /* one invalid text would make a whole list unreadable */
    }
    e->size = protobuf_c_message_get_packed_size(&e->record.base);
    *(q->first ? &q->last->next : &q->first) = e;
    q->last = e;
    q->count++;
    q->added++;
    q->size += e->size;
    queue_schedule(q, &q->timer, 0);
    queue_schedule(q, &q->save_timer, QUEUE_SAVE_MS);
    return true;
}

bool audit_queue_wait(struct audit_queue *q, struct audit_queue_waiter *waiter)
{
    struct loop *loop = q->services->loop;

    if (q->added <= q->safe)
        return false;
    if (!q->is_closed)
        queue_flush(NULL, q);
    /* After a failed write, the timer is set for much later. */
    if (q->is_refused || q->is_closed || (!q->task.is_running && q->has_failed))
        queue_start_write(q);
    if (q->added <= q->safe || queue_is_hopeless(q, q->added)) {
        q->abandoned = q->added;
        return false;
    }
    waiter->number = q->added;
    waiter->due_ms = loop_now_ms(loop) + AUDIT_QUEUE_WAIT_MS;
    TAILQ_APPEND(&q->waiters, waiter, entry);
    if (!wheel_is_set(&q->wait_timer))
        wheel_set(loop_wheel(loop), &q->wait_timer, waiter->due_ms);
    return true;
}

/* ---- Life cycle ------------------------------------------------------------------------- */

struct audit_queue *audit_queue_open(struct services_context *services)
{
    struct audit_queue *q = mem_zeroed(1, sizeof(*q));

    q->services = services;
    q->timer = (struct wheel_timer){.expired = queue_flush, .arg = q};
    q->save_timer = (struct wheel_timer){.expired = queue_save, .arg = q};
    q->wait_timer = (struct wheel_timer){.expired = queue_wake, .arg = q};
    q->call = (struct witness_call){.services = services, .done = queue_forwarded};
    queue_load(q);
    return q;
}

void audit_queue_close(struct audit_queue *q)
{
    q->is_closed = true;
    q->is_initialised = services_context_is_initialised(q->services);
    wheel_cancel(loop_wheel(q->services->loop), &q->timer);
    wheel_cancel(loop_wheel(q->services->loop), &q->save_timer);
    queue_flush(NULL, q);
    queue_serve_waiters(q);
}

void audit_queue_free(struct audit_queue *q)
{
    services_task_done(&q->task);
    if (queue_pack(q))
        queue_write(&q->task);
    strbuf_done(&q->file);
    queue_drop_first(q, SIZE_MAX);
    free(q);
}
