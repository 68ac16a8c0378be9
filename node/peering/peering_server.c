/* SPDX-License-Identifier: Apache-2.0 */
#include "node/peering/peering_server.h"

#include "base/net/listener.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "cluster/link/rpc_conn.h"
#include "cluster/pki/join_token.h"
#include "cluster/pki/pem.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/peering/peer_info.h"
#include "cluster/services/peering/peer_setup.h"
#include "cluster/services/restore/restore_record.h"
#include "node/im/core/im.h"
#include "node/im/remote/remote_peer.h"
#include "node/peering/peering_conversations.h"
#include "node/peering/peering_inbound.h"
#include "node/peering/peering_uploads.h"
#include "node/xmpp/iq/conversation_peer.h"
#include "presenced/peering/v1/files.pb-c.h"
#include "presenced/peering/v1/link_state.pb-c.h"
#include "replication/apply/refusal.h"
#include "replication/read/read_peer.h"
#include "replication/replica.h"

enum { PEERING_BODY_MAX = 128 << 10, PEERING_ACCEPTS_PER_SECOND = 200 };

struct peering_server {
    struct peering_context *context;
    struct listener *listener;
    struct tls_context *tls;
    struct strbuf trusted; /* the CAs that `tls` trusts */
    struct rpc_host host;
    struct rpc_conn_list conns;
};

struct peering_conn {
    struct rpc_conn rpc; /* caller.node_id is the peer, or 0 */
    bool is_delivering;
};

/* Unauthenticated connections count as those of one peer. Connections with a Deliver stream are
 * counted apart, so that others never displace the link. */
static bool peering_conn_is_same_peer(const struct rpc_conn *other, const struct rpc_conn *c)
{
    return other->caller.node_id == c->caller.node_id &&
           CONTAINER_OF(other, struct peering_conn, rpc)->is_delivering ==
               CONTAINER_OF(c, struct peering_conn, rpc)->is_delivering;
}

/* ---- Methods ---------------------------------------------------------------------------- */

static struct peering_context *peering_context_of(const struct rpc_call *call)
{
    return ((struct peering_server *)call->host->context)->context;
}

static void peering_reply_info(struct rpc_call *call)
{
    const Peering__ClusterInfo *info =
        peer_info_own(peering_context_of(call)->view, &call->arena);
    if (info)
        rpc_call_finish(call, &info->base);
    else
        rpc_call_fail(call, RPC_STATUS_UNAVAILABLE, NULL, "the store cannot be read");
}

static void peering_joined(int rc, const Store__Result *result, void *arg)
{
    struct rpc_call *call = arg;

    if (rc < 0)
        rpc_call_fail(call, RPC_STATUS_UNAVAILABLE, NULL, "that cluster has no quorum");
    else if (result->outcome != STORE__RESULT__OUTCOME__DONE)
        rpc_call_fail(call, RPC_STATUS_PERMISSION_DENIED, NULL, "%s",
                      peer_setup_refusal(result->reason));
    else
        peering_reply_info(call);
}

/* Checked before proposing, so that unauthenticated clients cannot write to the log. */
static const Store__PeerToken *peering_find_token(const Store__PeeringRow *identity,
                                                  const uint8_t *hash)
{
    for (size_t i = 0; identity && i < identity->n_tokens; i++)
        if (span_equal(span_of(identity->tokens[i]->hash.data, identity->tokens[i]->hash.len),
                       span_of(hash, JOIN_TOKEN_HASH_SIZE)))
            return identity->tokens[i];
    return NULL;
}

static void peering_handle_join(struct rpc_call *call, const ProtobufCMessage *request)
{
    (void)request;
    struct peering_context *context = peering_context_of(call);
    const Peering__JoinRequest *ask = RPC_CALL_REQUEST(call, Peering__JoinRequest);
    const Store__PeeringRow *identity = read_peer_identity(context->view, &call->arena);
    const char *fault = peer_info_fault(ask->cluster);
    Store__PeerChange change = STORE__PEER_CHANGE__INIT;
    Store__PeerToken token = STORE__PEER_TOKEN__INIT;
    uint8_t hash[JOIN_TOKEN_HASH_SIZE] = {0};

    if (ask->secret.len == JOIN_TOKEN_SECRET_SIZE)
        join_token_hash(ask->secret.data, hash);
    const Store__PeerToken *known = peering_find_token(identity, hash);
    if (known && !fault)
        change.peer_id =
            known->is_renewal
                ? known->peer_id
                : peer_info_find(context->view, ask->cluster->authority, &call->arena);
    if (ask->version != PEER_INFO_VERSION) {
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, NULL,
                      "this cluster speaks peering version %d", PEER_INFO_VERSION);
    } else if (!known) {
        rpc_call_fail(call, RPC_STATUS_PERMISSION_DENIED, NULL, "%s",
                      peer_setup_refusal(refusal_text(REFUSAL_TOKEN_UNKNOWN)));
    } else if (fault ||
               peer_info_id(ask->cluster->authority) == peer_info_id(identity->certificate)) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL, "%s",
                      fault ? fault : "a cluster cannot be its own peer");
    } else if (!change.peer_id) {
        rpc_call_fail(call, RPC_STATUS_PERMISSION_DENIED, NULL, "%s",
                      peer_setup_refusal(refusal_text(REFUSAL_OTHER_AUTHORITY)));
    } else {
        token.hash = (ProtobufCBinaryData){sizeof(hash), hash};
        change.step = STORE__PEER_CHANGE__STEP__ADD;
        change.name = peer_info_name(context->view, ask->cluster, &call->arena);
        change.cluster = ask->cluster;
        change.token = &token;
        peering_context_propose(context, &change, peering_joined, call);
    }
}

static bool peering_is_from_peer(struct rpc_call *call)
{
    if (call->caller.node_id)
        return true;
    rpc_call_fail(call, RPC_STATUS_UNAUTHENTICATED, NULL,
                  "that cluster does not have the caller as a peer");
    return false;
}

static void peering_handle_describe(struct rpc_call *call, const ProtobufCMessage *request)
{
    (void)request;
    if (peering_is_from_peer(call))
        peering_reply_info(call);
}

static void peering_handle_deliver(struct rpc_call *call, const ProtobufCMessage *request)
{
    struct peering_conn *c = call->caller.line;
    (void)request;

    if (!peering_is_from_peer(call))
        return;
    const char *refusal =
        restore_record_peer_refusal(peering_context_of(call)->view, call->caller.node_id);
    if (refusal) {
        rpc_call_fail(call, RPC_STATUS_UNAVAILABLE, NULL, "it answers: %s", refusal);
        return;
    }
    if (c->is_delivering) {
        rpc_call_fail(call, RPC_STATUS_ALREADY_EXISTS, NULL,
                      "a connection carries one Deliver stream at a time");
        return;
    }
    c->is_delivering = true;
    rpc_conn_limit(&c->rpc, PEERING_SERVER_PER_PEER_MAX, peering_conn_is_same_peer);
    call->host_data = c; /* the call ends before its connection does */
    peering_inbound_open(peering_context_of(call), call, call->caller.node_id);
}

static void peering_handle_link_state(struct rpc_call *call, const ProtobufCMessage *request)
{
    (void)request;
    const struct peering_context *context = peering_context_of(call);
    const Peering__LinkStateRequest *ask = RPC_CALL_REQUEST(call, Peering__LinkStateRequest);
    const uint64_t peer = call->caller.node_id;
    Peering__LinkState answer = PEERING__LINK_STATE__INIT;
    struct replica_status status;

    if (!peering_is_from_peer(call))
        return;
    const Store__PeerRow *row = read_peer(context->view, peer, &call->arena);
    const Store__PeerQueueRow *queue = read_peer_queue(context->view, peer, &call->arena);
    replica_status(im_replica(context->im), &status);
    if (!row || !queue || !status.is_ready || status.leader_id == 0) {
        rpc_call_fail(call, RPC_STATUS_UNAVAILABLE, NULL, "that cluster has no quorum");
        return;
    }
    answer.is_up = row->is_up;
    answer.silent_ms = remote_peer_silent_ms(context->worker, peer, ask->sender);
    answer.position = queue->received;
    rpc_call_finish(call, &answer.base);
}

static void peering_handle_upload(struct rpc_call *call, const ProtobufCMessage *request)
{
    struct peering_uploads *uploads = peering_context_of(call)->uploads;

    if (!peering_is_from_peer(call))
        return;
    if (uploads)
        peering_uploads_handle(uploads, call, request);
    else
        rpc_call_fail(call, RPC_STATUS_UNIMPLEMENTED, NULL, "that node has no file upload");
}

static void peering_handle_list_rooms(struct rpc_call *call, const ProtobufCMessage *request)
{
    (void)request;
    if (peering_is_from_peer(call))
        peering_conversations_list(peering_context_of(call), call);
}

static const struct rpc_method peering_methods[] = {
    {.path = CONVERSATION_PEER_LIST_ROOMS,
     .in = &peering__list_rooms_request__descriptor,
     .out = &peering__listed_rooms__descriptor,
     .role = RPC_ROLE_ANYONE,
     .handle = peering_handle_list_rooms},
    {.path = PEERING_UPLOADS_READ,
     .in = &link__file_request__descriptor,
     .out = &link__file_piece__descriptor,
     .role = RPC_ROLE_ANYONE,
     .handle = peering_handle_upload},
    {.path = PEERING_UPLOADS_CHECK_FILE,
     .in = &peering__uploaded_file__descriptor,
     .out = &peering__uploaded_file_state__descriptor,
     .role = RPC_ROLE_ANYONE,
     .handle = peering_handle_upload},
    {.path = PEERING_UPLOADS_CHECK_SLOT,
     .in = &peering__upload_slot__descriptor,
     .out = &peering__upload_slot_checked__descriptor,
     .role = RPC_ROLE_ANYONE,
     .handle = peering_handle_upload},
    {.path = PEERING_UPLOADS_COPY,
     .in = &link__file_label__descriptor,
     .out = &link__file_copied__descriptor,
     .role = RPC_ROLE_ANYONE,
     .handle = peering_handle_upload},
    {.path = PEER_INFO_LINK_STATE,
     .in = &peering__link_state_request__descriptor,
     .out = &peering__link_state__descriptor,
     .role = RPC_ROLE_ANYONE,
     .handle = peering_handle_link_state},
    {.path = PEER_INFO_SERVICE "Join",
     .in = &peering__join_request__descriptor,
     .out = &peering__cluster_info__descriptor,
     .role = RPC_ROLE_ANYONE,
     .handle = peering_handle_join},
    {.path = PEER_INFO_SERVICE "Describe",
     .in = &peering__describe_request__descriptor,
     .out = &peering__cluster_info__descriptor,
     .role = RPC_ROLE_ANYONE,
     .handle = peering_handle_describe},
    {.path = PEER_INFO_SERVICE "Deliver",
     .in = &peering__frame__descriptor,
     .out = &peering__ack__descriptor,
     .kind = RPC_KIND_CLIENT_STREAM,
     .role = RPC_ROLE_ANYONE,
     .handle = peering_handle_deliver,
     .received = peering_inbound_received,
     .message_max = PEERING_CONTEXT_FRAME_MAX},
};
static const struct rpc_table peering_table = {peering_methods, COUNT_OF(peering_methods)};

static void peering_call_began(struct rpc_call *call, void *arg)
{
    (void)call;
    peering_context_hold(arg);
}

static void peering_call_ended(struct rpc_call *call, enum rpc_status status, void *arg)
{
    struct peering_conn *c = call->host_data;
    (void)status;
    if (c) {
        c->is_delivering = false;
        peering_inbound_ended(call);
    }
    peering_context_release(arg);
}

/* ---- Connections ------------------------------------------------------------------------ */

static struct peering_context *peering_conn_context(const struct rpc_conn *c)
{
    return ((const struct peering_server *)c->list->server)->context;
}

static bool peering_is_issued_by(X509 *leaf, const char *authority)
{
    CLEANUP(pem_release_certificate)
    X509 *ca = authority[0] ? pem_read_certificate(span_text(authority)) : NULL;
    return ca && X509_NAME_cmp(X509_get_issuer_name(leaf), X509_get_subject_name(ca)) == 0 &&
           X509_verify(leaf, X509_get0_pubkey(ca)) == 1;
}

/* TLS has checked the certificate against the CAs of all peers. Current CAs come first, so that
 * no peer gets another's connections by announcing that one's CA as its next. */
static uint64_t peering_conn_find_peer(const struct rpc_conn *c)
{
    CLEANUP(arena_done) struct arena arena = {0};
    CLEANUP(pem_release_certificate) X509 *leaf = bytestream_peer_certificate(c->io.stream);
    const struct read_peer_list all = read_peer_all(peering_conn_context(c)->view, &arena);

    for (size_t i = 0; leaf && i < 2 * all.count; i++) {
        const Store__PeerRow *row = all.rows[i < all.count ? i : i - all.count];
        if (!row->is_removing &&
            peering_is_issued_by(leaf, i < all.count ? row->cluster->authority
                                                     : read_peer_next_authority(row)))
            return row->id;
    }
    return 0;
}

static size_t peering_conn_identify(struct rpc_conn *c)
{
    c->caller.role = RPC_ROLE_VIEWER;
    c->caller.node_id = peering_conn_find_peer(c);
    if (c->caller.node_id) {
        im_set_peered(peering_conn_context(c)->im);
        rpc_conn_limit(c, PEERING_SERVER_PER_PEER_MAX, peering_conn_is_same_peer);
    }
    return PEERING_BODY_MAX;
}

static void peering_conn_received(struct rpc_conn *c)
{
    if (c->caller.node_id)
        rpc_conn_set_deadline(c, PEERING_SERVER_SILENT_MS);
}

static void peering_conn_closed(struct rpc_conn *c, int rc)
{
    (void)rc;
    peering_context_release(peering_conn_context(c));
}

static const struct rpc_conn_type peering_conn_type = {.size = sizeof(struct peering_conn),
                                                       .offset =
                                                           offsetof(struct peering_conn, rpc),
                                                       .identify = peering_conn_identify,
                                                       .received = peering_conn_received,
                                                       .expired = rpc_conn_abort,
                                                       .closed = peering_conn_closed};

static void peering_accepted(int fd, const struct sockaddr_storage *address, void *arg)
{
    struct peering_server *s = arg;
    struct rpc_conn *c = NULL;
    (void)address;

    if (rpc_conn_accept(&s->conns, fd, PEERING_SERVER_SILENT_MS, &c) < 0)
        return;
    peering_server_refresh(s, false); /* a peer connects right after its Join */
    peering_context_hold(s->context);
    rpc_conn_limit(c, PEERING_SERVER_UNAUTHENTICATED_MAX, peering_conn_is_same_peer);
    (void)rpc_conn_start_tls(c, s->tls);
}

/* ---- The server ------------------------------------------------------------------------- */

void peering_server_refresh(struct peering_server *s, bool is_renewed)
{
    CLEANUP(arena_done) struct arena arena = {0};
    CLEANUP(strbuf_done) struct strbuf trusted = {0};
    const struct read_peer_list all = read_peer_all(s->context->view, &arena);

    LIST_EACH (c, &s->conns.open, entry)
        if (CONTAINER_OF(c, struct peering_conn, rpc)->is_delivering &&
            restore_record_peer_refusal(s->context->view, c->caller.node_id))
            rpc_conn_abort(c);
    for (size_t i = 0; i < all.count; i++)
        if (!all.rows[i]->is_removing)
            peer_info_add_trusted(all.rows[i], &trusted);
    if (s->tls && !is_renewed && span_equal(strbuf_span(&trusted), strbuf_span(&s->trusted)))
        return;
    tls_context_free(s->tls);
    s->tls = peering_context_tls(s->context, trusted.size ? strbuf_span(&trusted) : SPAN_NONE,
                                 false);
    strbuf_clear(&s->trusted);
    strbuf_add(&s->trusted, strbuf_span(&trusted));
    LIST_EACH (c, &s->conns.open, entry)
        if (c->caller.node_id && peering_conn_find_peer(c) != c->caller.node_id)
            rpc_conn_abort(c);
}

int peering_server_open(struct peering_context *context, struct peering_server **ret_server)
{
    const struct node_config_listener *where = &context->node->listeners.peering;
    const struct listener_limits limits = {.accepts_per_second = PEERING_ACCEPTS_PER_SECOND};
    CLEANUP(mem_release) struct peering_server *s = mem_zeroed(1, sizeof(*s));
    int rc = listener_probe(where->bind, (uint16_t)where->port);

    if (rc == 0)
        rc = listener_open(context->loop, where->bind, (uint16_t)where->port, &limits,
                           peering_accepted, s, &s->listener);
    if (rc < 0)
        return rc; /* NOLINT(clang-analyzer-unix.Malloc): CLEANUP() frees it */
    s->context = context;
    s->host = (struct rpc_host){.table = &peering_table,
                                .context = s,
                                .began = peering_call_began,
                                .ended = peering_call_ended,
                                .arg = context};
    s->conns = (struct rpc_conn_list){
        .type = &peering_conn_type, .loop = context->loop, .host = &s->host, .server = s};
    *ret_server = STEAL(s);
    return 0;
}

void peering_server_close(struct peering_server *s)
{
    if (!s)
        return;
    listener_close(s->listener);
    rpc_conn_abort_all(&s->conns);
}

void peering_server_free(struct peering_server *s)
{
    if (!s)
        return;
    tls_context_free(s->tls);
    strbuf_done(&s->trusted);
    free(s);
}
