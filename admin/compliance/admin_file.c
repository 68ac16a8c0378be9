/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/compliance/admin_file.h"

#include "admin/compliance/compliance_work.h"
#include "admin/compliance/file_list.h"
#include "admin/compliance/scanner_test.h"
#include "admin/users/admin_room.h"
#include "base/event/loop.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "cluster/services/backup/upload_census.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/core/services_watch.h"
#include "cluster/services/directory/directory_account.h"
#include "cluster/services/jobs/job_module.h"
#include "presenced/admin/v1/shared_file.rpc.h"
#include "replication/apply/chat/apply_file.h"
#include "replication/raft/command.h"
#include "replication/read/read_compliance.h"
#include "replication/read/read_identity.h"
#include "replication/read/read_upload.h"
#include "replication/replica.h"

#define FILES_LIST_HINT "presencectl file list --user USER"

enum {
    FILES_LOOK_MS = 5000,    /* after the start, and after a round that has erased files */
    FILES_ROUND_MS = 600000, /* each erasure makes every node look at all its files */
};

/* On error, fails the call and returns NULL. */
static char *files_id(struct rpc_call *call, const char *link)
{
    struct span text = span_text(link);
    const struct span id =
        read_compliance_is_file_id(text) ? text : read_compliance_next_file(&text);

    if (!services_context_has_users(call))
        return NULL;
    if (!span_is_none(id))
        return arena_text(&call->arena, id);
    rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, FILES_LIST_HINT,
                  "that is neither the link of an uploaded file nor its ID of 32 digits");
    return NULL;
}

/* ---- List ------------------------------------------------------------------------------- */

struct files_listing {
    struct compliance_work work;
    struct rpc_call *call;
    struct file_list_query query;
    struct arena arena; /* of the reading thread */
    Admin__SharedFileList list;
    int rc;
};

/* A node that does not answer may have it. */
static bool files_may_be_stored(const struct upload_census *nodes,
                                const Admin__SharedFile *file)
{
    for (size_t i = 0; i < nodes->node_count; i++) {
        CLEANUP(strbuf_done) struct strbuf bytes = {0};
        struct file_store_label label = {0};
        if (nodes->nodes[i].is_missing ||
            upload_census_read(nodes, i, file->id, file->size, &label, &bytes) != ERR_NOT_FOUND)
            return true;
    }
    return false;
}

static void files_read(struct compliance_work *work)
{
    struct files_listing *l = CONTAINER_OF(work, struct files_listing, work);
    CLEANUP(upload_census_done) struct upload_census nodes = {0};

    l->rc = file_list_read(&l->query, &l->arena, &l->list);
    upload_census_init(&nodes, work->services);
    /* A slot has its row before the upload, which may fail. Then no message links it. */
    for (size_t i = 0; i < l->list.n_files; i++) {
        Admin__SharedFile *file = l->list.files[i];
        if (strcmp(file->state, "available") == 0 && !file->sent_to[0] &&
            !files_may_be_stored(&nodes, file))
            file->state = UNCONST("unused");
    }
}

static void files_listed(struct compliance_work *work)
{
    struct files_listing *l = CONTAINER_OF(work, struct files_listing, work);
    CLEANUP(arena_done) struct arena texts = l->arena; /* l ends with the call */

    if (l->rc < 0)
        rpc_call_fail(l->call, rpc_status_of_err(l->rc), "try again",
                      "the files cannot be listed: %s", err_name(l->rc));
    else
        rpc_call_finish(l->call, &l->list.base);
}

/* On error, fails the call. */
static bool files_take_query(struct rpc_call *call,
                             const Admin__ListSharedFilesRequest *request,
                             struct file_list_query *query)
{
    char *account = NULL;

    query->view = services_context_view(call);
    query->is_removed = request->is_removed;
    query->max =
        request->page_size ? MIN(request->page_size, FILE_LIST_PAGE_MAX) : FILE_LIST_PAGE_MAX;
    if (!file_list_take_token(query, request->page_token)) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL, "the page token is not valid");
        return false;
    }
    if (request->link[0]) {
        const char *id = files_id(call, request->link);
        if (id) /* otherwise the call has ended, and the query with it */
            query->id = id;
        return id != NULL;
    }
    if (request->room[0]) {
        const char *room = admin_room_existing(call, request->room);
        if (room)
            query->room = room;
        return room != NULL;
    }
    if (!request->user[0])
        return true;
    const char *user = directory_account_existing(call, request->user);
    if (!user)
        return false;
    query->account = read_identity(query->view, span_text(user), &call->arena, &account) == 1
                         ? account
                         : "-";
    return true;
}

static void files_list(struct rpc_call *call, const Admin__ListSharedFilesRequest *request)
{
    struct files_listing *l = arena_zeroed(&call->arena, sizeof(*l));

    if (!!request->user[0] + !!request->room[0] + !!request->link[0] + !!request->is_removed >
        1) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL,
                      "give only one of a user, a room, a link and the removed files");
        return;
    }
    if (!services_context_has_users(call) || !files_take_query(call, request, &l->query))
        return;
    admin__shared_file_list__init(&l->list);
    l->call = call;
    l->work = (struct compliance_work){.run = files_read, .done = files_listed};
    const int rc = compliance_work_submit(services_context_of(call), &l->work);
    if (rc < 0) {
        l->rc = rc;
        files_listed(&l->work);
    }
}

/* ---- Remove and restore ----------------------------------------------------------------- */

static Admin__SharedFile *files_describe(struct rpc_call *call)
{
    Admin__SharedFile *file =
        file_list_describe(services_context_view(call), span_text(call->user), &call->arena);

    if (file->uploader[0])
        rpc_call_note_user(call, file->uploader);
    return file;
}

static void files_answer_removal(struct rpc_call *call, const Store__Result *result)
{
    Admin__SharedFile *file = files_describe(call);
    (void)result;

    if (!file->uploaded_us)
        file->warning = RPC_EFFECT(call, WARNING, NULL,
                                   "this cluster has no record of the upload; check the link, "
                                   "and remove a peer's file at that peer too");
    rpc_call_finish(call, &file->base);
}

static void files_answer_restore(struct rpc_call *call, const Store__Result *result)
{
    Admin__SharedFile *file = files_describe(call);

    if (strcmp(file->state, "hidden") == 0)
        rpc_call_fail(
            call, RPC_STATUS_FAILED_PRECONDITION, "presencectl deleted list",
            "the file's message is expired, purged or removed; the file returns with it");
    else if (strcmp(file->state, "expired") == 0)
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION,
                      "raise upload.keep_days, or archive.days if that is 0",
                      "the file has expired");
    else if (result->outcome == STORE__RESULT__OUTCOME__DONE)
        rpc_call_finish(call, &file->base);
    else if (strcmp(file->state, "available") == 0)
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, "presencectl file list --removed",
                      "the file is not removed");
    else
        rpc_call_fail(call, RPC_STATUS_NOT_FOUND, "presencectl file list --removed",
                      "the file is not in its grace period: it is %s", file->state);
}

static void files_change(struct rpc_call *call, const char *link,
                         Store__UploadChange__Action action)
{
    Store__UploadChange change = STORE__UPLOAD_CHANGE__INIT;
    char *id = files_id(call, link);

    if (!id)
        return;
    call->user = id;
    change.action = action;
    change.ids = &id;
    change.n_ids = 1;
    services_propose(call, STORE_COMMAND(UPLOAD_CHANGE, upload_change, &change),
                     action == STORE__UPLOAD_CHANGE__ACTION__RESTORE ? files_answer_restore
                                                                     : files_answer_removal);
}

static void files_remove(struct rpc_call *call, const Admin__RemoveSharedFileRequest *request)
{
    files_change(call, request->link,
                 request->erase ? STORE__UPLOAD_CHANGE__ACTION__ERASE
                                : STORE__UPLOAD_CHANGE__ACTION__REMOVE);
}

static void files_restore(struct rpc_call *call, const Admin__RestoreSharedFileRequest *request)
{
    files_change(call, request->link, STORE__UPLOAD_CHANGE__ACTION__RESTORE);
}

/* ---- The end of the grace period -------------------------------------------------------- */

struct files_rounds {
    struct services_context *services;
    struct wheel_timer timer;
    uint64_t due_ms;
    uint64_t skipped_us; /* changes when an operator ends the grace period */
    bool is_closed;
};

static void files_round_ended(int rc, const Store__Result *result, void *arg)
{
    struct files_rounds *r = arg;

    if (rc < 0 || result->number == APPLY_FILE_FINISH_MAX)
        r->due_ms = 0;
    if (!r->is_closed)
        loop_timer_after(r->services->loop, &r->timer, FILES_LOOK_MS);
}

static void files_round(struct wheel_timer *timer, void *arg)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct files_rounds *r = arg;
    const struct statedb_view *view = replica_view(r->services->replica);
    const uint64_t now_ms = loop_now_ms(r->services->loop);
    Store__UploadChange change = STORE__UPLOAD_CHANGE__INIT;
    READ_OWNED Store__GraceRow *row = NULL;

    const bool is_runner = job_module_is_runner(r->services);
    const uint64_t skipped_us =
        is_runner && read_grace_row(view, &row) == 1 ? row->skipped_us : 0;
    if (is_runner && (now_ms >= r->due_ms || skipped_us != r->skipped_us)) {
        const struct read_grace grace = read_grace(view);
        r->due_ms = now_ms + FILES_ROUND_MS;
        r->skipped_us = skipped_us;
        change.ids = arena_zeroed(&arena, APPLY_FILE_FINISH_MAX * sizeof(char *));
        READ_EACH (read_upload_rows, it, view, true, NULL) {
            if (it.row->removal && read_upload_is_due(it.row->removal, grace))
                change.ids[change.n_ids++] = arena_text(&arena, it.id);
            if (change.n_ids == APPLY_FILE_FINISH_MAX)
                break;
        }
    }
    change.action = STORE__UPLOAD_CHANGE__ACTION__FINISH;
    if (change.n_ids == 0)
        services_watch_await(r->services, timer,
                             is_runner ? r->due_ms - now_ms : CONFIG_WATCH_FOREVER);
    else
        services_propose_silent(r->services,
                                STORE_COMMAND(UPLOAD_CHANGE, upload_change, &change),
                                files_round_ended, r);
}

static void *files_open(struct services_context *services)
{
    struct files_rounds *r = mem_zeroed(1, sizeof(*r));

    r->services = services;
    r->timer = (struct wheel_timer){.expired = files_round, .arg = r};
    loop_timer_after(services->loop, &r->timer, FILES_LOOK_MS);
    return r;
}

static void files_close(void *state)
{
    struct files_rounds *r = state;

    r->is_closed = true;
    wheel_cancel(loop_wheel(r->services->loop), &r->timer);
}

static const struct rpc_method files_methods[] = {
    ADMIN_METHOD_WITH(SharedFileService_List, AUDITOR, files_list, .reads_messages = true),
    ADMIN_METHOD(SharedFileService_Remove, ADMIN, files_remove),
    ADMIN_METHOD(SharedFileService_Restore, ADMIN, files_restore),
    ADMIN_METHOD(SharedFileService_TestScanner, ADMIN, scanner_test_run),
};

const struct services_module admin_file_module = {
    SERVICES_METHODS(files_methods), .open = files_open, .close = files_close, .free = free};
