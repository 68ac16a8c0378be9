/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/backup/upload_restore.h"

#include <unistd.h>

#include "base/event/pool.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/transfer/file_label.h"
#include "cluster/transfer/file_mark.h"
#include "presenced/admin/v1/backup_schedule.rpc.h"

/* While call is set, the pool's thread owns the rest. */
struct upload_restore {
    struct pool_job job;
    const char *data_dir;
    struct rpc_call *call;
    const Admin__UploadChunk *chunk;
    int rc;
    bool is_stored, is_in_cluster;

    /* The file that is being written. Sizes include its label. */
    struct file_store_draft draft;
    char id[FILE_STORE_ID_SIZE + 1];
    uint64_t offset, size;
};

static int upload_restore_begin(struct upload_restore *u, struct span bytes)
{
    struct file_store_label label;
    const struct span id = span_text(u->chunk->id);
    file_store_drop(&u->draft);
    if (bytes.size < FILE_STORE_LABEL_SIZE || file_label_read(bytes, &label) < 0 ||
        label.size > INT64_MAX)
        return ERR_INVALID;
    file_store_remove_all(u->data_dir, id); /* what an interrupted restore has left */
    memcpy(u->id, u->chunk->id, sizeof(u->id));
    u->offset = FILE_STORE_LABEL_SIZE;
    u->size = FILE_STORE_LABEL_SIZE + label.size;
    return file_store_create_copy(u->data_dir, id, &label, &u->draft);
}

static int upload_restore_write(struct upload_restore *u)
{
    struct span bytes = span_of(u->chunk->data.data, u->chunk->data.len);
    int rc = 0;
    if (u->chunk->offset == 0) {
        rc = upload_restore_begin(u, bytes);
        bytes = span_from(bytes, FILE_STORE_LABEL_SIZE);
    } else if (!u->draft.is_open || strcmp(u->id, u->chunk->id) != 0 ||
               u->chunk->offset != u->offset) {
        rc = ERR_INVALID;
    }
    if (rc == 0)
        rc = bytes.size > u->size - u->offset
                 ? ERR_INVALID
                 : file_store_write(&u->draft, u->offset - FILE_STORE_LABEL_SIZE, bytes);
    u->offset += bytes.size;
    if (rc < 0 || u->offset < u->size)
        return rc;
    u->is_stored = true;
    return file_store_finish(&u->draft);
}

static void upload_restore_work(struct pool_job *job)
{
    struct upload_restore *u = CONTAINER_OF(job, struct upload_restore, job);
    struct file_store_label label;
    int fd = -1;
    u->is_stored = u->chunk->offset == 0 &&
                   file_store_open(u->data_dir, span_text(u->chunk->id), &label, &fd) == 0;
    if (u->is_stored)
        (void)close(fd);
    u->rc = u->is_stored || u->chunk->data.len == 0 ? 0 : upload_restore_write(u);
    if (u->rc < 0)
        file_store_drop(&u->draft);
    else if (u->is_stored && u->is_in_cluster)
        (void)file_mark_set(u->data_dir, FILE_MARK_SINGLE, span_text(u->chunk->id));
}

static void upload_restore_answer(struct message *self, void *owner)
{
    struct upload_restore *u = CONTAINER_OF(self, struct upload_restore, job.done);
    Admin__UploadState answer = ADMIN__UPLOAD_STATE__INIT;
    struct rpc_call *call = u->call;
    (void)owner;
    u->call = NULL;
    answer.is_stored = u->is_stored;
    if (u->rc == ERR_NO_SPACE)
        rpc_call_fail(call, RPC_STATUS_RESOURCE_EXHAUSTED, "free up disk space for data_dir",
                      "not enough disk space on this node for the uploaded files");
    else if (u->rc == ERR_INVALID)
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, "start the restore again",
                      "the chunk does not continue an uploaded file");
    else if (u->rc < 0)
        rpc_call_fail(call, rpc_status_of_err(u->rc), NULL,
                      "this node cannot store an uploaded file: %s", err_name(u->rc));
    else
        rpc_call_finish(call, &answer.base);
}

static void upload_restore_kept(struct message *self)
{
    (void)self; /* the module's state */
}

void upload_restore_store(struct rpc_call *call, const Admin__UploadChunk *request)
{
    struct services_context *services = services_context_of(call);
    struct upload_restore *u = services_module_state(services, &upload_restore_module);
    if (!file_store_is_id(span_text(request->id))) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL,
                      "a file's id has 32 hexadecimal digits");
    } else if (u->call) {
        rpc_call_fail(call, RPC_STATUS_ABORTED, NULL, "another restore is in progress");
    } else {
        u->call = call;
        u->chunk = request;
        u->is_in_cluster = services_context_is_initialised(services);
        u->job = (struct pool_job){
            .done = {.deliver = upload_restore_answer, .discard = upload_restore_kept},
            .work = upload_restore_work,
            .home = services->loop};
        const int rc = pool_submit(services->check_pool, &u->job);
        if (rc == 0)
            return;
        u->rc = rc;
        upload_restore_answer(&u->job.done, NULL);
    }
}

static void upload_restore_chunk(struct rpc_call *call, const Admin__UploadChunk *request)
{
    if (!services_context_has_users(call))
        return;
    if (services_context_is_initialised(services_context_of(call)))
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION,
                      "restore into a node with an empty data_dir",
                      "this node is in a cluster already");
    else
        upload_restore_store(call, request);
}

static void *upload_restore_open(struct services_context *services)
{
    struct upload_restore *u = mem_zeroed(1, sizeof(*u));
    u->data_dir = services->node->data_dir;
    return u;
}

static void upload_restore_free(void *state)
{
    file_store_drop(&((struct upload_restore *)state)->draft);
    free(state);
}

static const struct rpc_method upload_restore_methods[] = {
    ADMIN_METHOD_WITH(ScheduledBackupService_RestoreUpload, ADMIN, upload_restore_chunk,
                      .is_piece = true),
};

const struct services_module upload_restore_module = {SERVICES_METHODS(upload_restore_methods),
                                                      .open = upload_restore_open,
                                                      .free = upload_restore_free};
