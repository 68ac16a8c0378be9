/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/users/partial_restore.h"

#include <errno.h>
#include <inttypes.h>

#include "admin/users/admin_archive.h"
#include "admin/users/admin_room.h"
#include "admin/users/partial_subject.h"
#include "base/event/loop.h"
#include "base/sys/entropy.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "cluster/services/backup/upload_restore.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/core/services_task.h"
#include "cluster/services/directory/directory_account.h"
#include "cluster/services/object/object_rpc.h"
#include "cluster/services/restore/restore_record.h"
#include "cluster/transfer/file_store.h"
#include "presenced/admin/v1/partial_restore.rpc.h"
#include "replication/raft/command.h"
#include "replication/read/read.h"
#include "replication/read/read_backup.h"
#include "replication/replica.h"
#include "replication/snapshot/backup_copy.h"
#include "replication/state/statedb.h"

/* The caller may retry a request to an S3 server for 90 s. */
enum { PARTIAL_IDLE_MS = 120 * 1000 };

/* While the task runs, its thread owns everything from `rc` on. */
struct partial {
    struct services_context *services;
    struct services_task task;
    struct wheel_timer idle;
    struct rpc_call *call;
    bool is_closed;

    int rc;
    struct object_error error; /* if rc is ERR_INVALID */
    struct arena arena;        /* of one step */
    Store__HistoryRestore command;
    Admin__PartialRestore state; /* id 0: no restore is open */
    uint64_t refused;            /* messages and records that the applier has not added */
    size_t imported_count;       /* of the step's imports */
    struct backup_copy copy;
    struct backup_extract extract;
    struct partial_subject subject;
};

static struct partial *partial_of(const struct rpc_call *call)
{
    return services_module_state(services_context_of(call), &partial_restore_module);
}

/* ---- Ending a call ---------------------------------------------------------------------- */

static void partial_delete_copy(struct services_task *task)
{
    backup_copy_close(&CONTAINER_OF(task, struct partial, task)->copy);
}

static void partial_forget(struct services_task *task)
{
    struct partial *p = CONTAINER_OF(task, struct partial, task);

    backup_extract_done(&p->extract);
    arena_wipe(&p->arena);
    arena_wipe(&p->subject.arena);
    p->extract = (struct backup_extract){0};
    p->subject = (struct partial_subject){0};
    p->refused = 0;
    admin__partial_restore__init(&p->state);
}

/* Call it when the call has failed, or there is none. */
static void partial_abandon(struct partial *p)
{
    p->call = NULL;
    p->state.id = 0;
    if (!p->is_closed)
        (void)services_task_start(&p->task, p->services, partial_delete_copy, partial_forget);
}

static void partial_timed_out(struct wheel_timer *timer, void *arg)
{
    (void)timer;
    partial_abandon(arg);
}

static void partial_fail(struct partial *p)
{
    if (p->error.status != RPC_STATUS_OK)
        object_rpc_fail(p->call, &p->error);
    else if (p->rc == ERR_NO_SPACE)
        rpc_call_fail(p->call, RPC_STATUS_RESOURCE_EXHAUSTED,
                      "free up disk space for data_dir, or use another node",
                      "not enough disk space on this node for a copy of the backup");
    else if (p->rc == ERR_PROTOCOL || p->rc == ERR_CORRUPT || p->rc == -EBADMSG)
        rpc_call_fail(p->call, RPC_STATUS_DATA_LOSS, "presencectl cluster verify",
                      "the backup is damaged or incomplete");
    else
        rpc_call_fail(p->call, rpc_status_of_err(p->rc), "check the node's log",
                      "this node cannot read the backup: %s", err_name(p->rc));
    partial_abandon(p);
}

static void partial_answer(struct services_task *task)
{
    struct partial *p = CONTAINER_OF(task, struct partial, task);
    const struct backup_extract *x = &p->extract;
    Admin__PartialRestore answer = p->state;

    if (p->rc < 0) {
        partial_fail(p);
        return;
    }
    answer.percent = answer.is_over ? 100 : (uint32_t)MIN(x->done * 100 / MAX(x->total, 1), 99);
    answer.address = p->subject.address ? p->subject.address : answer.address;
    if (p->subject.warning)
        answer.warning = p->subject.warning;
    answer.is_recreated = p->subject.is_recreated;
    answer.access = UNCONST(p->subject.access.sentences);
    answer.n_access = p->subject.access.count;
    answer.present = x->present;
    answer.withdrawn = x->withdrawn;
    answer.ownerless = x->ownerless;
    answer.expiring = x->expiring;
    answer.files = x->files.count;
    answer.expiring_files = x->expiring_files;
    answer.n_file_ids = x->new_files.size / FILE_STORE_ID_SIZE;
    answer.file_ids = arena_zeroed(&p->arena, (answer.n_file_ids + 1) * sizeof(char *));
    for (size_t i = 0; i < answer.n_file_ids; i++)
        answer.file_ids[i] = arena_text(
            &p->arena, span_of(x->new_files.data + i * FILE_STORE_ID_SIZE, FILE_STORE_ID_SIZE));
    if (answer.id && !p->is_closed)
        loop_timer_after(p->services->loop, &p->idle, PARTIAL_IDLE_MS);
    rpc_call_finish(STEAL(p->call), &answer.base);
}

/* ---- Beginning a call ------------------------------------------------------------------- */

static bool partial_is_free(const struct partial *p, struct rpc_call *call)
{
    const bool is_busy = p->call || p->task.is_running || p->is_closed;

    if (is_busy)
        rpc_call_fail(call, RPC_STATUS_ABORTED, NULL, "another restore is in progress");
    return !is_busy;
}

/* request: NULL for Begin. Returns NULL after failing the call. */
static struct partial *partial_enter(struct rpc_call *call,
                                     const Admin__PartialRestoreRequest *request)
{
    struct partial *p = partial_of(call);

    if (!partial_is_free(p, call))
        return NULL;
    if (request && (request->id == 0 || request->id != p->state.id)) {
        rpc_call_fail(call, request->id ? RPC_STATUS_NOT_FOUND : RPC_STATUS_INVALID_ARGUMENT,
                      "start the restore again",
                      "no restore with this id is open on this node");
        return NULL;
    }
    wheel_cancel(loop_wheel(p->services->loop), &p->idle);
    arena_reset(&p->arena);
    p->call = call;
    p->rc = 0;
    p->error.status = RPC_STATUS_OK;
    return p;
}

static void partial_run(struct partial *p, services_task_fn work, services_task_fn done)
{
    const int rc = services_task_start(&p->task, p->services, work, done);

    if (rc == 0)
        return;
    p->rc = rc;
    partial_fail(p);
}

/* ---- Receiving the backup --------------------------------------------------------------- */

static void partial_open_copy(struct services_task *task)
{
    struct partial *p = CONTAINER_OF(task, struct partial, task);
    const Admin__Backup *backup =
        RPC_CALL_REQUEST(p->call, Admin__BeginPartialRestoreRequest)->backup;
    struct replica_status status;

    replica_status(p->services->replica, &status);
    backup_copy_close(&p->copy);
    p->rc = backup_copy_open(&p->copy, p->services->node->data_dir,
                             span_of(backup->manifest.data, backup->manifest.len),
                             2 * status.free_space_min);
    if (p->rc == ERR_PROTOCOL || p->rc == ERR_CORRUPT || p->rc == -EBADMSG)
        (void)object_value_fail(&p->error, RPC_STATUS_INVALID_ARGUMENT,
                                "presencectl cluster verify",
                                "backup.manifest is not the manifest of a backup");
}

static bool partial_may_begin(struct rpc_call *call, const Admin__BeginPartialRestoreRequest *r)
{
    if (!services_context_has_directory(call))
        return false;
    if (!r->backup)
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL, "backup is required");
    else if ((r->user[0] && r->room[0]) || (r->new_name[0] && !r->user[0] && !r->room[0]))
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL, "name either a user or a room");
    else if (r->until_us && r->until_us <= r->since_us)
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL, "the span of time is empty");
    else if (r->backup->format > 1 + COMMAND_LEVEL)
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, "update presenced",
                      "the backup was created by a newer version, %s", r->backup->version);
    else
        return services_propose_has_quorum(call);
    return false;
}

/* "" without a new name. Returns NULL after failing the call. */
static const char *partial_new_address(struct rpc_call *call,
                                       const Admin__BeginPartialRestoreRequest *r)
{
    struct object_error error;

    if (!r->new_name[0])
        return "";
    if (r->room[0])
        return admin_room_address(call, r->new_name);
    const char *user = directory_account_spelled(services_context_view(call), &call->arena,
                                                 r->new_name, &error);
    if (!user)
        object_rpc_fail(call, &error);
    return user;
}

static void partial_begin(struct rpc_call *call,
                          const Admin__BeginPartialRestoreRequest *request)
{
    struct cluster_settings settings;

    if (!partial_may_begin(call, request))
        return;
    const char *name =
        request->room[0] ? admin_room_address(call, request->room) : request->user;
    const char *new_name = name ? partial_new_address(call, request) : NULL;
    if (!new_name)
        return;
    struct partial *p = partial_enter(call, NULL);
    if (!p)
        return;
    partial_forget(&p->task);
    entropy_fill(&p->state.id, sizeof(p->state.id));
    p->state.id |= 1;
    cluster_settings_get(&settings, services_context_view(call));
    p->extract = (struct backup_extract){
        .live = services_context_view(call),
        .since_us = request->since_us,
        .until_us = request->until_us ? request->until_us : UINT64_MAX,
        .lacks_erasures = read_backup_lacks_erasures(request->backup->format),
        .now_us = monoclock_wall_us(),
        .live_index = replica_applied(p->services->replica),
        .archive_days = settings.archive_days,
        .record_days = settings.compliance_days,
        .file_days = settings.upload_keep_days};
    p->subject.is_room = request->room[0];
    p->subject.name = arena_text(&p->subject.arena, span_text(name));
    p->subject.new_name = arena_text(&p->subject.arena, span_text(new_name));
    p->subject.backup_us = request->backup->taken_us;
    partial_run(p, partial_open_copy, partial_answer);
}

/* A log index means the same only in this cluster and in those that it was restored from. */
static bool partial_is_own_backup(struct partial *p)
{
    const char *hint = "use cluster restore --isolated, user export and user import";
    const Store__RestoreRecord *record = restore_record_read(p->extract.live, &p->arena);
    READ_OWNED Store__ClusterRow *theirs = NULL;
    READ_OWNED Store__ClusterRow *ours = NULL;

    if (read_cluster(p->extract.backup, &theirs) == 1 &&
        read_cluster(p->extract.live, &ours) == 1)
        for (size_t i = 0; i <= (record ? record->n_ancestors : 0); i++) {
            const ProtobufCBinaryData id =
                i ? record->ancestors[i - 1]->cluster_id : ours->cluster_id;
            if (!span_equal(span_of(id.data, id.len),
                            span_of(theirs->cluster_id.data, theirs->cluster_id.len)))
                continue;
            return i == 0 || statedb_index(p->copy.db) < record->ancestors[i - 1]->end_index ||
                   object_value_fail(
                       &p->error, RPC_STATUS_FAILED_PRECONDITION, hint,
                       "the backup is newer than the one from which this cluster was restored");
        }
    return object_value_fail(&p->error, RPC_STATUS_FAILED_PRECONDITION, hint,
                             "the backup is of another cluster");
}

static void partial_add_bytes(struct services_task *task)
{
    struct partial *p = CONTAINER_OF(task, struct partial, task);
    const ProtobufCBinaryData data =
        RPC_CALL_REQUEST(p->call, Admin__PartialRestoreRequest)->data;

    p->rc = backup_copy_add(&p->copy, span_of(data.data, data.len));
    p->state.received = p->copy.received;
    if (p->rc < 0 || !p->copy.db)
        return;
    p->state.is_received = true;
    p->extract.backup = statedb_view(p->copy.db);
    if (partial_is_own_backup(p) &&
        (!p->subject.name[0] ||
         partial_subject_find(&p->subject, p->copy.db, &p->extract, &p->error)))
        p->rc = backup_extract_begin(&p->extract, statedb_index(p->copy.db));
    else
        p->rc = ERR_INVALID;
}

static void partial_send(struct rpc_call *call, const Admin__PartialRestoreRequest *request)
{
    struct partial *p = partial_enter(call, request);

    if (p)
        partial_run(p, partial_add_bytes, partial_answer);
}

/* ---- Restoring -------------------------------------------------------------------------- */

static void partial_subject_applied(int rc, const Store__Result *result, void *arg)
{
    struct partial *p = arg;

    if (services_propose_succeeded(p->call, rc, result) &&
        partial_subject_advance(&p->subject, p->call, result))
        partial_answer(&p->task);
    else
        partial_abandon(p);
}

static void partial_rows_applied(int rc, const Store__Result *result, void *arg)
{
    struct partial *p = arg;

    if (!services_propose_succeeded(p->call, rc, result)) {
        partial_abandon(p);
        return;
    }
    *(p->command.n_records ? &p->state.records : &p->state.messages) += result->number;
    p->refused += p->command.n_messages + p->command.n_records - result->number;
    partial_answer(&p->task);
}

static void partial_read_rows(struct services_task *task)
{
    struct partial *p = CONTAINER_OF(task, struct partial, task);

    p->rc =
        p->copy.db ? backup_extract_next(&p->extract, &p->arena, &p->command) : ERR_PROTOCOL;
    p->state.is_over = p->rc == 0;
    p->imported_count = 0;
}

static void partial_propose_rows(struct services_task *task);

static void partial_import_applied(int rc, const Store__Result *result, void *arg)
{
    struct partial *p = arg;
    const bool is_record = p->extract.imports[p->imported_count++]->imported->for_record;

    if (rc < 0 && !services_propose_succeeded(p->call, rc, result)) {
        partial_abandon(p);
        return;
    }
    if (result->outcome == STORE__RESULT__OUTCOME__DONE)
        ++*(is_record ? &p->state.records : &p->state.messages);
    else if (result->outcome == STORE__RESULT__OUTCOME__DUPLICATE)
        p->extract.present++;
    else
        p->refused++;
    partial_propose_rows(&p->task);
}

static void partial_propose_rows(struct services_task *task)
{
    struct partial *p = CONTAINER_OF(task, struct partial, task);

    if (p->rc > 0 && p->imported_count < p->extract.import_count)
        services_propose_silent(
            p->services,
            STORE_COMMAND(MESSAGE_PUT, message_put, p->extract.imports[p->imported_count]),
            partial_import_applied, p);
    else if (p->rc > 0 &&
             p->command.n_messages + p->command.n_records + p->command.n_uploads > 0)
        services_propose_silent(p->services,
                                STORE_COMMAND(HISTORY_RESTORE, history_restore, &p->command),
                                partial_rows_applied, p);
    else
        partial_answer(task);
}

static void partial_step(struct rpc_call *call, const Admin__PartialRestoreRequest *request)
{
    struct partial *p = partial_enter(call, request);
    CLEANUP(deletion_restore_done) struct deletion_restore step = {0};

    if (!p)
        return;
    if (!p->subject.is_missing)
        partial_run(p, partial_read_rows, partial_propose_rows);
    else if (partial_subject_next(&p->subject, call, &step))
        services_propose_for(p->services,
                             STORE_COMMAND(REMOVAL_CHANGE, removal_change, &step.change),
                             partial_subject_applied, p);
    else
        partial_abandon(p);
}

static void partial_send_upload(struct rpc_call *call, const Admin__UploadChunk *request)
{
    struct partial *p = partial_of(call);

    if (!partial_is_free(p, call))
        return;
    if (!hashmap_find(&p->extract.files, span_text(request->id))) {
        rpc_call_fail(call, request->id[0] ? RPC_STATUS_NOT_FOUND : RPC_STATUS_INVALID_ARGUMENT,
                      "start the restore again", "no open restore has a file with this id");
        return;
    }
    loop_timer_after(p->services->loop, &p->idle, PARTIAL_IDLE_MS);
    upload_restore_store(call, request);
}

static void partial_ended(struct services_task *task)
{
    partial_answer(task);
    partial_forget(task);
}

/* Returns false with p->error set if messages that should have returned are still missing. */
static bool partial_is_complete(struct partial *p, const char *counts)
{
    const struct backup_extract *x = &p->extract;
    const char *owner = x->hidden_in;

    if (owner && admin_archive_is_erasing(x->live, owner))
        return object_value_fail(
            &p->error, RPC_STATUS_FAILED_PRECONDITION,
            "repeat this command when presencectl deleted list no longer shows that archive",
            "%" PRIu64
            " messages are not back, because the purged archive of %.150s is being erased; %s",
            x->hidden, owner, counts);
    if (owner)
        return object_value_fail(
            &p->error, RPC_STATUS_FAILED_PRECONDITION,
            "undo the purge with presencectl deleted restore archive, and repeat this command",
            "%" PRIu64 " messages are not back, because the archive of %.150s was purged; %s",
            x->hidden, owner, counts);
    return p->refused == 0 ||
           object_value_fail(&p->error, RPC_STATUS_ABORTED, "repeat this command",
                             "%" PRIu64 " messages or records were not added, because their "
                             "archives changed meanwhile; %s",
                             p->refused, counts);
}

static void partial_end(struct rpc_call *call, const Admin__PartialRestoreRequest *request)
{
    CLEANUP(strbuf_done) struct strbuf counts = {0};
    struct partial *p = partial_enter(call, request);

    if (!p)
        return;
    strbuf_printf(&counts, "%" PRIu64 " messages and %" PRIu64 " compliance records restored",
                  p->state.messages, p->state.records);
    call->warning = rpc_call_text(call, counts.data);
    if (p->subject.address && !p->subject.is_room)
        rpc_call_note_user(call, p->subject.address);
    p->state.id = 0;
    if (partial_is_complete(p, counts.data))
        partial_run(p, partial_delete_copy, partial_ended);
    else
        partial_fail(p);
}

/* ---- The module ------------------------------------------------------------------------- */

static void *partial_open(struct services_context *services)
{
    struct partial *p = mem_zeroed(1, sizeof(*p));

    p->services = services;
    p->idle = (struct wheel_timer){.expired = partial_timed_out, .arg = p};
    return p;
}

static void partial_close(void *state)
{
    struct partial *p = state;

    p->is_closed = true;
    wheel_cancel(loop_wheel(p->services->loop), &p->idle);
}

static void partial_free(void *state)
{
    struct partial *p = state;

    services_task_done(&p->task);
    backup_copy_close(&p->copy);
    partial_forget(&p->task);
    free(p);
}

static const struct rpc_method partial_methods[] = {
    ADMIN_METHOD_WITH(PartialRestoreService_Begin, ADMIN, partial_begin, .is_consistent = true),
    ADMIN_METHOD_WITH(PartialRestoreService_Send, ADMIN, partial_send, .is_piece = true),
    ADMIN_METHOD_WITH(PartialRestoreService_Step, ADMIN, partial_step, .is_piece = true),
    ADMIN_METHOD_WITH(PartialRestoreService_SendUpload, ADMIN, partial_send_upload,
                      .is_piece = true),
    ADMIN_METHOD(PartialRestoreService_End, ADMIN, partial_end),
};

const struct services_module partial_restore_module = {
    SERVICES_METHODS(partial_methods), .open = partial_open, .close = partial_close,
    .free = partial_free};
