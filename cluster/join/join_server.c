/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/join/join_server.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/sys/log.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "cluster/ha/node_view.h"
#include "cluster/join/cert_renewal.h"
#include "cluster/link/link_context.h"
#include "cluster/link/link_hello.h"
#include "cluster/link/link_server.h"
#include "cluster/link/links.h"
#include "cluster/pki/cluster_ca.h"
#include "cluster/pki/join_token.h"
#include "presenced/link/v1/link.pb-c.h"
#include "proto/rpc/rpc_call.h"
#include "replication/apply/refusal.h"
#include "replication/commit_send.h"
#include "replication/raft/command.h"
#include "replication/raft/level_past.h"
#include "replication/read/read.h"
#include "replication/read/read_cursor.h"
#include "replication/read/read_node.h"
#include "replication/replica.h"

/* One join request in progress. */
struct join_server {
    struct rpc_call *call;
    const Link__JoinRequest *request; /* valid until the call ends */
    bool is_rejoin;
};

static const char new_token[] = "create a new token: presencectl node token";

/* ---- Error messages ---------------------------------------------------------------------- */

static const struct {
    enum refusal reason; /* as in NodeJoin (store.proto) */
    const char *says, *hint;
} refusals[] = {
    {REFUSAL_TOKEN_UNKNOWN, "the cluster does not know this token", new_token},
    {REFUSAL_TOKEN_EXPIRED, "the token has expired", new_token},
    {REFUSAL_TOKEN_USED, "the token was already used by another node", new_token},
    {REFUSAL_NAME_TAKEN, "the cluster already has a node with this name",
     "choose another name in node.yaml, or remove the old node: presencectl node remove NAME"},
    {REFUSAL_NODE_KNOWN, "this node is already in the cluster", "presencectl cluster status"},
    {REFUSAL_NODE_REMOVED, "this node was removed from the cluster",
     "empty its data directory to join as a new node"},
    {REFUSAL_NAME_REMOVED, "an administrator has removed the node of this name",
     "to readmit it: `presencectl node token` on a member, `presencectl node join` here"},
    {REFUSAL_CLUSTER_FULL, "the cluster has the maximum number of nodes",
     "remove one: presencectl node remove NAME"},
};

static void join_server_refuse(struct rpc_call *call, const char *reason)
{
    for (size_t i = 0; i < COUNT_OF(refusals); i++)
        if (refusals[i].reason == refusal_parse(reason)) {
            rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, refusals[i].hint, "%s",
                          refusals[i].says);
            return;
        }
    rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, NULL,
                  "the cluster refused the join: %s", reason);
}

static struct cluster_ca_node join_server_node(const Link__JoinRequest *request)
{
    return (struct cluster_ca_node){.id = request->node_id,
                                    .name = request->node_name,
                                    .addresses = (const char *const *)request->addresses,
                                    .address_count = request->n_addresses};
}

/* ---- After NodeJoin is applied ----------------------------------------------------------- */

/* Issues the node's certificate. The leader dials the node as soon as it is in the table. */
static void join_server_welcome(struct rpc_call *call, const Link__JoinRequest *request)
{
    const struct statedb_view *view = replica_view(link_context_of(call)->replica);
    CLEANUP(read_node_authority_done) Store__AuthorityRow *authority = NULL;
    READ_OWNED Store__ClusterRow *cluster = NULL;
    CLEANUP(node_cert_done) struct node_cert cert = {0};
    CLEANUP(strbuf_done) struct strbuf why = {0};
    const struct cluster_ca_node node = join_server_node(request);
    if (read_node_authority(view, &authority) != 1 || read_cluster(view, &cluster) != 1) {
        rpc_call_fail(call, RPC_STATUS_INTERNAL, NULL, "the cluster's CA cannot be read");
        return;
    }
    const int rc =
        cert_renewal_certify(authority, &node, span_text(request->request), &cert, &why);
    if (rc < 0) {
        rpc_call_fail(call,
                      rc == ERR_INVALID ? RPC_STATUS_INVALID_ARGUMENT : RPC_STATUS_INTERNAL,
                      NULL, "%s", why.data);
        return;
    }
    Link__JoinResponse answer = LINK__JOIN_RESPONSE__INIT;
    answer.cluster_id = cluster->cluster_id;
    answer.domain = cluster->domain;
    answer.authority = cert.authority.data;
    answer.certificate = cert.certificate.data;
    log_info("cluster: node is joining", LOG_STR("peer", request->node_name),
             LOG_STR("address", request->n_addresses ? request->addresses[0] : ""));
    rpc_call_finish(call, &answer.base);
}

static void join_server_answered(int rc, const Store__Result *result, void *arg)
{
    struct join_server *a = arg;
    if (rc < 0)
        rpc_call_fail(a->call, RPC_STATUS_UNAVAILABLE, "try again in a moment",
                      "the cluster cannot accept changes now: %s", err_name(rc));
    else if (result->outcome == STORE__RESULT__OUTCOME__DONE)
        join_server_welcome(a->call, a->request);
    else if (result->outcome == STORE__RESULT__OUTCOME__REFUSED && a->is_rejoin)
        rpc_call_fail(a->call, RPC_STATUS_UNAVAILABLE, "try again in a moment",
                      "the cluster has not yet found that this node is down (%s)",
                      result->reason);
    else if (result->outcome == STORE__RESULT__OUTCOME__REFUSED)
        join_server_refuse(a->call, result->reason);
    else
        rpc_call_fail(a->call, RPC_STATUS_INVALID_ARGUMENT, NULL,
                      "the node's name, addresses or port are invalid");
    free(a);
}

/* ---- Checks before proposing ------------------------------------------------------------- */

/* The reason to reject the token, if any. This reads the local replica, which may lag; but a
 * used token never becomes valid again. */
static enum refusal join_server_token_fault(const struct rpc_call *call,
                                            const Link__JoinRequest *request,
                                            uint8_t hash[JOIN_TOKEN_HASH_SIZE])
{
    const struct statedb_view *view = replica_view(link_context_of(call)->replica);
    READ_OWNED Store__JoinTokenRow *token = NULL;
    if (request->secret.len != JOIN_TOKEN_SECRET_SIZE)
        return REFUSAL_TOKEN_UNKNOWN;
    join_token_hash(request->secret.data, hash);
    if (read_node_token(view, span_of(hash, JOIN_TOKEN_HASH_SIZE), &token) != 1)
        return REFUSAL_TOKEN_UNKNOWN;
    const bool is_used = token->node_id != 0 && token->node_id != request->node_id;
    return is_used ? REFUSAL_TOKEN_USED : REFUSAL_NONE;
}

/* From the cluster's time or this node's clock, whichever is closer. If the time is only an
 * estimate, the new node may be the one to confirm the clock. */
static int64_t join_server_apart_ms(uint64_t clock_us)
{
    const int64_t time_ms = (int64_t)(clock_us - monoclock_wall_us()) / 1000;
    const int64_t clock_ms = (int64_t)(clock_us - monoclock_system_us()) / 1000;
    return llabs(time_ms) < llabs(clock_ms) ? time_ms : clock_ms;
}

/* Runs every check that needs no log entry, so that unauthenticated clients cannot fill the
 * log, and no node enters the node table only to be refused a certificate. */
static bool join_server_check(struct rpc_call *call, const Link__JoinRequest *request)
{
    CLEANUP(strbuf_done) struct strbuf why = {0};
    const struct cluster_ca_node node = join_server_node(request);
    const int64_t apart_ms = join_server_apart_ms(request->now_us);

    if (!link_hello_kinds_match(link_context_of(call)->kind, request->kind)) {
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION,
                      "give all nodes of a cluster the same `kind` in node.yaml",
                      "a %.16s node cannot join a %s cluster", request->kind,
                      link_context_of(call)->kind);
        return false;
    }
    if (request->version_max < LINK_HELLO_VERSION_MIN ||
        request->version_min > LINK_HELLO_VERSION_MAX) {
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION,
                      "install the same version on all nodes",
                      "the node (%s) and the cluster have no protocol version in common",
                      request->product);
        return false;
    }
    if (apart_ms > JOIN_SERVER_CLOCK_MS || apart_ms < -JOIN_SERVER_CLOCK_MS) {
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION,
                      "synchronise the clocks with NTP, then join again",
                      "the node's clock is %" PRId64 " s %s the cluster's",
                      (apart_ms < 0 ? -apart_ms : apart_ms) / 1000,
                      apart_ms < 0 ? "behind" : "ahead of");
        return false;
    }
    if (cluster_ca_check_node(&node, &why) < 0 ||
        cluster_ca_check_request(span_text(request->request), &why) < 0) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL, "%s", why.data);
        return false;
    }
    return true;
}

/* join: with its token or its former id. */
static void join_server_propose(struct rpc_call *call, const Link__JoinRequest *request,
                                Store__NodeJoin join)
{
    Store__NodeData data = STORE__NODE_DATA__INIT;
    data.addresses = request->addresses;
    data.n_addresses = request->n_addresses;
    data.port = request->port;
    data.version = request->product;
    join.node_id = request->node_id;
    join.node_name = request->node_name;
    join.role =
        request->is_witness ? STORE__NODE_ROLE__NODE_WITNESS : STORE__NODE_ROLE__NODE_FULL;
    join.node = &data;

    struct join_server *a = mem_zeroed(1, sizeof(*a));
    a->call = call;
    a->request = request;
    a->is_rejoin = join.former_id != 0;
    commit_send(link_context_of(call)->replica, link_context_of(call)->loop,
                STORE_COMMAND(NODE_JOIN, node_join, &join), join_server_answered, a);
}

void join_server_join(struct rpc_call *call, const ProtobufCMessage *message)
{
    (void)message;
    const Link__JoinRequest *request = RPC_CALL_REQUEST(call, Link__JoinRequest);
    uint8_t hash[JOIN_TOKEN_HASH_SIZE];
    Store__NodeJoin join = STORE__NODE_JOIN__INIT;
    join.token_hash = (ProtobufCBinaryData){.len = sizeof(hash), .data = hash};
    const enum refusal fault = join_server_token_fault(call, request, hash);
    if (fault)
        join_server_refuse(call, refusal_text(fault));
    else if (join_server_check(call, request))
        join_server_propose(call, request, join);
}

/* ---- Joining again ----------------------------------------------------------------------- */

static bool join_server_is_needed(const struct replica_group *group, uint64_t id)
{
    const struct replica_member *member = replica_group_member(group, id);
    size_t voter_count = 0;
    for (size_t i = 0; i < group->member_count; i++)
        voter_count += group->members[i].role == MEMBERSHIP_VOTER;
    return member && member->role == MEMBERSHIP_VOTER && voter_count <= 2;
}

/* A caller without a certificate has the formation secret, and retries by itself. */
static const char *join_server_recovery_hint(const struct rpc_call *call)
{
    return call->caller.node_id ? JOIN_SERVER_TAKEOVER_STEP
               ", and start this one. If that is refused, " JOIN_SERVER_RECOVER_HINT
                                : JOIN_SERVER_TAKEOVER_STEP
               "; if that is refused, use `presenced --recover-lost-majority NODE.yaml` there";
}

/* Whether the cluster can replace that id. If not, the call has failed. */
static bool join_server_may_replace(struct rpc_call *call, const Link__JoinRequest *request,
                                    uint64_t id)
{
    const struct link_context *context = link_context_of(call);
    const struct statedb_view *view = replica_view(context->replica);
    READ_OWNED Store__NodeRow *row = NULL;
    const bool is_known = read_node(view, id, &row) == 1,
               is_removed = is_known && row->is_removed,
               is_needed = join_server_is_needed(context->group, id);
    if (!is_known)
        rpc_call_fail(call, RPC_STATUS_UNAVAILABLE, "try again in a moment",
                      "that member is still catching up");
    else if (is_removed)
        rpc_call_fail(call, RPC_STATUS_ABORTED, NULL, "this node was removed from the cluster");
    else if (link_server_refuse_duplicate(call, id, request->addresses[0]))
        return false;
    else if (is_needed && context->group->history.index < replica_applied(context->replica))
        /* The group was read before the latest entries, which may hold a handover. */
        rpc_call_fail(call, RPC_STATUS_UNAVAILABLE, "try again in a moment",
                      "the voters may just have changed");
    else if (is_needed)
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, join_server_recovery_hint(call),
                      "the other voter has no quorum without this node");
    else if (!read_node_has_level(view, LEVEL_REJOIN))
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, JOIN_SERVER_REMOVE_HINT,
                      "not all nodes are upgraded");
    else
        return true;
    return false;
}

static void join_server_warn_of_spool(const struct rpc_call *call, const char *name,
                                      uint64_t id)
{
    const struct node_view_sighting *seen = node_view_sighting(link_context_of(call)->view, id);
    if (seen && seen->report.spooled_count > 0)
        log_warn("cluster: a node that joins again had spooled messages, which are lost if its "
                 "data_dir was emptied or set back",
                 LOG_STR("peer", name), LOG_U64("messages", seen->report.spooled_count));
}

static bool join_server_is_member_at(const struct link_context *context,
                                     const Store__NodeRow *row, const char *address)
{
    for (size_t i = 0; i < row->n_addresses; i++)
        if (strcmp(row->addresses[i], address) == 0)
            return true;
    return *context->links &&
           links_resolves_to(*context->links, row->node_id, row->host, address);
}

/* A clone has the member's certificate too, but neither its address nor its host name. Returns
 * false after failing the call. */
static bool join_server_is_in_place(struct rpc_call *call, const Link__JoinRequest *request,
                                    uint64_t id)
{
    const struct link_context *context = link_context_of(call);
    const struct statedb_view *view = replica_view(context->replica);
    READ_OWNED Store__NodeRow *row = NULL;
    bool is_in_place = request->is_confirmed || !read_node_has_level(view, LEVEL_GENERATIONS) ||
                       read_node(view, id, &row) != 1 ||
                       join_server_is_member_at(context, row, call->caller.address);
    for (size_t i = 0; !is_in_place && i < request->n_local_addresses; i++)
        is_in_place = join_server_is_member_at(context, row, request->local_addresses[i]);
    if (!is_in_place)
        rpc_call_fail(call, RPC_STATUS_PERMISSION_DENIED, JOIN_SERVER_MOVED_HINT,
                      "%s has not had the address %.45s, so this may be a clone; if it is not, "
                      "run: presenced "
                      "--confirm-move NODE.yaml",
                      row->name, request->addresses[0]);
    return is_in_place;
}

void join_server_rejoin(struct rpc_call *call, const ProtobufCMessage *message)
{
    (void)message;
    const Link__JoinRequest *request = RPC_CALL_REQUEST(call, Link__JoinRequest);
    const struct statedb_view *view = replica_view(link_context_of(call)->replica);
    const struct cluster_ca_node node = join_server_node(request);
    CLEANUP(strbuf_done) struct strbuf why = {0};
    Store__NodeJoin join = STORE__NODE_JOIN__INIT;
    if (request->n_addresses == 0 || strcmp(request->node_name, call->caller.name) != 0 ||
        cluster_ca_check_node(&node, &why) < 0 ||
        cluster_ca_check_request(span_text(request->request), &why) < 0) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL, "%s",
                      why.size ? why.data
                               : "the request needs an address, and the certificate's name");
        return;
    }
    /* The certificate may be from before earlier rejoins, or from an attempt that broke off. */
    join.former_id = call->caller.node_id;
    uint64_t next = 0;
    while ((next = node_view_replaced_by(view, join.former_id)) != 0 &&
           next != request->node_id)
        join.former_id = next;
    if (!next && !(join_server_may_replace(call, request, join.former_id) &&
                   join_server_is_in_place(call, request, join.former_id)))
        return;
    join_server_warn_of_spool(call, request->node_name, join.former_id);
    join_server_propose(call, request, join);
}

/* ---- Joining with the formation secret --------------------------------------------------- */

struct join_server_namesake {
    const char *name;
    uint64_t id;     /* of the current node with that name, or 0 */
    bool is_witness; /* its role */
    bool is_removed; /* by an administrator, if there is no current one */
};

static int join_server_find_namesake(const struct statedb_view *view,
                                     struct join_server_namesake *n)
{
    int rc = 0;

    READ_EACH (read_node_table, it, view, &rc) {
        if (strcmp(it.row->name, n->name) != 0)
            continue;
        if (!it.row->is_removed) {
            n->id = it.row->node_id;
            n->is_witness = it.row->role == STORE__NODE_ROLE__NODE_WITNESS;
            break;
        }
        n->is_removed |= read_node_was_removed(it.row);
    }
    return rc;
}

void join_server_enroll(struct rpc_call *call, const ProtobufCMessage *message)
{
    (void)message;
    const Link__JoinRequest *request = RPC_CALL_REQUEST(call, Link__JoinRequest);
    const struct statedb_view *view = replica_view(link_context_of(call)->replica);
    struct join_server_namesake old = {.name = request->node_name};
    Store__NodeJoin join = STORE__NODE_JOIN__INIT;
    if (!link_server_requires_secret(call) || !join_server_check(call, request))
        return;
    const int rc = join_server_find_namesake(view, &old);
    join.former_id = old.id == request->node_id ? 0 : old.id;
    join.is_by_secret = join.former_id == 0;
    if (rc < 0 || request->n_addresses == 0) {
        rpc_call_fail(call, RPC_STATUS_INTERNAL, NULL,
                      "the request has no address, or the node table cannot be read");
    } else if (!read_node_has_level(view, LEVEL_JOIN_BY_SECRET)) {
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION,
                      "upgrade them, or join with a token", "not all nodes are upgraded");
    } else if (old.id == 0 && old.is_removed) { /* so that its retries do not fill the log */
        join_server_refuse(call, refusal_text(REFUSAL_NAME_REMOVED));
    } else if (old.id != 0 && old.is_witness != request->is_witness) {
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION,
                      "correct role in the node file, or choose another name",
                      "the cluster's node of this name has another role");
    } else if (join.is_by_secret || join_server_may_replace(call, request, join.former_id)) {
        join_server_warn_of_spool(call, request->node_name, join.former_id);
        join_server_propose(call, request, join);
    }
}
