/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/transfer/checkpoint_service.h"

#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "cluster/link/link_context.h"
#include "presenced/link/v1/link.pb-c.h"
#include "proto/rpc/rpc_call.h"
#include "replication/checkpoint_source.h"
#include "replication/replica.h"

struct checkpoint_ask {
    struct checkpoint_source_request source_request;
    struct rpc_call *call;
};

static void ask_free(struct checkpoint_source_request *q)
{
    strbuf_done(&q->bytes);
    free(CONTAINER_OF(q, struct checkpoint_ask, source_request));
}

static enum rpc_status status_of(int rc)
{
    switch (rc) {
    case ERR_NOT_FOUND:
        return RPC_STATUS_NOT_FOUND;
    case ERR_CORRUPT:
        return RPC_STATUS_DATA_LOSS;
    case ERR_INVALID:
        return RPC_STATUS_INVALID_ARGUMENT;
    default:
        return RPC_STATUS_UNAVAILABLE;
    }
}

static void ask_answered(struct checkpoint_source_request *q, void *owner)
{
    struct rpc_call *call = CONTAINER_OF(q, struct checkpoint_ask, source_request)->call;
    const ProtobufCBinaryData bytes = {.len = q->bytes.size, .data = (uint8_t *)q->bytes.data};
    (void)owner;
    if (q->rc < 0) {
        rpc_call_fail(call, status_of(q->rc), NULL, "no snapshot is available on this node: %s",
                      err_name(q->rc));
    } else if (q->id) {
        Link__Chunk chunk = LINK__CHUNK__INIT;
        chunk.data = bytes;
        chunk.crc = q->crc;
        chunk.rate = link_context_of(call)->limits.copy_rate;
        rpc_call_finish(call, &chunk.base);
    } else {
        Link__CheckpointOffer offer = LINK__CHECKPOINT_OFFER__INIT;
        offer.manifest = bytes;
        offer.rate = link_context_of(call)->limits.copy_rate;
        rpc_call_finish(call, &offer.base);
    }
    ask_free(q);
}

static void ask_checkpoint_source(struct rpc_call *call,
                                  const struct checkpoint_source_request *what)
{
    const struct link_context *service = link_context_of(call);
    struct checkpoint_ask *ask = mem_zeroed(1, sizeof(*ask));
    ask->source_request = *what;
    ask->source_request.job.home = service->loop;
    ask->source_request.answered = ask_answered;
    ask->source_request.dropped = ask_free;
    ask->call = call;
    const int rc = replica_give(service->replica, &ask->source_request);
    if (rc == 0)
        return;
    ask->source_request.rc = rc;
    ask_answered(&ask->source_request, NULL);
}

void checkpoint_service_open(struct rpc_call *call, const ProtobufCMessage *request)
{
    (void)request;
    const Link__CheckpointRequest *asked = RPC_CALL_REQUEST(call, Link__CheckpointRequest);
    if (!asked->accepts_reference) {
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, NULL,
                      "the node's release cannot read this checkpoint; upgrade that node");
        return;
    }
    const struct checkpoint_source_request what = {.index = asked->index,
                                                   .is_for_witness = asked->is_witness,
                                                   .form = CHECKPOINT_SOURCE_REFERENCE};
    ask_checkpoint_source(call, &what);
}

void checkpoint_service_read(struct rpc_call *call, const ProtobufCMessage *request)
{
    (void)request;
    const Link__ChunkRequest *asked = RPC_CALL_REQUEST(call, Link__ChunkRequest);
    if (asked->id == 0) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL, "a checkpoint id is required");
        return;
    }
    ask_checkpoint_source(call,
                          &(struct checkpoint_source_request){.id = asked->id,
                                                              .file = asked->file,
                                                              .offset = asked->offset,
                                                              .size_max = asked->size_max});
}
