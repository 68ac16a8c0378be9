/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/peering/peer_module.h"

#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/directory/directory_account.h"
#include "cluster/services/peering/peer_info.h"
#include "cluster/services/peering/peer_mesh.h"
#include "cluster/services/peering/peer_names.h"
#include "cluster/services/peering/peer_setup.h"
#include "cluster/services/peering/peer_status.h"
#include "cluster/services/peering/peer_user.h"
#include "replication/read/read_peer.h"
#include "replication/read/routing.h"

enum { PEER_DUPLICATES_PAGE = 200 };

/* Looks up a peer by name. Fails the call if there is none. */
static Store__PeerRow *peer_named(struct rpc_call *call, const char *name)
{
    if (!services_context_has_directory(call))
        return NULL;
    const struct read_peer_list all = read_peer_all(services_context_view(call), &call->arena);
    for (size_t i = 0; i < all.count; i++)
        if (strcmp(all.rows[i]->name, name) == 0)
            return all.rows[i];
    rpc_call_fail(call, RPC_STATUS_NOT_FOUND, "presencectl peer list",
                  "there is no peer %.128s", name);
    return NULL;
}

static void peer_propose(struct rpc_call *call, Store__PeerChange__Step step, uint64_t peer,
                         const char *name,
                         void (*done)(struct rpc_call *, const Store__Result *))
{
    Store__PeerChange change = STORE__PEER_CHANGE__INIT;
    const Store__Command command = peer_info_command(&change);

    change.step = step;
    change.peer_id = peer;
    change.name = UNCONST(name);
    services_propose(call, &command, done);
}

static void peer_handle_list(struct rpc_call *call, const ProtobufCMessage *request)
{
    Admin__PeerList answer = ADMIN__PEER_LIST__INIT;
    Admin__Peer *peers[READ_PEER_COUNT_MAX];
    (void)request;

    if (!services_context_has_directory(call))
        return;
    const struct read_peer_list all = read_peer_all(services_context_view(call), &call->arena);
    for (; answer.n_peers < all.count; answer.n_peers++)
        peers[answer.n_peers] =
            peer_status_of(services_context_view(call), all.rows[answer.n_peers], &call->arena);
    answer.peers = peers;
    rpc_call_finish(call, &answer.base);
}

static void peer_handle_get(struct rpc_call *call, const ProtobufCMessage *request)
{
    const Admin__PeerRequest *ask = (const void *)request;
    const Store__PeerRow *row = peer_named(call, ask->name);

    if (row)
        rpc_call_finish(call,
                        &peer_status_of(services_context_view(call), row, &call->arena)->base);
}

static void peer_sync_begun(struct rpc_call *call, const Store__Result *result)
{
    (void)result;
    peer_handle_get(call, call->request);
}

static void peer_handle_sync(struct rpc_call *call, const ProtobufCMessage *request)
{
    const Admin__PeerRequest *ask = (const void *)request;
    const Store__PeerRow *row = peer_named(call, ask->name);

    if (row)
        peer_propose(call, STORE__PEER_CHANGE__STEP__SYNC, row->id, "", peer_sync_begun);
}

static void peer_removal_stepped(struct rpc_call *call, const Store__Result *result)
{
    Store__PeerRow *row = call->user;

    row->is_removing = true;
    if (result->has_more)
        peer_propose(call, STORE__PEER_CHANGE__STEP__REMOVE, row->id, "", peer_removal_stepped);
    else
        rpc_call_finish(call,
                        &peer_status_of(services_context_view(call), row, &call->arena)->base);
}

static void peer_handle_remove(struct rpc_call *call, const ProtobufCMessage *request)
{
    const Admin__PeerRequest *ask = (const void *)request;
    Store__PeerRow *row = peer_named(call, ask->name);

    if (!row)
        return;
    call->user = row;
    peer_propose(call, STORE__PEER_CHANGE__STEP__REMOVE, row->id, "", peer_removal_stepped);
}

static void peer_handle_mesh(struct rpc_call *call, const ProtobufCMessage *request)
{
    (void)request;
    if (services_context_has_directory(call))
        rpc_call_finish(call, &peer_mesh_read(services_context_view(call), &call->arena)->base);
}

static void peer_handle_duplicates(struct rpc_call *call, const ProtobufCMessage *request)
{
    const Admin__ListDuplicatesRequest *ask = (const void *)request;

    if (services_context_has_directory(call))
        rpc_call_finish(call, &peer_status_duplicates(services_context_view(call),
                                                      span_text(ask->page_token),
                                                      PEER_DUPLICATES_PAGE, &call->arena)
                                   ->base);
}

/* ---- Moving a user ---------------------------------------------------------------------- */

static const char *peer_move_refusal(const char *reason)
{
    static const char *const texts[][2] = {
        {"no-such-user", "this cluster is not the user's home"},
        {"duplicate", "another cluster has a user with the same address"},
        {"held", "the user's archive is on hold"},
        {"moving", "the user is already being moved"},
        {"name-taken", "another user of the peer has one of the user's names"},
        {"wrong-domain", "the peer does not serve the user's domain"},
    };
    for (size_t i = 0; i < COUNT_OF(texts); i++)
        if (strcmp(reason, texts[i][0]) == 0)
            return texts[i][1];
    return "the peer refused it";
}

static void peer_answer_move(struct rpc_call *call, const char *user)
{
    static const char *const states[] = {"offered", "sent", "done", "declined", "incoming"};
    Admin__UserMove answer = ADMIN__USER_MOVE__INIT;
    Admin__EndUser *entry = NULL;
    const Store__PeerMoveRow *move =
        read_peer_move(services_context_view(call), span_text(user), &call->arena);
    const Store__PeerRow *peer =
        move ? read_peer(services_context_view(call), move->peer_id, &call->arena) : NULL;
    if (!peer) {
        rpc_call_fail(call, RPC_STATUS_NOT_FOUND, NULL, "%s is not being moved", user);
        return;
    }
    answer.user = UNCONST(user);
    answer.peer = peer->name;
    answer.state = UNCONST(states[move->state]);
    if (move->state == STORE__PEER_MOVE_ROW__STATE__DECLINED)
        answer.reason = UNCONST(peer_move_refusal(move->reason));
    if (directory_user_by_address(services_context_view(call), span_text(user), &call->arena,
                                  &entry) == 1 &&
        entry->ldap_directory[0])
        answer.notice =
            (char *)"the user comes from an LDAP directory, and can log in at the peer "
                    "only once the peer syncs that entry; take it out of the sync here";
    rpc_call_finish(call, &answer.base);
}

static void peer_handle_get_move(struct rpc_call *call, const ProtobufCMessage *request)
{
    const Admin__MoveUserRequest *ask = (const void *)request;
    Admin__EndUser *found = NULL;

    if (!services_context_has_directory(call))
        return;
    /* Once the account has left, only the peer's directory has the user's names. */
    const bool is_found =
        directory_user_find(services_context_view(call), span_text(ask->user), &call->arena,
                            &found) == 1 ||
        peer_user_find(services_context_view(call), span_text(ask->user), &call->arena, &found);
    const char *user = is_found ? found->address : directory_account_jid(call, ask->user);
    if (user)
        peer_answer_move(call, user);
}

static void peer_move_offered(struct rpc_call *call, const Store__Result *result)
{
    if (result->outcome == STORE__RESULT__OUTCOME__DONE)
        peer_answer_move(call, call->user);
    else
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, NULL, "%s cannot be moved: %s",
                      (const char *)call->user, peer_move_refusal(result->reason));
}

static void peer_handle_move(struct rpc_call *call, const ProtobufCMessage *request)
{
    const Admin__MoveUserRequest *ask = (const void *)request;
    const Store__PeerRow *row = peer_named(call, ask->peer);
    const char *user = row ? directory_account_jid(call, ask->user) : NULL;
    Admin__EndUser *entry = NULL;
    const char *name = NULL, *rival = NULL;
    bool is_served = false;

    if (!user)
        return;
    for (size_t i = 0; i < row->cluster->n_domains; i++)
        is_served |= span_is(routing_domain(span_text(user)), row->cluster->domains[i]);
    call->user = UNCONST(user);
    if (directory_user_by_address(services_context_view(call), span_text(user), &call->arena,
                                  &entry) == 1)
        rival =
            peer_user_rival(services_context_view(call), row->id, entry, &call->arena, &name);
    if (!row->is_up)
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, "presencectl peer list",
                      "the link to peer %s is down", row->name);
    else if (rival)
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, "presencectl user update",
                      "%s cannot be moved: at peer %s, the name %s belongs to %s", user,
                      row->name, name, rival);
    else if (!is_served)
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, "run presencectl domain add there",
                      "peer %s does not serve the domain of %s", row->name, user);
    else
        peer_propose(call, STORE__PEER_CHANGE__STEP__MOVE, row->id, user, peer_move_offered);
}

static const struct rpc_method peer_methods[] = {
    SERVICES_METHOD("PeerService", "CreateToken", create_peer_token_request, peer_token, ADMIN,
                    peer_setup_token),
    SERVICES_METHOD("PeerService", "Add", add_peer_request, peer, ADMIN, peer_setup_add),
    SERVICES_METHOD("PeerService", "List", list_peers_request, peer_list, VIEWER,
                    peer_handle_list),
    SERVICES_METHOD("PeerService", "Get", peer_request, peer, VIEWER, peer_handle_get),
    SERVICES_METHOD("PeerService", "Sync", peer_request, peer, OPERATOR, peer_handle_sync),
    SERVICES_METHOD("PeerService", "Remove", peer_request, peer, ADMIN, peer_handle_remove),
    SERVICES_METHOD("PeerService", "GetMesh", list_peers_request, peer_mesh, VIEWER,
                    peer_handle_mesh),
    SERVICES_METHOD("PeerService", "ListDuplicates", list_duplicates_request, duplicate_list,
                    VIEWER, peer_handle_duplicates),
    SERVICES_METHOD("PeerService", "MoveUser", move_user_request, user_move, ADMIN,
                    peer_handle_move),
    SERVICES_METHOD("PeerService", "GetMove", move_user_request, user_move, VIEWER,
                    peer_handle_get_move),
};

static const struct check_report_family peer_checks[] = {{"peers", peer_status_check, true},
                                                         {"users", peer_names_check, false}};

const struct services_module peer_module = {SERVICES_METHODS(peer_methods),
                                            SERVICES_CHECKS(peer_checks)};
