/* SPDX-License-Identifier: Apache-2.0 */
#include "node/peering/peering_uploads.h"

#include <unistd.h>
#include <uv.h>

#include "base/sys/failed_read.h"
#include "base/sys/monoclock.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "base/util/utc_time.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/transfer/file_service.h"
#include "node/xmpp/web/upload_put.h"
#include "presenced/peering/v1/files.pb-c.h"
#include "proto/rpc/rpc_call.h"
#include "replication/read/read_upload.h"
#include "replication/read/read_wall_room.h"

enum { UPLOADS_CHECK_MS = 5000 };

static void uploads_read_peer(struct file_pull_shared *shared, uint64_t peer,
                              const ProtobufCMessage *request, node_call_done_fn done,
                              void *arg)
{
    peering_calls_start(CONTAINER_OF(shared, struct peering_uploads, pulls)->calls, peer,
                        PEERING_UPLOADS_READ, request, FILE_PULL_PIECE_MS, done, arg);
}

void peering_uploads_init(struct peering_uploads *uploads, struct peering_calls *calls,
                          const struct upload_config *place)
{
    *uploads = (struct peering_uploads){.pulls = {.loop = calls->context->loop,
                                                  .read = uploads_read_peer,
                                                  .data_dir = place->data_dir},
                                        .calls = calls,
                                        .place = place};
}

/* ---- This node's requests --------------------------------------------------------------- */

static void uploads_answer(int rc, void *arg)
{
    struct upload_peers_ask *ask = arg;
    const struct peering_uploads *uploads = ask->service;

    upload_peers_answer(ask, rc);
    peering_context_release(uploads->calls->context);
}

static void uploads_check_next(struct upload_peers_ask *ask);

static int uploads_state_rc(struct span body)
{
    Peering__UploadedFileState *state =
        peering__uploaded_file_state__unpack(NULL, body.size, (const uint8_t *)body.ptr);
    int rc = 0;

    if (!state)
        return ERR_PROTOCOL;
    if (state->is_removed)
        rc = ERR_REMOVED;
    else if (state->is_withheld)
        rc = ERR_DENIED;
    else if (state->is_walled)
        rc = ERR_FOREIGN;
    peering__uploaded_file_state__free_unpacked(state, NULL);
    return rc;
}

static void uploads_checked(const struct node_call_answer *answer, void *arg)
{
    struct upload_peers_ask *ask = arg;
    const bool is_slot = ask->op == UPLOAD_PEERS_CHECK_SLOT;

    if (answer->status == RPC_STATUS_OK) {
        uploads_answer(is_slot ? 0 : uploads_state_rc(answer->body), ask);
        return;
    }
    if (is_slot && answer->status == RPC_STATUS_FAILED_PRECONDITION) {
        uploads_answer(ERR_DENIED, ask);
        return;
    }
    if (file_pull_is_unanswered(answer->status))
        ask->rc = ERR_CLOSED;
    if (++ask->at == ask->count)
        uploads_answer(ask->rc, ask);
    else
        uploads_check_next(ask);
}

static void uploads_check_next(struct upload_peers_ask *ask)
{
    struct peering_uploads *uploads = ask->service;
    Peering__UploadSlot slot = PEERING__UPLOAD_SLOT__INIT;
    char id[FILE_STORE_ID_SIZE + 1] = "";

    memcpy(id, ask->id, sizeof(ask->id));
    if (ask->op == UPLOAD_PEERS_CHECK_FILE) {
        Peering__UploadedFile file = PEERING__UPLOADED_FILE__INIT;
        file.id = id;
        file.reader = ask->reader ? ask->reader : file.reader;
        peering_calls_start(uploads->calls, ask->peers[ask->at], PEERING_UPLOADS_CHECK_FILE,
                            &file.base, UPLOADS_CHECK_MS, uploads_checked, ask);
        return;
    }
    slot.id = id;
    slot.size = ask->label.size;
    slot.type = (ProtobufCBinaryData){ask->type.size, UNCONST(ask->type.ptr)};
    slot.query = (ProtobufCBinaryData){ask->query.size, UNCONST(ask->query.ptr)};
    peering_calls_start(uploads->calls, ask->peers[ask->at], PEERING_UPLOADS_CHECK_SLOT,
                        &slot.base, UPLOADS_CHECK_MS, uploads_checked, ask);
}

static void uploads_copied(const struct node_call_answer *answer, void *arg)
{
    uploads_answer(answer->status == RPC_STATUS_OK               ? 0
                   : answer->status == RPC_STATUS_ALREADY_EXISTS ? ERR_EXISTS
                                                                 : ERR_CLOSED,
                   arg);
}

void peering_uploads_ask(struct peering_uploads *uploads, struct upload_peers_ask *ask)
{
    char id[FILE_STORE_ID_SIZE + 1] = "";

    if (uploads->calls->context->is_closing) {
        upload_peers_answer(ask, ERR_CLOSED);
        return;
    }
    memcpy(id, ask->id, sizeof(ask->id));
    ask->service = uploads;
    ask->rc = ERR_NOT_FOUND;
    peering_context_hold(uploads->calls->context);
    if (ask->op == UPLOAD_PEERS_CHECK_SLOT || ask->op == UPLOAD_PEERS_CHECK_FILE) {
        uploads_check_next(ask);
    } else if (ask->op == UPLOAD_PEERS_COPY) {
        const Link__FileLabel label = file_service_pack_label(id, &ask->label);
        peering_calls_start(uploads->calls, ask->peers[ask->at], PEERING_UPLOADS_COPY,
                            &label.base, FILE_SERVICE_COPY_MS, uploads_copied, ask);
    } else {
        const int rc = file_pull_start(&uploads->pulls, span_text(id), ask->peers, ask->count,
                                       uploads_answer, ask);
        if (rc < 0)
            uploads_answer(rc, ask);
    }
}

/* ---- Calls of peers --------------------------------------------------------------------- */

/* Where a job has looked for the file. */
enum uploads_place { UPLOADS_THIS_NODE, UPLOADS_THIS_CLUSTER, UPLOADS_CALLER };

/* A call of Read or Copy. It opens the file again after each fetch. */
struct uploads_job {
    uv_work_t work;
    struct file_service_ask ask;
    struct peering_uploads *uploads;
    struct rpc_call *call;
    char id[FILE_STORE_ID_SIZE + 1];
    uint64_t offset;
    struct file_store_label label, wanted;
    struct strbuf piece;
    enum uploads_place looked;
    bool is_copy;
    int rc, fetch_rc;
};

static void uploads_end(struct uploads_job *job, int rc)
{
    const Link__FileCopied copied = LINK__FILE_COPIED__INIT;
    Link__FileLabel label = file_service_pack_label(job->id, &job->label);
    Link__FilePiece piece = LINK__FILE_PIECE__INIT;

    piece.label = &label;
    piece.data = (ProtobufCBinaryData){job->piece.size, (uint8_t *)job->piece.data};
    struct peering_context *context = job->uploads->calls->context;
    job->uploads->job_count--;
    if (rc < 0)
        rpc_call_fail(job->call, rpc_status_of_err(rc), NULL, "the file is not available: %s",
                      err_name(rc));
    else
        rpc_call_finish(job->call, job->is_copy ? &copied.base : &piece.base);
    strbuf_done(&job->piece);
    free(job);
    peering_context_release(context);
}

static void uploads_open(uv_work_t *work)
{
    struct uploads_job *job = CONTAINER_OF(work, struct uploads_job, work);
    int fd = -1;

    job->rc =
        file_store_open(job->uploads->place->data_dir, span_text(job->id), &job->label, &fd);
    if (job->rc < 0)
        return;
    if (!job->is_copy && job->offset < job->label.size) {
        const long size = file_store_read(
            job->uploads->place->data_dir, span_text(job->id), fd, job->offset,
            strbuf_reserve(&job->piece, FILE_PULL_PIECE_SIZE), FILE_PULL_PIECE_SIZE);
        job->piece.size = size > 0 ? (size_t)size : 0;
        job->rc = size < 0 ? (int)size : 0;
    }
    (void)close(fd);
}

static void uploads_opened(uv_work_t *work, int status);

static void uploads_fetched(int rc, void *arg)
{
    struct uploads_job *job = arg;

    job->fetch_rc = rc;
    (void)uv_queue_work(loop_uv(job->uploads->pulls.loop), &job->work, uploads_open,
                        uploads_opened);
}

static void uploads_cluster_answered(struct file_service_ask *ask, void *owner)
{
    struct uploads_job *job = CONTAINER_OF(ask, struct uploads_job, ask);
    (void)owner;

    if (ask->op == FILE_SERVICE_FETCH)
        uploads_fetched(ask->rc, job);
    else
        uploads_end(job, ask->rc == ERR_EXISTS ? ERR_EXISTS : 0);
}

static void uploads_ask_cluster(struct uploads_job *job, enum file_service_op op)
{
    job->ask = (struct file_service_ask){.home = job->uploads->pulls.loop,
                                         .op = op,
                                         .label = job->label,
                                         .answered = uploads_cluster_answered};
    memcpy(job->ask.id, job->id, FILE_STORE_ID_SIZE);
    file_service_ask(job->uploads->place->file_service, &job->ask);
}

static void uploads_look_further(struct uploads_job *job)
{
    struct peering_uploads *uploads = job->uploads;
    const uint64_t caller = job->call->caller.node_id;
    int rc = job->fetch_rc < 0 ? job->fetch_rc : job->rc;

    if (job->looked == UPLOADS_THIS_NODE && uploads->place->file_service) {
        job->looked = UPLOADS_THIS_CLUSTER;
        uploads_ask_cluster(job, FILE_SERVICE_FETCH);
        return;
    }
    if (job->looked != UPLOADS_CALLER && job->is_copy) {
        job->looked = UPLOADS_CALLER;
        rc = file_pull_start(&uploads->pulls, span_text(job->id), &caller, 1, uploads_fetched,
                             job);
    }
    if (rc < 0)
        uploads_end(job, rc);
}

static void uploads_opened(uv_work_t *work, int status)
{
    struct uploads_job *job = CONTAINER_OF(work, struct uploads_job, work);
    (void)status;

    if (job->rc == ERR_NOT_FOUND || job->rc == ERR_CORRUPT)
        uploads_look_further(job);
    else if (job->rc == 0 && job->is_copy && !file_store_is_same(&job->label, &job->wanted))
        uploads_end(job, ERR_EXISTS);
    else if (job->rc == 0 && job->is_copy && job->uploads->place->file_service)
        uploads_ask_cluster(job, FILE_SERVICE_SHARE);
    else
        uploads_end(job, job->rc);
}

/* Whether the caller lacks a rule that this cluster has for downloads, or for uploads too. */
static bool uploads_is_lax(const struct peering_uploads *uploads, struct rpc_call *call,
                           bool is_upload)
{
    const struct statedb_view *view = uploads->calls->context->view;
    const Store__PeerRow *peer = read_peer(view, call->caller.node_id, &call->arena);
    struct cluster_settings settings;

    cluster_settings_get(&settings, view);
    return (settings.has_private_files && !read_peer_has_private_files(peer)) ||
           (is_upload && settings.scanner.url[0] && !read_peer_scans_files(peer));
}

/* A peer cannot tell that its copy has expired, because it does not know the file's message. */
static bool uploads_is_expired(const struct statedb_view *view, const Store__UploadRow *row)
{
    struct cluster_settings settings;

    if (!read_upload_is_own(row))
        return false;
    cluster_settings_get(&settings, view);
    const uint32_t days =
        read_upload_days(view, row, settings.upload_keep_days, settings.archive_days);
    /* NOLINTNEXTLINE(clang-analyzer-core.NullDereference): without a row, it returned above */
    return days > 0 && row->stamp_us + days * UTC_TIME_DAY_US < monoclock_earliest_us();
}

static void uploads_check_file(const struct peering_uploads *uploads, struct rpc_call *call,
                               const Peering__UploadedFile *asked)
{
    const struct statedb_view *view = uploads->calls->context->view;
    Peering__UploadedFileState state = PEERING__UPLOADED_FILE_STATE__INIT;
    READ_OWNED Store__UploadRow *row = NULL;
    const uint64_t mark = failed_read_mark();

    if (file_store_is_id(span_text(asked->id)))
        (void)read_upload(view, span_text(asked->id), &row);
    state.is_removed = !read_upload_is_served(read_upload_state_of(view, row)) ||
                       uploads_is_expired(view, row);
    state.is_walled = read_wall_room_withholds_file(view, row, span_text(asked->reader));
    if (failed_read_since(mark)) {
        rpc_call_fail(call, RPC_STATUS_UNAVAILABLE, NULL, FAILED_READ_TEXT);
        return;
    }
    /* A component's file has a row only once it is removed. */
    const bool is_removed_here =
        row && row->removal && row->removal->cause == STORE__UPLOAD_REMOVAL__CAUSE__COMMAND;
    if (!read_upload_is_own(row) && !is_removed_here) {
        rpc_call_fail(call, RPC_STATUS_NOT_FOUND, NULL, "there is no record of this upload");
        return;
    }
    state.is_withheld = uploads_is_lax(uploads, call, false);
    rpc_call_finish(call, &state.base);
}

static void uploads_check_slot(const struct peering_uploads *uploads, struct rpc_call *call,
                               const Peering__UploadSlot *asked)
{
    const Peering__UploadSlotChecked checked = PEERING__UPLOAD_SLOT_CHECKED__INIT;
    struct upload_slot slot = {.id = span_text(asked->id),
                               .size = asked->size,
                               .type = span_of(asked->type.data, asked->type.len)};

    if (!upload_put_is_allowed(uploads->place, span_of(asked->query.data, asked->query.len),
                               &slot))
        rpc_call_fail(call, RPC_STATUS_PERMISSION_DENIED, NULL,
                      "the slot is not this cluster's, or has expired");
    else if (uploads_is_lax(uploads, call, true))
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, NULL,
                      "the caller lacks this cluster's upload.scanner or upload.private");
    else
        rpc_call_finish(call, &checked.base);
}

static bool uploads_shares_domain(const struct peering_uploads *uploads, uint64_t peer)
{
    struct upload_peers_ask found = {.op = UPLOAD_PEERS_COPY};

    (void)upload_peers_find(uploads->place, &found);
    for (size_t i = 0; i < found.count; i++)
        if (found.peers[i] == peer)
            return true;
    return false;
}

void peering_uploads_handle(struct peering_uploads *uploads, struct rpc_call *call,
                            const ProtobufCMessage *request)
{
    if (request->descriptor == &link__file_label__descriptor &&
        !uploads_shares_domain(uploads, call->caller.node_id)) {
        rpc_call_fail(call, RPC_STATUS_PERMISSION_DENIED, NULL,
                      "only a peer that shares the domain may store files here");
        return;
    }
    if (request->descriptor == &peering__upload_slot__descriptor) {
        uploads_check_slot(uploads, call, RPC_CALL_REQUEST(call, Peering__UploadSlot));
        return;
    }
    if (request->descriptor == &peering__uploaded_file__descriptor) {
        uploads_check_file(uploads, call, RPC_CALL_REQUEST(call, Peering__UploadedFile));
        return;
    }
    struct uploads_job job = {.uploads = uploads,
                              .call = call,
                              .is_copy = request->descriptor == &link__file_label__descriptor};
    const Link__FileLabel *label = job.is_copy ? RPC_CALL_REQUEST(call, Link__FileLabel) : NULL;
    const Link__FileRequest *read =
        job.is_copy ? NULL : RPC_CALL_REQUEST(call, Link__FileRequest);
    const char *id = job.is_copy ? label->id : read->id;

    if (!file_store_is_id(span_text(id)) ||
        (label && file_service_label(label, &job.wanted) < 0)) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL,
                      "the file's id or label is invalid");
    } else if (!read_upload_is_served(
                   read_upload_state(uploads->calls->context->view, span_text(id)))) {
        rpc_call_fail(call, RPC_STATUS_NOT_FOUND, NULL, "there is no such file");
    } else if (uploads_is_lax(uploads, call, job.is_copy)) {
        rpc_call_fail(call, RPC_STATUS_PERMISSION_DENIED, NULL,
                      "the caller lacks this cluster's upload.scanner or upload.private");
    } else if (uploads->job_count == PEERING_UPLOADS_JOBS_MAX) {
        rpc_call_fail(call, RPC_STATUS_RESOURCE_EXHAUSTED, NULL, "too many transfers");
    } else {
        struct uploads_job *started = mem_zeroed(1, sizeof(*started));
        memcpy(job.id, id, FILE_STORE_ID_SIZE);
        job.offset = read ? read->offset : 0;
        *started = job;
        uploads->job_count++;
        peering_context_hold(uploads->calls->context);
        uploads_fetched(0, started);
    }
}
