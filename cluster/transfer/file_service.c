/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/transfer/file_service.h"

#include <stdlib.h>
#include <unistd.h>
#include <uv.h>

#include "base/event/loop.h"
#include "base/sys/log.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/fnv.h"
#include "base/util/mem.h"
#include "cluster/ha/node_view.h"
#include "cluster/link/link_context.h"
#include "cluster/link/links.h"
#include "cluster/transfer/file_mark.h"
#include "proto/rpc/rpc_call.h"

/* ---- File placement ---------------------------------------------------------------------- */

/* FNV-1a with a final mix. It must be the same on every node and in every version. */
static uint64_t file_service_weight(struct span id, uint64_t node)
{
    uint64_t hash = fnv_64_add(FNV_64_START ^ node, id);
    hash ^= hash >> 32U;
    return hash * UINT64_C(0x9e3779b97f4a7c15);
}

void file_service_order(struct span id, uint64_t *nodes, size_t count)
{
    for (size_t i = 1; i < count; i++) { /* insertion sort: there are few nodes */
        const uint64_t node = nodes[i], weight = file_service_weight(id, node);
        size_t at = i;
        for (; at > 0 && file_service_weight(id, nodes[at - 1]) < weight; at--)
            nodes[at] = nodes[at - 1];
        nodes[at] = node;
    }
}

/* Whether this is a full node in another site than ours. */
static bool file_service_is_remote(const struct node_view *view, uint64_t node)
{
    const Store__NodeRow *own = node_view_find(view, view->self),
                         *row = node_view_find(view, node);
    return own && row && !row->is_removed && row->role != STORE__NODE_ROLE__NODE_WITNESS &&
           file_service_is_apart(own->site, row->site);
}

/* Moves the nodes of other sites, or else the rest, to the front. Each part keeps its order. */
static void file_service_prefer(const struct node_view *view, bool is_remote, uint64_t *nodes,
                                size_t count)
{
    for (size_t i = 0, front = 0; i < count; i++) {
        const uint64_t node = nodes[i];
        if (file_service_is_remote(view, node) != is_remote)
            continue;
        memmove(nodes + front + 1, nodes + front, (i - front) * sizeof(*nodes));
        nodes[front++] = node;
    }
}

static bool file_service_may_hold(const struct node_view *view, const Store__NodeRow *row)
{
    return row->node_id != view->self && row->role != STORE__NODE_ROLE__NODE_WITNESS &&
           !row->is_removed;
}

/* The other reachable nodes that store files, which excludes witnesses. */
static size_t file_service_nodes(const struct file_service *service, struct span id,
                                 uint64_t ret_nodes[FILE_PULL_SOURCES_MAX])
{
    const struct node_view *view = service->view;
    size_t count = 0;
    for (size_t i = 0; i < view->row_count && *service->links; i++) {
        const Store__NodeRow *row = view->rows[i];
        if (file_service_may_hold(view, row) && count < FILE_PULL_SOURCES_MAX &&
            links_is_up(*service->links, row->node_id))
            ret_nodes[count++] = row->node_id;
    }
    file_service_order(id, ret_nodes, count);
    return count;
}

Link__FileLabel file_service_pack_label(char *id, const struct file_store_label *label)
{
    Link__FileLabel m = LINK__FILE_LABEL__INIT;
    m.id = id;
    m.size = label->size;
    m.created_us = label->created_us;
    m.origin = label->origin;
    m.type = UNCONST(label->type);
    m.has_checksum = label->has_checksum;
    m.checksum = label->checksum;
    return m;
}

int file_service_label(const Link__FileLabel *m, struct file_store_label *ret_label)
{
    struct file_store_label label = {.size = m->size,
                                     .created_us = m->created_us,
                                     .origin = m->origin,
                                     .has_checksum = m->has_checksum,
                                     .checksum = m->checksum};
    const size_t size = strlen(m->type);
    if (m->size == 0 || size >= sizeof(label.type))
        return ERR_PROTOCOL;
    for (size_t i = 0; i < size; i++) /* it becomes an HTTP header */
        if (m->type[i] < ' ' || m->type[i] > '~')
            return ERR_PROTOCOL;
    memcpy(label.type, m->type, size);
    *ret_label = label;
    return 0;
}

/* ---- Local requests ---------------------------------------------------------------------- */

void file_service_read_node(struct file_pull_shared *shared, uint64_t node,
                            const ProtobufCMessage *request, node_call_done_fn done, void *arg)
{
    struct links *links = *CONTAINER_OF(shared, struct file_service, pulls)->links;

    if (links)
        links_call(links, node, FILE_SERVICE_READ, request, FILE_PULL_PIECE_MS, done, arg);
    else
        done(&(struct node_call_answer){.status = RPC_STATUS_UNAVAILABLE}, arg);
}

int file_service_fetch(struct file_service *service, struct span id, file_pull_done_fn done,
                       void *arg)
{
    uint64_t nodes[FILE_PULL_SOURCES_MAX];
    const size_t count = file_service_nodes(service, id, nodes);
    file_service_prefer(service->view, false, nodes, count);
    return file_pull_start(&service->pulls, id, nodes, count, done, arg);
}

static void ask_returned(struct message *self, void *owner)
{
    struct file_service_ask *ask = CONTAINER_OF(self, struct file_service_ask, message);
    ask->answered(ask, owner);
}

static void ask_lost(struct message *self)
{
    (void)self; /* embedded in the requester, whose loop has stopped */
}

static void ask_answer(struct file_service_ask *ask, int rc)
{
    ask->rc = rc;
    ask->message = (struct message){.deliver = ask_returned, .discard = ask_lost};
    loop_reply(ask->home, &ask->message);
}

static void ask_refused(struct message *self)
{
    ask_answer(CONTAINER_OF(self, struct file_service_ask, message), ERR_CLOSED);
}

/* The number of other full nodes. */
static size_t ask_count_holders(const struct node_view *view)
{
    size_t count = 0;
    for (size_t i = 0; i < view->row_count; i++)
        count += file_service_may_hold(view, view->rows[i]);
    return count;
}

static void ask_fetched(int rc, void *arg)
{
    struct file_service_ask *ask = arg;
    const bool has_asked_all = ask->node_count >= ask_count_holders(ask->service->view);
    ask_answer(ask, rc == ERR_NOT_FOUND && !has_asked_all ? ERR_CLOSED : rc);
}

static void ask_mark(uv_work_t *work)
{
    const struct file_service_ask *ask = CONTAINER_OF(work, struct file_service_ask, work);
    const int rc = file_mark_set(ask->service->pulls.data_dir,
                                 ask->is_copied ? FILE_MARK_ONE_SITE : FILE_MARK_SINGLE,
                                 span_of(ask->id, sizeof(ask->id)));
    if (rc < 0)
        log_warn("files: cannot record that an upload needs a second copy", LOG_RC(rc));
}

static void ask_marked(uv_work_t *work, int status)
{
    struct file_service_ask *ask = CONTAINER_OF(work, struct file_service_ask, work);
    (void)status;
    ask_answer(ask, ask->rc);
}

static void ask_share(struct file_service_ask *ask);

static bool ask_has_remote(const struct node_view *view)
{
    for (size_t i = 0; i < view->row_count; i++)
        if (file_service_is_remote(view, view->rows[i]->node_id))
            return true;
    return false;
}

/* Whether the cluster has other sites, and no leader that this node can see. */
static bool ask_is_cut_off(const struct node_view *view)
{
    const struct node_view_sighting *own = node_view_sighting(view, view->self);
    return own && own->report.leader_id == 0 && ask_has_remote(view);
}

/* Whether to wait further for a slow copy to another site. Trying the next node instead would
 * add a copy on the same link. */
static bool ask_is_patient(struct file_service_ask *ask)
{
    const uint64_t node = ask->nodes[ask->node_at];
    const Store__NodeRow *row = node_view_find(ask->service->view, node);
    return row && !row->is_down && file_service_is_remote(ask->service->view, node) &&
           ask->retry_count++ < FILE_SERVICE_COPY_RETRIES;
}

static void ask_shared(const struct node_call_answer *answer, void *arg)
{
    struct file_service_ask *ask = arg;
    const struct node_view *view = ask->service->view;
    const bool is_copied = answer->status == RPC_STATUS_OK;
    if (is_copied &&
        (file_service_is_remote(view, ask->nodes[ask->node_at]) || !ask_has_remote(view))) {
        ask_answer(ask, 0);
    } else if (answer->status == RPC_STATUS_ALREADY_EXISTS) {
        ask_answer(ask, ERR_EXISTS);
    } else if (answer->status == RPC_STATUS_DEADLINE_EXCEEDED && ask_is_patient(ask)) {
        ask_share(ask);
    } else {
        ask->is_copied |= is_copied;
        ask->node_at++;
        file_service_prefer(view, true, ask->nodes + ask->node_at,
                            ask->node_count - ask->node_at);
        ask_share(ask);
    }
}

/* No node is left to try. */
static void ask_give_up(struct file_service_ask *ask)
{
    const struct node_view *view = ask->service->view;
    ask->rc = ask_is_cut_off(view) ? ERR_TIMEOUT : ERR_NOT_FOUND;
    /* A node that joins gets its copies anyway. */
    if (view->row_count > 1 && (ask->rc == ERR_NOT_FOUND || ask->is_copied))
        (void)uv_queue_work(loop_uv(ask->service->pulls.loop), &ask->work, ask_mark,
                            ask_marked);
    else
        ask_answer(ask, ask->rc);
}

/* Whether a node of another site is left to try. */
static bool ask_reaches_remote(const struct file_service_ask *ask)
{
    for (size_t i = ask->node_at; i < ask->node_count; i++)
        if (file_service_is_remote(ask->service->view, ask->nodes[i]))
            return true;
    return false;
}

static void ask_share(struct file_service_ask *ask)
{
    struct links *links = *ask->service->links;
    char id[FILE_STORE_ID_SIZE + 1] = "";
    if (!links || ask->node_at == ask->node_count ||
        ((ask->is_copied || ask_is_cut_off(ask->service->view)) && !ask_reaches_remote(ask))) {
        ask_give_up(ask);
        return;
    }
    memcpy(id, ask->id, sizeof(ask->id));
    const Link__FileLabel label = file_service_pack_label(id, &ask->label);
    links_call(links, ask->nodes[ask->node_at], FILE_SERVICE_COPY, &label.base,
               FILE_SERVICE_COPY_MS + (uint32_t)(label.size / FILE_SERVICE_COPY_RATE),
               ask_shared, ask);
}

static void ask_arrived(struct message *self, void *owner)
{
    struct file_service_ask *ask = CONTAINER_OF(self, struct file_service_ask, message);
    const struct span id = span_of(ask->id, sizeof(ask->id));
    (void)owner;
    ask->node_count = file_service_nodes(ask->service, id, ask->nodes);
    if (ask->op == FILE_SERVICE_SHARE) {
        ask->node_at = ask->retry_count = 0;
        ask->is_copied = false;
        ask_share(ask);
        return;
    }
    const int rc = file_service_fetch(ask->service, id, ask_fetched, ask);
    if (rc < 0)
        ask_answer(ask, rc);
}

void file_service_ask(struct file_service *service, struct file_service_ask *ask)
{
    ask->service = service;
    ask->message = (struct message){.deliver = ask_arrived, .discard = ask_refused};
    loop_reply(service->pulls.loop, &ask->message);
}

/* ---- Requests from other nodes ----------------------------------------------------------- */

struct file_job {
    uv_work_t work;
    struct rpc_call *call;
    struct file_service *service;
    char id[FILE_STORE_ID_SIZE + 1];
    uint64_t offset;
    unsigned folder;
    enum file_store_listing listing;
    struct file_store_label label, wanted;
    struct strbuf piece;
    bool is_pulled; /* fetch at most once */
    int rc;
};

static struct file_job *file_job_new(struct rpc_call *call, const char *id)
{
    struct file_job *job = mem_zeroed(1, sizeof(*job));
    job->call = call;
    job->service = link_context_of(call)->files;
    if (strlen(id) == FILE_STORE_ID_SIZE) /* otherwise the id stays empty and matches no file */
        memcpy(job->id, id, FILE_STORE_ID_SIZE);
    return job;
}

static void file_job_free(struct file_job *job)
{
    strbuf_done(&job->piece);
    free(job);
}

static void file_job_fail(struct file_job *job)
{
    rpc_call_fail(job->call, rpc_status_of_err(job->rc), NULL, "the file is not available: %s",
                  err_name(job->rc));
    file_job_free(job);
}

static void file_job_read(uv_work_t *work)
{
    struct file_job *job = CONTAINER_OF(work, struct file_job, work);
    int fd = -1;
    job->rc =
        file_store_open(job->service->pulls.data_dir, span_text(job->id), &job->label, &fd);
    if (job->rc < 0)
        return;
    char *buffer = strbuf_reserve(&job->piece, FILE_PULL_PIECE_SIZE);
    const long size = file_store_read(job->service->pulls.data_dir, span_text(job->id), fd,
                                      job->offset, buffer, FILE_PULL_PIECE_SIZE);
    (void)close(fd);
    job->piece.size = size > 0 ? (size_t)size : 0;
    job->rc = size < 0 ? (int)size : 0;
}

static void file_job_read_done(uv_work_t *work, int status)
{
    struct file_job *job = CONTAINER_OF(work, struct file_job, work);
    Link__FilePiece piece = LINK__FILE_PIECE__INIT;
    (void)status;
    if (job->rc < 0) {
        file_job_fail(job);
        return;
    }
    Link__FileLabel label = file_service_pack_label(job->id, &job->label);
    piece.label = &label;
    piece.data = (ProtobufCBinaryData){job->piece.size, (uint8_t *)job->piece.data};
    rpc_call_finish(job->call, &piece.base);
    file_job_free(job);
}

void file_service_read(struct rpc_call *call, const ProtobufCMessage *request)
{
    (void)request;
    const Link__FileRequest *asked = RPC_CALL_REQUEST(call, Link__FileRequest);
    struct file_job *job = file_job_new(call, asked->id);
    job->offset = asked->offset;
    (void)uv_queue_work(loop_uv(job->service->pulls.loop), &job->work, file_job_read,
                        file_job_read_done);
}

static void file_job_list(uv_work_t *work)
{
    struct file_job *job = CONTAINER_OF(work, struct file_job, work);
    job->rc =
        file_store_list(job->service->pulls.data_dir, job->folder, job->listing, &job->piece);
}

static void file_job_listed(uv_work_t *work, int status)
{
    struct file_job *job = CONTAINER_OF(work, struct file_job, work);
    Link__FileList list = LINK__FILE_LIST__INIT;
    (void)status;
    if (job->rc < 0) {
        file_job_fail(job);
        return;
    }
    list.entries = (ProtobufCBinaryData){job->piece.size, (uint8_t *)job->piece.data};
    rpc_call_finish(job->call, &list.base);
    file_job_free(job);
}

void file_service_list(struct rpc_call *call, const ProtobufCMessage *request)
{
    (void)request;
    struct file_job *job = file_job_new(call, "");
    const Link__FileFolder *asked = RPC_CALL_REQUEST(call, Link__FileFolder);
    job->folder = asked->folder;
    job->listing = asked->omits_damaged ? FILE_STORE_LIST_UNDAMAGED : FILE_STORE_LIST_ALL;
    (void)uv_queue_work(loop_uv(job->service->pulls.loop), &job->work, file_job_list,
                        file_job_listed);
}

/* Checks that the local file with this id is the same as the caller's. */
static void file_job_compare(uv_work_t *work)
{
    struct file_job *job = CONTAINER_OF(work, struct file_job, work);
    int fd = -1;
    job->rc =
        file_store_open(job->service->pulls.data_dir, span_text(job->id), &job->label, &fd);
    if (job->rc < 0)
        return;
    (void)close(fd);
    if (!file_store_is_same(&job->label, &job->wanted))
        job->rc = ERR_EXISTS;
}

static void file_job_compared(uv_work_t *work, int status);

static void file_job_copied(int rc, void *arg)
{
    struct file_job *job = arg;
    job->rc = rc;
    job->is_pulled = true;
    if (rc < 0 && rc != ERR_EXISTS)
        file_job_fail(job);
    else /* another upload with this id may have won the race */
        (void)uv_queue_work(loop_uv(job->service->pulls.loop), &job->work, file_job_compare,
                            file_job_compared);
}

/* Asks the caller first. One that cannot replace its damaged copy relies on the others. */
static int file_job_pull(struct file_job *job)
{
    uint64_t nodes[FILE_PULL_SOURCES_MAX + 1] = {job->call->caller.node_id};
    const struct span id = span_text(job->id);
    const size_t others = file_service_nodes(job->service, id, nodes + 1);
    size_t count = 1;
    for (size_t i = 1; i <= others; i++)
        if (nodes[i] != nodes[0])
            nodes[count++] = nodes[i];
    return file_pull_start(&job->service->pulls, id, nodes, count, file_job_copied, job);
}

static void file_job_compared(uv_work_t *work, int status)
{
    struct file_job *job = CONTAINER_OF(work, struct file_job, work);
    (void)status;
    if (job->rc == 0) {
        const Link__FileCopied copied = LINK__FILE_COPIED__INIT;
        rpc_call_finish(job->call, &copied.base);
        file_job_free(job);
        return;
    }
    if (job->rc == ERR_NOT_FOUND && job->is_pulled)
        job->rc = ERR_EXISTS; /* another upload with this id is being written */
    else if (job->rc == ERR_NOT_FOUND || (job->rc == ERR_CORRUPT && !job->is_pulled))
        job->rc = file_job_pull(job);
    if (job->rc < 0)
        file_job_fail(job);
}

void file_service_copy(struct rpc_call *call, const ProtobufCMessage *request)
{
    (void)request;
    const Link__FileLabel *asked = RPC_CALL_REQUEST(call, Link__FileLabel);
    struct file_job *job = file_job_new(call, asked->id);
    job->rc = file_service_label(asked, &job->wanted);
    if (job->rc < 0)
        file_job_fail(job);
    else
        (void)uv_queue_work(loop_uv(job->service->pulls.loop), &job->work, file_job_compare,
                            file_job_compared);
}
