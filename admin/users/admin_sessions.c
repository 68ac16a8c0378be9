/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/users/admin_sessions.h"

#include "admin/core/admin_fanout.h"
#include "admin/core/admin_hooks.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/hashmap.h"
#include "base/util/mem.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/directory/directory_account.h"
#include "cluster/services/directory/directory_user.h"
#include "cluster/services/grant/grant_revocation.h"
#include "cluster/services/push/push_device.h"
#include "presenced/admin/v1/admin.rpc.h"
#include "proto/rpc/rpc_message.h"
#include "replication/raft/command.h"
#include "replication/read/read.h"
#include "replication/read/read_session_keys.h"
#include "replication/replica.h"

enum { SESSIONS_DEADLINE_MS = 1000 }; /* the list is useful without other nodes' details */

struct session_ask {
    struct admin_hooks_ask ask;
    struct rpc_call *call;
    uint64_t stored_count;
    void (*counted)(struct rpc_call *call, const struct admin_hooks_ask *ask);
};

static struct session_ask *sessions_ask_new(struct rpc_call *call)
{
    struct session_ask *self = mem_zeroed(1, sizeof(*self));
    self->call = call;
    return self;
}

/* Sends a query to the node's workers. Without workers it is answered at once. */
static void sessions_ask_node(struct session_ask *self, enum admin_hooks_verb verb,
                              void (*answered)(struct admin_hooks_ask *ask, void *owner))
{
    struct services_context *services = services_context_of(self->call);
    self->ask.home = services->loop;
    self->ask.verb = verb;
    self->ask.answered = answered;
    const int rc =
        services->hooks->ask ? services->hooks->ask(&self->ask, services->hooks->arg) : 0;
    if (rc < 0 || !services->hooks->ask) {
        self->ask.rc = rc;
        admin_hooks_answer(&self->ask);
    }
}

static void sessions_ask(struct rpc_call *call, enum admin_hooks_verb verb, const char *user,
                         const char *resource,
                         void (*answered)(struct admin_hooks_ask *ask, void *owner))
{
    struct session_ask *self = sessions_ask_new(call);
    self->ask.user = user;
    self->ask.resource = resource;
    sessions_ask_node(self, verb, answered);
}

static struct rpc_call *sessions_answered(struct admin_hooks_ask *ask)
{
    struct session_ask *own = CONTAINER_OF(ask, struct session_ask, ask);
    struct rpc_call *call = own->call;
    if (ask->rc == 0)
        return call;
    if (ask->rc == ERR_CLOSED)
        rpc_call_fail(call, RPC_STATUS_UNAVAILABLE,
                      "use another node; presencectl cluster status says why",
                      "this node does not serve clients, so it knows no sessions");
    else
        rpc_call_fail(call, rpc_status_of_err(ask->rc), "try again in a moment",
                      "cannot query the node's workers: %s", err_name(ask->rc));
    admin_hooks_ask_done(ask);
    free(own);
    return NULL;
}

/* ---- Count ---------------------------------------------------------------------------- */

static void sessions_counted(struct admin_hooks_ask *ask, void *owner)
{
    struct session_ask *own = CONTAINER_OF(ask, struct session_ask, ask);
    (void)owner;
    struct rpc_call *call = sessions_answered(ask);
    if (!call)
        return;
    own->counted(call, ask);
    free(own);
}

void admin_sessions_count(struct rpc_call *call,
                          void (*counted)(struct rpc_call *call,
                                          const struct admin_hooks_ask *ask))
{
    struct session_ask *self = sessions_ask_new(call);
    self->counted = counted;
    sessions_ask_node(self, ADMIN_HOOKS_COUNT, sessions_counted);
}

/* ---- List ----------------------------------------------------------------------------- */

static char *session_text(struct arena *arena, const char *text)
{
    return arena_text(arena, span_text(text ? text : ""));
}

/* Sets the node's name. The clients of a node that is down or removed are not connected. */
static void session_set_node(struct rpc_call *call, Admin__Session *session, uint64_t node_id)
{
    READ_OWNED Store__NodeRow *row = NULL;
    const struct services_context *services = services_context_of(call);
    if (read_node(replica_view(services->replica), node_id, &row) < 1) {
        session->is_online = false;
        return;
    }
    session->node = session_text(&call->arena, row->name);
    if (row->is_down && strcmp(row->name, services->node->name) != 0)
        session->is_online = false;
}

static Admin__Session *session_describe(struct rpc_call *call,
                                        const struct admin_hooks_session *row)
{
    struct arena *arena = &call->arena;
    Admin__Session *session = RPC_MESSAGE_NEW(arena, admin__session);
    session->session_id.len = sizeof(row->id);
    session->session_id.data = arena_zeroed(arena, sizeof(row->id));
    memcpy(session->session_id.data, row->id, sizeof(row->id));
    session->user = session_text(arena, row->user);
    session->resource = session_text(arena, row->resource);
    session->protocol = session_text(arena, row->protocol);
    session->address = session_text(arena, row->address);
    session->transport = session_text(arena, row->transport ? row->transport : "");
    session->tls = session_text(arena, row->tls);
    session->show = session_text(arena, row->show);
    session->priority = row->priority;
    session->since_us = row->since_us;
    session->is_online = row->is_online;
    session->unacked = row->unacked_count;
    session_set_node(call, session, row->node_id);
    return session;
}

/* Adds a stored session. Unless a worker reports it too, it is awaiting resumption. */
static void session_add_stored(struct session_ask *own, const Store__SessionRow *row)
{
    struct admin_hooks_session session = {.user = row->user,
                                          .resource = row->resource,
                                          .node_id = row->node_id,
                                          .since_us = row->claimed_us,
                                          .is_stored = true};
    if (row->session_id.len == sizeof(session.id)) {
        memcpy(session.id, row->session_id.data, sizeof(session.id));
        admin_hooks_add(&own->ask, &session);
    }
}

/* Reads only a session that may be on the page. */
static int session_consider(struct span user, struct span id, void *arg)
{
    struct session_ask *own = arg;
    READ_OWNED Store__SessionRow *row = NULL;

    if (!admin_hooks_wants(&own->ask, user))
        return 0;
    const int rc = read_session(services_context_view(own->call), id, &row);
    if (rc == 1 && !row->ended_us)
        session_add_stored(own, row);
    return MIN(rc, 0);
}

static int sessions_add_stored(struct session_ask *own, const struct statedb_view *view)
{
    int rc = 0;

    if (own->ask.user) {
        READ_EACH (read_sessions_of, it, view, span_text(own->ask.user), &rc) {
            session_add_stored(own, it.row);
            own->stored_count++;
        }
        return rc;
    }
    rc = read_session_keys_each(view, session_consider, own);
    return rc < 0 ? rc : read_session_keys_count(view, &own->stored_count);
}

static struct span session_id(const Admin__Session *session)
{
    return span_of(session->session_id.data, session->session_id.len);
}

/* Only a session's own node knows its connection, so that node's row replaces the mirror's. */
static void sessions_merge(Admin__ListSessionsResponse *page,
                           const struct admin_fanout_answer *node)
{
    const Admin__ListSessionsResponse *other = node->response;
    struct hashmap rows = {0};

    for (size_t i = 0; other && i < other->n_sessions; i++)
        (void)hashmap_set(&rows, session_id(other->sessions[i]), other->sessions[i]);
    for (size_t i = 0; i < page->n_sessions; i++) {
        Admin__Session *own = hashmap_find(&rows, session_id(page->sessions[i]));
        if (own)
            page->sessions[i] = own;
        else if (node->outcome == ADMIN_FANOUT_DOWN &&
                 strcmp(page->sessions[i]->node, node->node) == 0)
            page->sessions[i]->is_online = false;
    }
    hashmap_done(&rows);
}

static void sessions_merged(struct rpc_call *call, struct admin_fanout_answers answers)
{
    Admin__ListSessionsResponse *page = call->user;
    for (size_t i = 0; i < answers.count; i++)
        sessions_merge(page, &answers.nodes[i]);
    page->n_silent_nodes = admin_fanout_silent(call, answers, &page->silent_nodes);
    rpc_call_finish(call, &page->base);
}

static void sessions_answer(struct rpc_call *call, const struct session_ask *self)
{
    const struct admin_hooks_ask *ask = &self->ask;
    Admin__ListSessionsResponse *page =
        RPC_MESSAGE_NEW(&call->arena, admin__list_sessions_response);
    bool has_others = false;

    if (ask->user)
        page->warning = directory_account_warning(call, ask->user);
    page->sessions = arena_zeroed(&call->arena, (ask->row_count + 1) * sizeof(void *));
    for (size_t i = 0; i < ask->row_count; i++) {
        Admin__Session *session = session_describe(call, &ask->rows[i]);
        const bool is_own = strcmp(session->node, services_context_of(call)->node->name) == 0;
        has_others = has_others || !is_own;
        if (is_own || !admin_fanout_is_forwarded(call))
            page->sessions[page->n_sessions++] = session;
    }
    page->total = MAX(self->stored_count, ask->row_count);
    page->has_more = ask->has_more;
    if (ask->has_more)
        page->next_page_token = session_text(&call->arena, ask->rows[ask->row_count - 1].key);
    call->user = page;
    if (has_others)
        admin_fanout_ask(call, &(struct admin_fanout){.done = sessions_merged,
                                                      .deadline_ms = SESSIONS_DEADLINE_MS});
    else
        rpc_call_finish(call, &page->base);
}

static void sessions_listed(struct admin_hooks_ask *ask, void *owner)
{
    struct session_ask *own = CONTAINER_OF(ask, struct session_ask, ask);
    (void)owner;
    struct rpc_call *call = sessions_answered(ask);
    if (!call)
        return;
    const struct statedb_view *view = replica_view(services_context_of(call)->replica);
    const int rc = sessions_add_stored(own, view);
    admin_hooks_sort(ask);
    if (rc < 0)
        rpc_call_fail(call, rpc_status_of_err(rc), NULL, "the store cannot be read");
    else
        sessions_answer(call, own);
    admin_hooks_ask_done(ask);
    free(own);
}

static void admin_sessions_list(struct rpc_call *call,
                                const Admin__ListSessionsRequest *request)
{
    const char *user = NULL;
    if (!services_context_has_users(call))
        return;
    if (request->user[0]) {
        user = directory_account_jid(call, request->user);
        if (!user)
            return;
    }
    struct session_ask *self = sessions_ask_new(call);
    const bool is_small =
        request->page_size > 0 && request->page_size < ADMIN_HOOKS_SESSIONS_MAX;
    self->ask.user = user;
    self->ask.after = session_text(&call->arena, request->page_token);
    self->ask.rows_max = is_small ? request->page_size : ADMIN_HOOKS_SESSIONS_MAX;
    sessions_ask_node(self, ADMIN_HOOKS_LIST, sessions_listed);
}

/* ---- End ------------------------------------------------------------------------------ */

enum { SESSIONS_OF_USER_MAX = 1000 };

struct session_ending {
    const char *user, *resource; /* resource NULL: all */
    bool is_revoking;
    int rc; /* of proposing the revocations */
    uint64_t ended;
    struct session_ended {
        uint8_t id[ADMIN_HOOKS_ID_SIZE];
        uint64_t epoch;
    } left[SESSIONS_OF_USER_MAX]; /* in the store, ended one by one */
    size_t left_count, next;
};

static void session_end_next(struct rpc_call *call);

static void session_ended(struct rpc_call *call, const Store__Result *result)
{
    struct session_ending *ending = call->user;
    ending->ended += result->outcome == STORE__RESULT__OUTCOME__DONE;
    session_end_next(call);
}

static void session_end_next(struct rpc_call *call)
{
    struct session_ending *ending = call->user;
    if (ending->next == ending->left_count) {
        Admin__EndSessionsResponse answer = ADMIN__END_SESSIONS_RESPONSE__INIT;
        answer.ended = ending->ended;
        answer.warning = directory_account_warning(call, ending->user);
        rpc_call_finish(call, &answer.base);
        return;
    }
    struct session_ended *left = &ending->left[ending->next++];
    Store__SessionEnd body = STORE__SESSION_END__INIT;
    body.session_id = (ProtobufCBinaryData){.len = sizeof(left->id), .data = left->id};
    body.epoch = left->epoch;
    services_propose(call, STORE_COMMAND(SESSION_END, session_end, &body), session_ended);
}

static void sessions_ended(struct admin_hooks_ask *ask, void *owner)
{
    (void)owner;
    struct rpc_call *call = sessions_answered(ask);
    if (!call)
        return;
    struct session_ending *ending = call->user;
    ending->ended = ask->ended_count;
    admin_hooks_ask_done(ask);
    free(CONTAINER_OF(ask, struct session_ask, ask));
    int rc = 0;
    READ_EACH (read_sessions_of, it, replica_view(services_context_of(call)->replica),
               span_text(ending->user), &rc) {
        if (ending->resource && strcmp(ending->resource, it.row->resource) != 0)
            continue;
        if (it.row->session_id.len != ADMIN_HOOKS_ID_SIZE)
            continue;
        struct session_ended *left = &ending->left[ending->left_count++];
        memcpy(left->id, it.row->session_id.data, ADMIN_HOOKS_ID_SIZE);
        left->epoch = it.row->epoch;
        if (ending->left_count >= SESSIONS_OF_USER_MAX)
            break;
    }
    if (rc < 0)
        rpc_call_fail(call, rpc_status_of_err(rc), NULL, "the store cannot be read");
    else
        session_end_next(call);
}

static void session_tokens_gone(struct rpc_call *call, const Store__Result *result)
{
    const struct session_ending *ending = call->user;
    (void)result;
    sessions_ask(call, ADMIN_HOOKS_REVOKE, ending->user, ending->resource, sessions_ended);
}

/* Revokes the tokens of all the user's clients before any session is ended, so that none can
 * log in again in between. */
static void session_revoke_tokens(struct rpc_call *call, const char *user)
{
    Store__TokensRevoke body = STORE__TOKENS_REVOKE__INIT;
    const struct session_ending *ending = call->user;
    body.user = UNCONST(user);
    if (ending->resource)
        body.resource = UNCONST(ending->resource);
    services_propose(call, STORE_COMMAND(TOKENS_REVOKE, tokens_revoke, &body),
                     session_tokens_gone);
}

static void session_grants_revoked(struct rpc_call *call, const Store__Result *result)
{
    const struct session_ending *ending = call->user;
    if (result && result->outcome != STORE__RESULT__OUTCOME__DONE)
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL,
                      "the address or the resource is too long");
    else if (ending->is_revoking)
        session_revoke_tokens(call, ending->user);
    else
        sessions_ask(call, ADMIN_HOOKS_END, ending->user, ending->resource, sessions_ended);
}

/* Without a quorum, this node's own sessions can still be closed. */
static void session_closed_locally(struct admin_hooks_ask *ask, void *owner)
{
    (void)owner;
    struct rpc_call *call = sessions_answered(ask);
    if (!call)
        return;
    const struct session_ending *ending = call->user;
    admin_hooks_ask_done(ask);
    free(CONTAINER_OF(ask, struct session_ask, ask));
    (void)services_propose_succeeded(call, ending->rc, NULL);
}

static void session_revocations_answered(int rc, const Store__Result *result, void *arg)
{
    struct rpc_call *call = arg;
    struct session_ending *ending = call->user;
    ending->rc = rc;
    if (rc < 0 && !ending->is_revoking)
        sessions_ask(call, ADMIN_HOOKS_END, ending->user, ending->resource,
                     session_closed_locally);
    else if (services_propose_succeeded(call, rc, result))
        session_grants_revoked(call, result);
}

/* A token or a console session names no resource, so all of them are revoked. */
static void session_stage_revocations(struct rpc_call *call, const struct statedb_view *view,
                                      const Admin__EndUser *user, struct object_batch *batch)
{
    const struct session_ending *ending = call->user;
    const char *resource = ending->resource;
    if (!resource || span_has_prefix(span_text(resource), SPAN(GRANT_SIP_RESOURCE_PREFIX)))
        grant_revocation_stage_user(batch, GRANT_SIP, user->address, resource ? resource : "");
    if (!ending->is_revoking)
        return;
    grant_revocation_stage_tokens(batch, user, "");
    grant_revocation_stage_user(batch, GRANT_CONSOLE, user->address, "");
    const struct push_device_list list =
        push_device_list(view, span_text(user->address), &call->arena);
    for (size_t i = 0; i < list.count; i++)
        if (!resource || strcmp(resource, list.devices[i]->resource) == 0)
            push_device_stage_removal(batch, list.devices[i]);
}

static void admin_sessions_end(struct rpc_call *call, const Admin__EndSessionsRequest *request)
{
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    Admin__EndUser *entry = NULL;
    const char *user = directory_account_jid(call, request->user);
    if (!user)
        return;
    const struct statedb_view *view = replica_view(services_context_of(call)->replica);
    struct session_ending *ending = arena_zeroed(&call->arena, sizeof(*ending));
    ending->user = user;
    ending->resource = request->resource[0] ? request->resource : NULL;
    ending->is_revoking = request->revoke;
    call->user = ending;
    const int rc = directory_user_by_address(view, span_text(user), &call->arena, &entry);
    if (rc < 0) {
        rpc_call_fail(call, rpc_status_of_err(rc), NULL, "the store cannot be read");
        return;
    }
    if (rc == 1)
        session_stage_revocations(call, view, entry, &batch);
    if (batch.count == 0)
        session_grants_revoked(call, NULL);
    else
        services_propose_for(services_context_of(call), object_batch_command(&batch),
                             session_revocations_answered, call);
}

/* ---- The module -------------------------------------------------------------------------- */

static const struct rpc_method admin_sessions_methods[] = {
    ADMIN_METHOD(SessionService_List, VIEWER, admin_sessions_list),
    ADMIN_METHOD(SessionService_End, HELPDESK, admin_sessions_end),
};

const struct services_module admin_sessions_module = {SERVICES_METHODS(admin_sessions_methods)};
