/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/backup/upload_download.h"

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "cluster/services/backup/upload_census.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_task.h"
#include "presenced/admin/v1/backup.rpc.h"
#include "proto/rpc/rpc_message.h"

/* One call; in its arena. */
struct upload_download {
    struct upload_census census;
    size_t node; /* whose copy is read */
    struct file_store_label label;
    struct strbuf bytes;
    int rc;
};

static struct upload_download *download_new(struct rpc_call *call)
{
    struct upload_download *d = arena_zeroed(&call->arena, sizeof(*d));
    upload_census_init(&d->census, services_context_of(call));
    call->user = d;
    return d;
}

/* ---- Listing ----------------------------------------------------------------------------- */

static void download_take_census(struct rpc_call *call)
{
    struct upload_download *d = call->user;
    upload_census_list(&d->census,
                       RPC_CALL_REQUEST(call, Admin__ListBackupUploadsRequest)->part);
}

/* A store that cannot be read may have slots. */
static void download_answer_list(struct rpc_call *call)
{
    /* A copy, because the call's arena ends with the answer. */
    CLEANUP(upload_census_done)
    struct upload_census census = ((struct upload_download *)call->user)->census;
    struct upload_census *c = &census;
    CLEANUP(arena_done) struct arena arena = {0};
    Admin__BackupUploadList answer = ADMIN__BACKUP_UPLOAD_LIST__INIT;
    char *silent_nodes[COUNT_OF(c->nodes)];

    answer.has_slots = upload_census_has_slots(c);
    answer.silent_nodes = silent_nodes;
    for (size_t i = 0; i < c->node_count; i++)
        if (c->nodes[i].is_missing)
            silent_nodes[answer.n_silent_nodes++] = c->nodes[i].name;
    answer.uploads = arena_zeroed(&arena, c->count * sizeof(void *));
    for (size_t i = 0; i < c->count;) {
        Admin__BackupUpload *upload = RPC_MESSAGE_NEW(&arena, admin__backup_upload);
        upload->id = c->copies[i].id;
        upload->n_nodes = upload_census_group(c, i);
        upload->nodes = arena_zeroed(&arena, upload->n_nodes * sizeof(char *));
        for (size_t k = 0; k < upload->n_nodes; k++)
            upload->nodes[k] = c->nodes[c->copies[i++].node].name;
        answer.uploads[answer.n_uploads++] = upload;
    }
    rpc_call_finish(call, &answer.base);
}

static void download_list(struct rpc_call *call, const Admin__ListBackupUploadsRequest *request)
{
    if (!services_context_has_users(call))
        return;
    if (request->part >= FILE_STORE_FOLDERS) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL, "part must be from 0 to 255");
        return;
    }
    struct upload_census *c = &download_new(call)->census;
    for (size_t i = 0; i < request->n_silent_nodes; i++) {
        const size_t node = upload_census_find(c, request->silent_nodes[i]);
        if (node < c->node_count)
            c->nodes[node].is_missing = true;
    }
    services_task_run_for(call, download_take_census, download_answer_list);
}

/* ---- Reading ----------------------------------------------------------------------------- */

static void download_read_copy(struct rpc_call *call)
{
    const Admin__ReadBackupUploadRequest *request =
        RPC_CALL_REQUEST(call, Admin__ReadBackupUploadRequest);
    struct upload_download *d = call->user;
    d->rc = upload_census_read_stored(&d->census, d->node, request->id, request->offset,
                                      &d->label, &d->bytes);
}

static void download_answer_piece(struct rpc_call *call)
{
    const Admin__ReadBackupUploadRequest *request =
        RPC_CALL_REQUEST(call, Admin__ReadBackupUploadRequest);
    const struct upload_download *d = call->user;
    CLEANUP(strbuf_done) struct strbuf bytes = d->bytes;
    Admin__BackupUploadPiece answer = ADMIN__BACKUP_UPLOAD_PIECE__INIT;

    answer.id = request->id;
    answer.offset = request->offset;
    answer.data = (ProtobufCBinaryData){.len = bytes.size, .data = (uint8_t *)bytes.data};
    answer.size = FILE_STORE_LABEL_SIZE + d->label.size;
    if (d->rc == 0)
        rpc_call_finish(call, &answer.base);
    else if (d->rc == ERR_NOT_FOUND)
        rpc_call_fail(call, RPC_STATUS_NOT_FOUND, NULL, "%s has no such file", request->node);
    else if (d->rc == ERR_CLOSED)
        rpc_call_fail(call, RPC_STATUS_ABORTED, "read another node's copy",
                      "%s does not answer", request->node);
    else
        rpc_call_fail(call, RPC_STATUS_DATA_LOSS, "read another node's copy",
                      "%s cannot read its copy: %s", request->node, err_name(d->rc));
}

static void download_read(struct rpc_call *call, const Admin__ReadBackupUploadRequest *request)
{
    if (!services_context_has_users(call))
        return;
    struct upload_download *d = download_new(call);
    d->node = upload_census_find(&d->census, request->node);
    if (!file_store_is_id(span_text(request->id)))
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL,
                      "a file's id has 32 hexadecimal digits");
    else if (d->node == d->census.node_count)
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, "presencectl node list",
                      "node must name a full node");
    else if (request->offset > 0 && request->offset <= FILE_STORE_LABEL_SIZE)
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL,
                      "offset must be 0, or the end of the previous piece");
    else
        services_task_run_for(call, download_read_copy, download_answer_piece);
}

static const struct rpc_method upload_download_methods[] = {
    ADMIN_METHOD_WITH(BackupService_ListUploads, ADMIN, download_list, .is_piece = true),
    ADMIN_METHOD_WITH(BackupService_ReadUpload, ADMIN, download_read, .is_piece = true),
};

const struct services_module upload_download_module = {
    SERVICES_METHODS(upload_download_methods)};
