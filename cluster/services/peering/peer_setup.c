/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/peering/peer_setup.h"

#include "base/sys/entropy.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "cluster/join/join_call.h"
#include "cluster/pki/cluster_ca.h"
#include "cluster/pki/join_token.h"
#include "cluster/services/config/host_port.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/peering/peer_info.h"
#include "cluster/services/peering/peer_status.h"
#include "proto/rpc/rpc_message.h"
#include "replication/apply/refusal.h"
#include "replication/read/read_peer.h"
#include "replication/replica.h"

enum {
    SETUP_VALID_S = 3600,
    SETUP_VALID_MAX_S = 7 * 24 * 3600,
    SETUP_ANSWER_MS = 15000,
    SETUP_POLL_MS = 50,
    SETUP_POLLS_MAX = 400,
};

/* In the call's arena, which is wiped. */
struct peer_setup {
    struct rpc_call *call;
    struct join_token token;
    Peering__Endpoint *address;
    uint64_t peer, expires_us;
    struct wheel_timer poll;
    unsigned polls;
    void (*listening)(struct rpc_call *call);
};

static struct peer_setup *setup_begin(struct rpc_call *call, const char *name)
{
    const struct node_config *node = services_context_of(call)->node;

    if (!services_context_has_directory(call))
        return NULL;
    if (node->kind != NODE_CONFIG_CENTRAL || !node->listeners.peering.is_enabled) {
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, NULL, "%s",
                      node->kind != NODE_CONFIG_CENTRAL
                          ? "only central clusters can be peers"
                          : "listeners.peering is disabled on this node");
        return NULL;
    }
    if (name[0] && !peer_info_is_name(name)) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL,
                      "a peer's name has up to 63 letters, digits, '.', '_' and '-'");
        return NULL;
    }
    struct peer_setup *setup = arena_zeroed(&call->arena, sizeof(*setup));
    setup->call = call;
    call->user = setup;
    return setup;
}

/* The port opens shortly after the cluster gets its peering CA. */
static void setup_await_listener(struct wheel_timer *timer, void *arg)
{
    struct peer_setup *setup = arg;
    struct rpc_call *call = setup->call;
    CLEANUP(arena_wipe) struct arena arena = {0};
    const struct services_context *services = services_context_of(call);
    const Store__PeeringRow *identity = read_peer_identity(services_context_view(call), &arena);
    const Store__PeerEndpoint *own = NULL;
    struct replica_status status;

    replica_status(services->replica, &status);
    for (size_t i = 0; identity && i < identity->n_endpoints; i++)
        if (identity->endpoints[i]->node_id == status.node_id)
            own = identity->endpoints[i];
    if (own && !own->error[0])
        setup->listening(call);
    else if (own)
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION,
                      "free the port, or change listeners.peering in node.yaml", "%s",
                      own->error);
    else if (++setup->polls == SETUP_POLLS_MAX)
        rpc_call_fail(call, RPC_STATUS_UNAVAILABLE, "try again in a moment",
                      "this node is not serving");
    else
        loop_timer_after(services->loop, timer, SETUP_POLL_MS);
}

static void setup_identity_stored(struct rpc_call *call, const Store__Result *result)
{
    struct peer_setup *setup = call->user;
    (void)result;
    setup->poll = (struct wheel_timer){.expired = setup_await_listener, .arg = setup};
    setup_await_listener(&setup->poll, setup);
}

/* Creates the peering CA if needed. The store keeps an existing one. */
static void setup_ensure_identity(struct rpc_call *call, void (*listening)(struct rpc_call *))
{
    Store__PeerChange change = STORE__PEER_CHANGE__INIT;
    Store__PeeringRow identity = STORE__PEERING_ROW__INIT;
    const Store__Command command = peer_info_command(&change);

    peer_info_new_authority(&call->arena, &identity.certificate, &identity.key);
    change.step = STORE__PEER_CHANGE__STEP__IDENTITY;
    change.identity = &identity;
    ((struct peer_setup *)call->user)->listening = listening;
    services_propose(call, &command, setup_identity_stored);
}

const char *peer_setup_refusal(const char *reason)
{
    static const char *const texts[] = {
        [REFUSAL_TOKEN_UNKNOWN] =
            "the token is unknown, has expired or was used by another cluster",
        [REFUSAL_NAME_TAKEN] = "another peer has that name",
        [REFUSAL_TOO_MANY_PEERS] = "the cluster already has 64 peers",
        [REFUSAL_TOO_MANY_TOKENS] = "100 tokens are still valid",
        [REFUSAL_OTHER_AUTHORITY] =
            ("that cluster knows the caller under another CA; make the token "
             "with presencectl peer token NAME --renew"),
        [REFUSAL_REMOVING] = "the removal of that peer is not finished; repeat peer remove",
    };
    const enum refusal refusal = refusal_parse(reason);
    return refusal < COUNT_OF(texts) && texts[refusal] ? texts[refusal]
                                                       : "the store refused it";
}

static bool setup_succeeded(struct rpc_call *call, const Store__Result *result)
{
    if (result->outcome == STORE__RESULT__OUTCOME__DONE)
        return true;
    rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, NULL, "%s",
                  peer_setup_refusal(result->reason));
    return false;
}

/* ---- peer token ------------------------------------------------------------------------- */

static void setup_token_stored(struct rpc_call *call, const Store__Result *result)
{
    CLEANUP(strbuf_wipe) struct strbuf text = {0};
    const struct peer_setup *setup = call->user;
    Admin__PeerToken answer = ADMIN__PEER_TOKEN__INIT;

    if (!setup_succeeded(call, result))
        return;
    const Peering__Endpoint *own =
        peer_info_endpoint(services_context_of(call)->node, &call->arena);
    join_token_format(&setup->token, &text);
    answer.token = text.data;
    answer.expires_us = setup->expires_us;
    answer.address = host_port_format(own->host, own->port, &call->arena);
    rpc_call_finish(call, &answer.base);
}

static void setup_make_token(struct rpc_call *call)
{
    const Admin__CreatePeerTokenRequest *request =
        RPC_CALL_REQUEST(call, Admin__CreatePeerTokenRequest);
    const Store__PeeringRow *identity =
        read_peer_identity(services_context_view(call), &call->arena);
    struct peer_setup *setup = call->user;
    Store__PeerChange change = STORE__PEER_CHANGE__INIT;
    Store__PeerToken token = STORE__PEER_TOKEN__INIT;
    const Store__Command command = peer_info_command(&change);
    uint8_t hash[JOIN_TOKEN_HASH_SIZE];

    if (!identity || cluster_ca_fingerprint(span_text(identity->certificate),
                                            setup->token.fingerprint) < 0) {
        rpc_call_fail(call, RPC_STATUS_INTERNAL, NULL, "the peering CA cannot be read");
        return;
    }
    entropy_fill(setup->token.secret, sizeof(setup->token.secret));
    join_token_hash(setup->token.secret, hash);
    setup->expires_us =
        monoclock_wall_us() +
        (request->valid_seconds ? request->valid_seconds : SETUP_VALID_S) * 1000000;
    token.hash = (ProtobufCBinaryData){sizeof(hash), hash};
    token.expires_us = setup->expires_us;
    token.name = request->name;
    token.peer_id = setup->peer;
    token.is_renewal = request->renew;
    change.step = STORE__PEER_CHANGE__STEP__TOKEN;
    change.token = &token;
    services_propose(call, &command, setup_token_stored);
}

static bool setup_find_renewed(struct peer_setup *setup, const char *name)
{
    struct rpc_call *call = setup->call;
    const struct read_peer_list all = read_peer_all(services_context_view(call), &call->arena);

    for (size_t i = 0; i < all.count; i++)
        if (strcmp(all.rows[i]->name, name) == 0)
            setup->peer = all.rows[i]->id;
    if (setup->peer)
        return true;
    rpc_call_fail(call, RPC_STATUS_NOT_FOUND, "presencectl peer list",
                  "a renewal needs the name of an existing peer");
    return false;
}

void peer_setup_token(struct rpc_call *call, const Admin__CreatePeerTokenRequest *request)
{
    if (request->valid_seconds > SETUP_VALID_MAX_S)
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL,
                      "a token is valid for 7 days at most");
    else if (setup_begin(call, request->name) &&
             (!request->renew || setup_find_renewed(call->user, request->name)))
        setup_ensure_identity(call, setup_make_token);
}

/* ---- peer add --------------------------------------------------------------------------- */

static void setup_added(struct rpc_call *call, const Store__Result *result)
{
    const struct peer_setup *setup = call->user;

    if (!setup_succeeded(call, result))
        return;
    const Store__PeerRow *row =
        read_peer(services_context_view(call), setup->peer, &call->arena);
    if (row)
        rpc_call_finish(call,
                        &peer_status_of(services_context_view(call), row, &call->arena)->base);
    else
        rpc_call_fail(call, RPC_STATUS_ABORTED, NULL, "the peer was removed meanwhile");
}

static void setup_store_peer(struct peer_setup *setup, struct span packed)
{
    struct rpc_call *call = setup->call;
    const Admin__AddPeerRequest *request = RPC_CALL_REQUEST(call, Admin__AddPeerRequest);
    uint8_t fingerprint[CLUSTER_CA_FINGERPRINT_SIZE] = {0};
    Store__PeerChange change = STORE__PEER_CHANGE__INIT;
    const Store__Command command = peer_info_command(&change);
    ProtobufCMessage *message = NULL;

    (void)rpc_message_unpack(&peering__cluster_info__descriptor, packed, &call->arena,
                             &message);
    change.cluster = (Peering__ClusterInfo *)message;
    const char *fault = peer_info_fault(change.cluster);
    if (!fault)
        (void)cluster_ca_fingerprint(span_text(change.cluster->authority), fingerprint);
    if (fault || memcmp(fingerprint, setup->token.fingerprint, sizeof(fingerprint)) != 0) {
        rpc_call_fail(call, RPC_STATUS_UNAVAILABLE, NULL, "the peer's answer is invalid: %s",
                      fault ? fault : "its CA is not that of the token");
        return;
    }
    if (!request->renew)
        setup->peer = peer_info_find(services_context_view(call), change.cluster->authority,
                                     &call->arena);
    if (!setup->peer) {
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION,
                      "repeat it with --name NAME --renew",
                      "that peer has a CA that it had replaced");
        return;
    }
    change.step = STORE__PEER_CHANGE__STEP__ADD;
    change.peer_id = setup->peer;
    change.name = request->name[0] ? request->name
                                   : peer_info_name(services_context_view(call), change.cluster,
                                                    &call->arena);
    change.seed = setup->address;
    services_propose(call, &command, setup_added);
}

static void setup_answered(const struct node_call_answer *answer, void *arg)
{
    struct peer_setup *setup = arg;
    struct rpc_call *call = setup->call;

    if (answer->status == RPC_STATUS_OK)
        setup_store_peer(setup, answer->body);
    else
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION,
                      "run presencectl peer token in the other cluster, and give the address "
                      "that it prints",
                      "cannot peer with %s port %u: %.*s", setup->address->host,
                      (unsigned)setup->address->port, SPAN_ARG(answer->message));
}

static void setup_join(struct rpc_call *call)
{
    struct peer_setup *setup = call->user;
    Peering__JoinRequest ask = PEERING__JOIN_REQUEST__INIT;
    const char *host = setup->address->host;
    struct join_call *pending = NULL;
    struct join_call_config config = {.loop = services_context_of(call)->loop,
                                      .addresses = &host,
                                      .address_count = 1,
                                      .port = (uint16_t)setup->address->port,
                                      .path = PEER_INFO_SERVICE "Join",
                                      .request = &ask.base,
                                      .deadline_ms = SETUP_ANSWER_MS};

    memcpy(config.fingerprint, setup->token.fingerprint, sizeof(config.fingerprint));
    ask.version = PEER_INFO_VERSION;
    ask.secret = (ProtobufCBinaryData){sizeof(setup->token.secret), setup->token.secret};
    ask.cluster = peer_info_own(services_context_view(call), &call->arena);
    if (join_call_start(&config, setup_answered, setup, &pending) < 0)
        rpc_call_fail(call, RPC_STATUS_INTERNAL, NULL, "the connection cannot be opened");
}

static bool setup_is_name_taken(struct rpc_call *call, const char *name)
{
    const struct peer_setup *setup = call->user;
    const struct read_peer_list all = read_peer_all(services_context_view(call), &call->arena);
    uint8_t fingerprint[CLUSTER_CA_FINGERPRINT_SIZE];

    for (size_t i = 0; i < all.count; i++)
        if (strcmp(all.rows[i]->name, name) == 0 &&
            cluster_ca_fingerprint(span_text(all.rows[i]->cluster->authority), fingerprint) ==
                0)
            return memcmp(fingerprint, setup->token.fingerprint, sizeof(fingerprint)) != 0;
    return false;
}

void peer_setup_add(struct rpc_call *call, const Admin__AddPeerRequest *request)
{
    CLEANUP(strbuf_done) struct strbuf why = {0};
    struct peer_setup *setup = setup_begin(call, request->name);

    if (!setup)
        return;
    setup->address = host_port_parse(request->address, &call->arena);
    if (!setup->address)
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL,
                      "the address must be HOST, HOST:PORT or [IPV6]:PORT");
    else if (join_token_parse(span_text(request->token), &setup->token, &why) < 0)
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT,
                      "run presencectl peer token in the other cluster", "%s", why.data);
    else if (!request->renew && setup_is_name_taken(call, request->name))
        rpc_call_fail(call, RPC_STATUS_ALREADY_EXISTS, NULL, "%s",
                      peer_setup_refusal(refusal_text(REFUSAL_NAME_TAKEN)));
    else if (!request->renew || setup_find_renewed(setup, request->name))
        setup_ensure_identity(call, setup_join);
}
