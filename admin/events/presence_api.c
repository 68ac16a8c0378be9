/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/events/presence_api.h"

#include "admin/core/admin_hooks.h"
#include "base/sys/monoclock.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/directory/directory_account.h"
#include "cluster/services/directory/directory_home.h"
#include "presenced/admin/v1/presence.rpc.h"
#include "proto/presence/presence_state.h"
#include "replication/read/read_address.h"

enum { PRESENCE_API_USERS_MAX = 1000 };

struct presence_api_read {
    struct rpc_call *call;
    char *const *names;
    const char **users;
    size_t count;
};

struct presence_source *presence_api_source(const struct services_context *services)
{
    const struct admin_hooks *hooks = services->hooks;
    return hooks && hooks->presence ? hooks->presence(hooks->arg) : NULL;
}

void presence_api_fail_unavailable(struct rpc_call *call)
{
    rpc_call_fail(call, RPC_STATUS_UNAVAILABLE, "ask another node",
                  "the node is starting or stopping");
}

/* Returns NULL if the store cannot be read. An IM address needs only one lookup. */
static const char *presence_api_address(struct rpc_call *call, const char *name)
{
    const struct statedb_view *view = services_context_view(call);
    READ_OWNED Store__UserRow *account = NULL;
    CLEANUP(arena_done) struct arena arena = {0};
    struct directory_home home;

    if (read_user(view, span_text(name), &account) == 1 && !account->is_im_disabled)
        return name;
    if (directory_home_find(view, span_text(name), &arena, &home) < 0)
        return NULL;
    if (home.address)
        return rpc_call_text(call, home.address);
    struct object_error unused;
    struct span renamed;
    const char *former = directory_account_spelled(view, &arena, name, &unused);
    return former && read_address_forward(view, span_text(former), monoclock_wall_us(), &arena,
                                          &renamed) == 1
               ? arena_text(&call->arena, renamed)
               : "";
}

const char **presence_api_resolve(struct rpc_call *call, char *const *names, size_t count)
{
    if (count > PRESENCE_API_USERS_MAX) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL,
                      "a request names at most %d users", PRESENCE_API_USERS_MAX);
        return NULL;
    }
    if (!services_context_has_directory(call))
        return NULL;
    const char **users = arena_zeroed(&call->arena, (count + 1) * sizeof(char *));
    for (size_t i = 0; i < count; i++) {
        users[i] = presence_api_address(call, names[i]);
        if (!users[i]) {
            rpc_call_fail(call, RPC_STATUS_INTERNAL, NULL, "cannot read the directory");
            return NULL;
        }
    }
    return users;
}

Admin__UserPresence presence_api_describe(const char *user, const struct presence_state *state)
{
    Admin__UserPresence presence = ADMIN__USER_PRESENCE__INIT;

    presence.user = UNCONST(user);
    presence.state = UNCONST(state ? presence_state_name(state) : "unknown");
    if (state && presence_state_is_open(state))
        presence.note = UNCONST(state->note.ptr);
    return presence;
}

static void presence_api_answer(void *arg, struct presence_state *const *states)
{
    const struct presence_api_read *r = arg;
    struct rpc_call *call = r->call;
    Admin__BatchGetPresenceResponse response = ADMIN__BATCH_GET_PRESENCE_RESPONSE__INIT;

    if (!states) {
        presence_api_fail_unavailable(call);
        return;
    }
    Admin__UserPresence *rows = arena_zeroed(&call->arena, r->count * sizeof(*rows));
    response.presences = arena_zeroed(&call->arena, r->count * sizeof(void *));
    for (size_t i = 0; i < r->count; i++) {
        rows[i] = presence_api_describe(r->users[i], states[i]);
        if (!r->users[i][0]) {
            rows[i].user = r->names[i];
            rows[i].state = rpc_call_text(call, "not-found");
        }
        response.presences[response.n_presences++] = &rows[i];
    }
    if (call->method->out == response.base.descriptor)
        rpc_call_finish(call, &response.base);
    else if (r->users[0][0])
        rpc_call_finish(call, &rows[0].base);
    else
        rpc_call_fail(call, RPC_STATUS_NOT_FOUND, NULL, "there is no user %s", r->names[0]);
}

static void presence_api_read(struct rpc_call *call, char *const *names, size_t count)
{
    const char **users = presence_api_resolve(call, names, count);
    if (!users)
        return;
    struct presence_source *source = presence_api_source(services_context_of(call));
    struct presence_api_read *r = arena_zeroed(&call->arena, sizeof(*r));
    *r = (struct presence_api_read){call, names, users, count};
    if (source)
        source->read(source,
                     &(struct presence_source_query){users, count, presence_api_answer, r});
    else
        presence_api_fail_unavailable(call);
}

static void presence_api_get(struct rpc_call *call, const Admin__GetPresenceRequest *request)
{
    presence_api_read(call, &request->user, 1);
}

static void presence_api_batch_get(struct rpc_call *call,
                                   const Admin__BatchGetPresenceRequest *request)
{
    if (request->n_users)
        presence_api_read(call, request->users, request->n_users);
    else
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL, "name at least one user");
}

static const struct rpc_method presence_api_methods[] = {
    ADMIN_METHOD(PresenceService_Get, PRESENCE, presence_api_get),
    ADMIN_METHOD(PresenceService_BatchGet, PRESENCE, presence_api_batch_get),
};

const struct services_module presence_api_module = {SERVICES_METHODS(presence_api_methods)};
