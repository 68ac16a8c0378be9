/* SPDX-License-Identifier: Apache-2.0 */
#include "node/peering/peering_calls.h"

#include "base/net/tls_context.h"
#include "base/util/cleanup.h"
#include "base/util/list.h"
#include "base/util/mem.h"
#include "cluster/link/node_client.h"
#include "cluster/services/config/host_port.h"
#include "proto/rpc/rpc_message.h"
#include "replication/read/read_peer.h"

struct peering_call {
    struct peering_call *next; /* while it waits for a connection */
    struct peering_calls *calls;
    uint64_t peer;
    const char *path;
    ProtobufCMessage *request;
    uint32_t deadline_ms;
    size_t attempts;
    size_t endpoint; /* of the next connection that this call opens */
    node_call_done_fn done;
    void *arg;
};

struct peering_calls_conn {
    SLIST_ENTRY(peering_calls_conn) entry;
    struct peering_calls *calls;
    uint64_t peer;
    size_t endpoint;
    uint64_t authority; /* read_peer_digest() of the peer's CA when the connection began */
    struct tls_context *tls;
    struct node_client *client;
    struct peering_call *waiting;
    bool is_open, is_closing;
};

static void calls_attempt(struct peering_call *call);

static struct peering_calls_conn *calls_find(const struct peering_calls *calls, uint64_t peer)
{
    struct peering_calls_conn *c = SLIST_FIRST(&calls->conns);

    while (c && (c->peer != peer || c->is_closing))
        c = SLIST_NEXT(c, entry);
    return c;
}

static void calls_disconnect(struct peering_calls_conn *c, const char *why)
{
    if (!c->is_closing)
        node_client_close(c->client, UV_ECANCELED, why);
    c->is_closing = true;
}

static void calls_finish(const struct node_call_answer *answer, void *arg)
{
    struct peering_call *call = arg;
    struct peering_context *context = call->calls->context;

    call->done(answer, call->arg);
    protobuf_c_message_free_unpacked(call->request, NULL);
    free(call);
    peering_context_release(context);
}

static void calls_answered(const struct node_call_answer *answer, void *arg)
{
    struct peering_call *call = arg;
    struct peering_calls_conn *c = calls_find(call->calls, call->peer);

    if (answer->status != RPC_STATUS_UNAVAILABLE) {
        calls_finish(answer, call);
        return;
    }
    if (c && c->is_open && c->endpoint == call->endpoint)
        calls_disconnect(c, "a call failed");
    call->endpoint++;
    calls_attempt(call);
}

static struct node_call *calls_prepare(struct peering_call *call, node_call_done_fn done)
{
    return node_call_new(call->calls->context->loop, call->path, call->request,
                         call->deadline_ms, done, call);
}

/* ---- Connections ------------------------------------------------------------------------ */

/* Starts the waiting calls. Without a client they fail, and go on to the next node. */
static void calls_start_waiting(struct peering_calls_conn *c, struct node_client *client)
{
    while (c->waiting) {
        struct peering_call *call = c->waiting;
        c->waiting = call->next;
        node_call_start(calls_prepare(call, calls_answered), client);
    }
}

static void calls_opened(const struct node_subject *name, void *arg)
{
    struct peering_calls_conn *c = arg;
    (void)name;

    c->is_open = true;
    calls_start_waiting(c, c->client);
}

static void calls_closed(int rc, const char *why, void *arg)
{
    struct peering_calls_conn *c = arg;
    struct peering_context *context = c->calls->context;
    (void)rc, (void)why;

    SLIST_REMOVE(&c->calls->conns, c, peering_calls_conn, entry);
    calls_start_waiting(c, NULL);
    tls_context_free(c->tls);
    free(c);
    peering_context_release(context);
}

/* NULL if no connection can be started. */
static struct peering_calls_conn *calls_connect(struct peering_calls *calls,
                                                const Store__PeerRow *row, size_t endpoint)
{
    static const struct node_client_events events = {.opened = calls_opened,
                                                     .closed = calls_closed};
    const size_t count = row->cluster->n_endpoints + (row->seed != NULL);
    const size_t n = endpoint % count;
    const Peering__Endpoint *to =
        row->seed && n == count - 1 ? row->seed : row->cluster->endpoints[n];
    const char *hosts[2];
    struct peering_calls_conn *c = mem_zeroed(1, sizeof(*c));

    *c = (struct peering_calls_conn){.calls = calls,
                                     .peer = row->id,
                                     .endpoint = endpoint,
                                     .authority = read_peer_digest(row->cluster->authority),
                                     .tls = peering_context_client_tls(calls->context, row)};
    const struct node_client_config config = {.loop = calls->context->loop,
                                              .tls = c->tls,
                                              .addresses = hosts,
                                              .address_count = host_port_candidates(to, hosts),
                                              .port = (uint16_t)to->port,
                                              .events = &events,
                                              .arg = c};
    if (!c->tls || node_client_open(&config, &c->client) < 0) {
        tls_context_free(c->tls);
        free(c);
        return NULL;
    }
    peering_context_hold(calls->context);
    SLIST_INSERT_HEAD(&calls->conns, c, entry);
    return c;
}

/* ---- Calls ------------------------------------------------------------------------------ */

/* There is one attempt for each of the peer's addresses, and one for a connection that the peer
 * has just closed. */
static void calls_attempt(struct peering_call *call)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct peering_calls *calls = call->calls;
    const Store__PeerRow *row =
        calls->context->is_closing ? NULL : read_peer(calls->context->view, call->peer, &arena);
    const size_t count =
        row && !row->is_removing ? row->cluster->n_endpoints + (row->seed != NULL) : 0;

    if (count == 0 || call->attempts++ > count) {
        node_call_start(calls_prepare(call, calls_finish), NULL);
        return;
    }
    struct peering_calls_conn *c = calls_find(calls, call->peer);
    if (c && c->authority != read_peer_digest(row->cluster->authority)) {
        c->is_closing = true;
        node_client_close(STEAL(c)->client, UV_ECANCELED, "the peer has replaced its CA");
    }
    c = c ? c : calls_connect(calls, row, call->endpoint);
    if (c)
        call->endpoint = c->endpoint;
    if (!c || c->is_open) {
        node_call_start(calls_prepare(call, calls_answered), c ? c->client : NULL);
        return;
    }
    call->next = c->waiting;
    c->waiting = call;
}

void peering_calls_start(struct peering_calls *calls, uint64_t peer, const char *path,
                         const ProtobufCMessage *request, uint32_t deadline_ms,
                         node_call_done_fn done, void *arg)
{
    CLEANUP(strbuf_done) struct strbuf packed = {0};
    struct peering_call *call = mem_zeroed(1, sizeof(*call));

    rpc_message_pack(request, &packed);
    *call = (struct peering_call){
        .calls = calls,
        .peer = peer,
        .path = path,
        .request = protobuf_c_message_unpack(request->descriptor, NULL, packed.size,
                                             (const uint8_t *)packed.data),
        .deadline_ms = deadline_ms,
        .endpoint = calls->context->node_id % UINT16_MAX, /* the nodes spread over the peer's */
        .done = done,
        .arg = arg};
    if (!call->request)
        abort(); /* out of memory */
    peering_context_hold(calls->context);
    calls_attempt(call);
}

void peering_calls_close(struct peering_calls *calls)
{
    SLIST_EACH (c, &calls->conns, entry)
        calls_disconnect(c, "this node is stopping");
}
