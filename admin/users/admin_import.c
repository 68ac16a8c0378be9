/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/users/admin_import.h"

#include <openssl/crypto.h>

#include "base/util/err.h"
#include "base/util/hashmap.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/core/password_hash.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/directory/directory_account.h"
#include "cluster/services/directory/directory_password.h"
#include "cluster/services/directory/directory_user_rpc.h"
#include "presenced/admin/v1/admin.rpc.h"
#include "proto/auth/saslprep.h"
#include "proto/rpc/rpc_message.h"
#include "replication/raft/command.h"
#include "replication/read/read.h"
#include "replication/replica.h"

struct import {
    const Admin__ImportUsersRequest *ask;
    /* Parallel arrays for the accepted rows. */
    const char **users;
    uint32_t *lines;
    struct password_hash *passwords;
    struct password_hash_list *hashing; /* NULL unless hashing is in progress */
    size_t count;
    size_t *proposed; /* indexes of the rows in the command */
    size_t proposed_count;
    Admin__ImportRefusal **refused;
    size_t refused_count;
};

static void import_refuse(struct rpc_call *call, uint32_t line, const char *user,
                          enum rpc_status status, const char *reason)
{
    struct import *import = call->user;
    Admin__ImportRefusal *refusal = RPC_MESSAGE_NEW(&call->arena, admin__import_refusal);
    refusal->line = line;
    refusal->user = UNCONST(user);
    refusal->code = UNCONST(rpc_status_name((int)status));
    refusal->reason = UNCONST(reason);
    import->refused[import->refused_count++] = refusal;
}

static void import_finish(struct rpc_call *call)
{
    const struct import *import = call->user;
    Admin__ImportUsersResponse answer = ADMIN__IMPORT_USERS_RESPONSE__INIT;
    answer.created = (uint32_t)(import->ask->n_rows - import->refused_count);
    answer.is_dry_run = import->ask->is_dry_run;
    answer.refused = import->refused;
    answer.n_refused = import->refused_count;
    answer.n_accepted = answer.is_dry_run ? import->count : 0;
    answer.accepted = arena_zeroed(&call->arena, (answer.n_accepted + 1) * sizeof(void *));
    for (size_t i = 0; i < answer.n_accepted; i++) {
        answer.accepted[i] = RPC_MESSAGE_NEW(&call->arena, admin__import_row);
        answer.accepted[i]->line = import->lines[i];
        answer.accepted[i]->user = UNCONST(import->users[i]);
    }
    rpc_call_finish(call, &answer.base);
}

static void import_applied(struct rpc_call *call, const Store__Result *result)
{
    struct import *import = call->user;
    for (size_t i = 0; i < import->proposed_count; i++) {
        const size_t row = import->proposed[i];
        const Store__Result__Outcome outcome =
            i < result->n_rows ? result->rows[i] : STORE__RESULT__OUTCOME__MALFORMED;
        if (outcome == STORE__RESULT__OUTCOME__EXISTS)
            import_refuse(call, import->lines[row], import->users[row],
                          RPC_STATUS_ALREADY_EXISTS, "the user already exists");
        else if (outcome != STORE__RESULT__OUTCOME__DONE)
            import_refuse(call, import->lines[row], import->users[row], RPC_STATUS_INTERNAL,
                          "the store refused it");
    }
    import_finish(call);
}

static void import_derived(int rc, void *arg)
{
    struct rpc_call *call = arg;
    struct import *import = call->user;
    import->hashing = NULL;
    for (size_t i = 0; i < import->count; i++)
        OPENSSL_cleanse(UNCONST(import->passwords[i].password.ptr),
                        import->passwords[i].password.size);
    if (rc == ERR_CLOSED) {
        rpc_call_fail(call, RPC_STATUS_CANCELLED, NULL, "the caller has disconnected");
        return;
    }
    if (rc < 0) {
        rpc_call_fail(call, RPC_STATUS_RESOURCE_EXHAUSTED, "try again in a moment",
                      "too many passwords are being hashed");
        return;
    }
    Store__UserImport body = STORE__USER_IMPORT__INIT;
    body.rows = arena_zeroed(&call->arena, (import->count + 1) * sizeof(void *));
    for (size_t i = 0; i < import->count; i++) {
        if (import->passwords[i].rc < 0) {
            import_refuse(call, import->lines[i], import->users[i], RPC_STATUS_INVALID_ARGUMENT,
                          password_hash_error(import->passwords[i].rc));
            continue;
        }
        import->proposed[import->proposed_count++] = i;
        body.rows[body.n_rows++] =
            directory_user_rpc_row(&call->arena, STORE__USER_PUT__MODE__CREATE,
                                   import->users[i], &import->passwords[i]);
    }
    if (body.n_rows == 0) {
        import_finish(call);
        return;
    }
    services_propose(call, STORE_COMMAND(USER_IMPORT, user_import, &body), import_applied);
}

/* The client has left or the node is stopping: cancel the hashing, which can take seconds. */
static void import_gone(struct rpc_call *call)
{
    const struct import *import = call->user;
    if (import->hashing)
        password_hash_stop(import->hashing);
}

/* Refuses a row that hashing or the store would refuse. Returns whether it is acceptable. */
static bool import_check_row(struct rpc_call *call, const struct statedb_view *view,
                             const Admin__ImportRow *row, const char *user)
{
    struct saslprep_text prepared;
    READ_OWNED Store__UserRow *stored = NULL;
    const int found = read_user(view, span_text(user), &stored);
    if (found != 0) {
        import_refuse(call, row->line, user,
                      found < 0 ? RPC_STATUS_INTERNAL : RPC_STATUS_ALREADY_EXISTS,
                      found < 0 ? "the store cannot be read" : "the user already exists");
        return false;
    }
    const int rc = saslprep_apply(span_text(row->password), &prepared);
    OPENSSL_cleanse(&prepared, sizeof(prepared));
    if (rc < 0)
        import_refuse(call, row->line, user, RPC_STATUS_INVALID_ARGUMENT,
                      password_hash_error(rc));
    return rc == 0;
}

/* Validates the rows, so that only acceptable ones are hashed. */
static void import_sift(struct rpc_call *call, const struct statedb_view *view)
{
    struct import *import = call->user;
    struct hashmap seen = {0};
    static const struct cluster_settings no_policy;
    struct cluster_settings settings;
    cluster_settings_get(&settings, view);
    for (size_t i = 0; i < import->ask->n_rows; i++) {
        const Admin__ImportRow *row = import->ask->rows[i];
        struct object_error error;
        const char *user = directory_account_new(view, &call->arena, row->user, &error);
        const bool is_exempt = row->is_migrated && call->caller.role == RPC_ROLE_ADMIN;
        if (!user || !directory_password_check(is_exempt ? &no_policy : &settings,
                                               span_text(row->password), "", user, &error)) {
            /* Another user has this name. With ALREADY_EXISTS, --merge would skip the row. */
            if (error.status == RPC_STATUS_ALREADY_EXISTS)
                error.status = RPC_STATUS_FAILED_PRECONDITION;
            import_refuse(call, row->line, user ? user : row->user, error.status,
                          rpc_call_text(call, error.text));
            continue;
        }
        if (hashmap_set(&seen, span_text(user), import)) {
            import_refuse(call, row->line, user, RPC_STATUS_ALREADY_EXISTS,
                          "the user appears twice in the list");
            continue;
        }
        if (!import_check_row(call, view, row, user))
            continue;
        import->users[import->count] = user;
        import->lines[import->count] = row->line;
        import->passwords[import->count].password = span_text(row->password);
        import->count++;
    }
    hashmap_done(&seen);
}

static void admin_import_users(struct rpc_call *call, const Admin__ImportUsersRequest *request)
{
    struct services_context *services = services_context_of(call);
    if (request->n_rows > ADMIN_IMPORT_ROWS_MAX) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, "send the list in batches",
                      "more than %d rows in one call", (int)ADMIN_IMPORT_ROWS_MAX);
        return;
    }
    if (!services_context_has_directory(call))
        return;
    const size_t max = request->n_rows + 1;
    struct import *import = arena_zeroed(&call->arena, sizeof(*import));
    import->ask = request;
    import->users = arena_zeroed(&call->arena, max * sizeof(*import->users));
    import->lines = arena_zeroed(&call->arena, max * sizeof(*import->lines));
    import->passwords = arena_zeroed(&call->arena, max * sizeof(*import->passwords));
    import->proposed = arena_zeroed(&call->arena, max * sizeof(*import->proposed));
    import->refused = arena_zeroed(&call->arena, max * sizeof(void *));
    call->user = import;
    import_sift(call, replica_view(services->replica));
    if (request->is_dry_run || import->count == 0) {
        import_finish(call);
        return;
    }

    struct cluster_settings settings;
    cluster_settings_get(&settings, replica_view(services->replica));
    call->gone = import_gone;
    import->hashing =
        password_hash_derive(services->pool, services->loop, settings.auth_iterations,
                             import->passwords, import->count, import_derived, call);
}

static const struct rpc_method admin_import_methods[] = {
    ADMIN_METHOD(UserService_Import, OPERATOR, admin_import_users),
};

const struct services_module admin_import_module = {SERVICES_METHODS(admin_import_methods)};
