/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/transfer/file_remote.h"

#include "base/event/completion.h"
#include "base/event/loop.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "cluster/link/links.h"
#include "cluster/transfer/file_service.h"
#include "proto/rpc/rpc_message.h"

enum { FILE_REMOTE_MS = 25000 }; /* less than a shutdown may take */

/* Lives on the stack of the waiting thread. */
struct remote_call {
    struct message message;
    struct file_service *service;
    uint64_t node;
    const char *fetched_id; /* set instead of a request */
    const char *path;
    const ProtobufCMessage *request;
    const ProtobufCMessageDescriptor *type; /* of the answer */
    struct arena *arena;
    ProtobufCMessage *answer;
    int rc;
    struct completion done;
};

static void file_remote_answered(const struct node_call_answer *answer, void *arg)
{
    struct remote_call *c = arg;
    if (answer->status == RPC_STATUS_OK)
        c->rc = rpc_message_unpack_large(c->type, answer->body, NODE_CALL_ANSWER_MAX, c->arena,
                                         &c->answer);
    else if (answer->status == RPC_STATUS_NOT_FOUND)
        c->rc = ERR_NOT_FOUND;
    else if (answer->status == RPC_STATUS_ALREADY_EXISTS)
        c->rc = ERR_EXISTS;
    else if (answer->status == rpc_status_of_err(ERR_CORRUPT))
        c->rc = ERR_CORRUPT;
    else if (answer->status == RPC_STATUS_DEADLINE_EXCEEDED &&
             c->type == &link__file_copied__descriptor)
        c->rc = ERR_TIMEOUT;
    completion_signal(&c->done);
}

static void file_remote_refused(struct message *self)
{
    completion_signal(&CONTAINER_OF(self, struct remote_call, message)->done);
}

static void file_remote_fetched(int rc, void *arg)
{
    struct remote_call *c = arg;
    c->rc = rc;
    completion_signal(&c->done);
}

static void file_remote_arrived(struct message *self, void *owner)
{
    struct remote_call *c = CONTAINER_OF(self, struct remote_call, message);
    struct links *links = *c->service->links;
    (void)owner;
    if (links && !c->fetched_id)
        links_call(links, c->node, c->path, c->request, FILE_REMOTE_MS, file_remote_answered,
                   c);
    else if (!links || file_service_fetch(c->service, span_text(c->fetched_id),
                                          file_remote_fetched, c) < 0)
        file_remote_refused(self);
}

static int file_remote_wait(struct remote_call *c)
{
    completion_init(&c->done);
    c->rc = ERR_CLOSED;
    c->message =
        (struct message){.deliver = file_remote_arrived, .discard = file_remote_refused};
    loop_reply(c->service->pulls.loop, &c->message);
    completion_wait(&c->done);
    return c->rc;
}

int file_remote_list(struct file_service *service, uint64_t node, unsigned folder,
                     enum file_store_listing listing, struct strbuf *ret_entries)
{
    CLEANUP(arena_done) struct arena arena = {0};
    Link__FileFolder request = LINK__FILE_FOLDER__INIT;
    request.folder = folder;
    request.omits_damaged = listing == FILE_STORE_LIST_UNDAMAGED;
    struct remote_call c = {.service = service,
                            .node = node,
                            .path = FILE_SERVICE_LIST,
                            .request = &request.base,
                            .type = &link__file_list__descriptor,
                            .arena = &arena};
    const int rc = file_remote_wait(&c);
    if (rc < 0)
        return rc;
    const ProtobufCBinaryData entries = ((const Link__FileList *)c.answer)->entries;
    if (entries.len % FILE_STORE_ENTRY_SIZE != 0)
        return ERR_PROTOCOL;
    for (size_t at = 0; at < entries.len; at += FILE_STORE_ENTRY_SIZE)
        if (!file_store_is_id(span_of(entries.data + at, FILE_STORE_ID_SIZE)))
            return ERR_PROTOCOL;
    strbuf_add(ret_entries, span_of(entries.data, entries.len));
    return 0;
}

int file_remote_read(struct file_service *service, uint64_t node, const char *id,
                     uint64_t offset, struct file_store_label *ret_label,
                     struct strbuf *ret_bytes)
{
    CLEANUP(arena_done) struct arena arena = {0};
    Link__FileRequest request = LINK__FILE_REQUEST__INIT;
    request.id = arena_text(&arena, span_text(id));
    request.offset = offset;
    struct remote_call c = {.service = service,
                            .node = node,
                            .path = FILE_SERVICE_READ,
                            .request = &request.base,
                            .type = &link__file_piece__descriptor,
                            .arena = &arena};
    const int rc = file_remote_wait(&c);
    if (rc < 0)
        return rc;
    const Link__FilePiece *piece = (const Link__FilePiece *)c.answer;
    if (!piece->label || file_service_label(piece->label, ret_label) < 0 ||
        piece->data.len == 0 || offset + piece->data.len > ret_label->size)
        return ERR_PROTOCOL;
    strbuf_add(ret_bytes, span_of(piece->data.data, piece->data.len));
    return 0;
}

int file_remote_fetch(struct file_service *service, const char *id)
{
    struct remote_call c = {.service = service, .fetched_id = id};
    return file_remote_wait(&c);
}

int file_remote_copy(struct file_service *service, uint64_t node, const char *id,
                     const struct file_store_label *label)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const Link__FileLabel request =
        file_service_pack_label(arena_text(&arena, span_text(id)), label);
    struct remote_call c = {.service = service,
                            .node = node,
                            .path = FILE_SERVICE_COPY,
                            .request = &request.base,
                            .type = &link__file_copied__descriptor,
                            .arena = &arena};
    return file_remote_wait(&c);
}
