/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/directory/directory_user_rpc.h"

#include <openssl/crypto.h>

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/core/password_hash.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/directory/directory_account.h"
#include "cluster/services/directory/directory_address.h"
#include "cluster/services/directory/directory_grant.h"
#include "cluster/services/directory/directory_guard.h"
#include "cluster/services/directory/directory_ldap.h"
#include "cluster/services/directory/directory_password.h"
#include "cluster/services/directory/directory_profile.h"
#include "cluster/services/directory/directory_search_rpc.h"
#include "cluster/services/directory/directory_team_rpc.h"
#include "cluster/services/directory/directory_user.h"
#include "cluster/services/directory/erasure_notice.h"
#include "cluster/services/grant/grant_credential.h"
#include "cluster/services/grant/grant_revocation.h"
#include "cluster/services/object/object_edit.h"
#include "cluster/services/object/object_rpc.h"
#include "presenced/admin/v1/admin.rpc.h"
#include "proto/auth/verifier_record.h"
#include "proto/rpc/rpc_message.h"
#include "replication/apply/refusal.h"
#include "replication/raft/command.h"
#include "replication/read/read.h"
#include "replication/read/read_cursor.h"
#include "replication/read/read_move.h"
#include "replication/read/read_peer.h"
#include "replication/read/read_removal.h"
#include "replication/step_pace.h"

/* ---- Reading -------------------------------------------------------------------------- */

/* NULL if the directory entry cannot be read. */
static Admin__User *user_make(struct rpc_call *call, struct span name,
                              const Store__UserRow *row, struct directory_login_policy policy)
{
    const struct statedb_view *view = services_context_view(call);
    struct arena *arena = &call->arena;
    Admin__User *user = RPC_MESSAGE_NEW(arena, admin__user);
    Admin__EndUser *entry = NULL;

    if (directory_user_of_account(view, name, row, arena, &entry) != 1)
        return NULL;
    const unsigned state =
        directory_login_decide(directory_login_facts(entry, row), entry->address, &policy)
            .state;
    user->user = arena_text(arena, name);
    user->is_disabled = row->is_disabled;
    user->created_us = row->first_created_us ? row->first_created_us : row->created_us;
    (void)read_roster_count(view, name, row, &user->contacts);
    user->waiting_messages = row->inbox_count;
    user->role = arena_text(arena, span_text(row->role));
    user->is_above_caller =
        !rpc_table_includes(call->caller.role, rpc_table_role_parse(span_text(row->role)));
    user->last_seen_us = row->last_seen_us;
    user->is_guest = row->guest != NULL;
    user->name = directory_user_full_name(
        entry, directory_profile_person(view, entry, row->person, arena), arena);
    user->state = arena_text(arena, span_text(directory_login_state_name(state)));
    user->user_id = entry->name;
    user->mail = entry->mail;
    user->department = entry->department;
    user->number = entry->telephone_number[0] ? entry->telephone_number : entry->mobile_number;
    user->ldap_directory = entry->ldap_directory;
    user->scim_source = entry->scim_source;
    READ_EACH (read_sessions_of, it, view, name, NULL)
        user->sessions++;
    directory_team_rpc_fill(call, user);
    return user;
}

Admin__User *directory_user_rpc_read(struct rpc_call *call, const char *name)
{
    const struct statedb_view *view = services_context_view(call);
    READ_OWNED Store__UserRow *row = NULL;
    const int found = read_user(view, span_text(name), &row);
    if (found != 1) {
        if (found < 0)
            rpc_call_fail(call, rpc_status_of_err(found), NULL, "the store cannot be read");
        else
            directory_account_fail_missing(call, name, "presencectl user list");
        return NULL;
    }
    Admin__User *user = user_make(call, span_text(name), row,
                                  directory_login_policy(services_context_of(call)));
    if (!user) {
        rpc_call_fail(call, rpc_status_of_err(ERR_CORRUPT), NULL, "the store cannot be read");
        return NULL;
    }
    const Store__PeerMoveRow *move = read_peer_move(view, span_text(name), &call->arena);
    if (move)
        user->move = read_move_waits_for(view, move, &call->arena);
    user->mechanisms = arena_zeroed(&call->arena, (row->n_verifiers + 1) * sizeof(char *));
    for (size_t i = 0; i < row->n_verifiers; i++) {
        const int kind = (int)row->verifiers[i]->kind;
        if (verifier_record_kinds(&row->verifiers[i], 1))
            user->mechanisms[user->n_mechanisms++] =
                UNCONST(scram_verifier_kind_name((enum scram_verifier_kind)kind));
    }
    return user;
}

static void directory_user_rpc_get(struct rpc_call *call, const Admin__GetUserRequest *request)
{
    const char *name = directory_account_jid(call, request->user);
    const Admin__User *user = name ? directory_user_rpc_read(call, name) : NULL;
    if (user)
        rpc_call_finish(call, &user->base);
}

static void user_page_found(struct rpc_call *call, const struct directory_search_rpc_page *page)
{
    const struct statedb_view *view = services_context_view(call);
    const struct directory_login_policy policy =
        directory_login_policy(services_context_of(call));
    Admin__ListUsersResponse answer = ADMIN__LIST_USERS_RESPONSE__INIT;

    answer.users = arena_zeroed(&call->arena, (page->count + 1) * sizeof(void *));
    for (size_t i = 0; i < page->count; i++) {
        READ_OWNED Store__UserRow *row = NULL;
        Admin__User *user = read_user(view, page->addresses[i], &row) == 1
                                ? user_make(call, page->addresses[i], row, policy)
                                : NULL;
        if (user)
            answer.users[answer.n_users++] = user;
    }
    answer.next_page_token = page->next_token;
    answer.total = page->total;
    rpc_call_finish(call, &answer.base);
}

static void directory_user_rpc_list(struct rpc_call *call,
                                    const Admin__ListUsersRequest *request)
{
    if (services_context_has_users(call))
        directory_search_rpc_find(call, request, user_page_found);
}

/* ---- Create and SetPassword ----------------------------------------------------------- */

/* Returns the address, or fails the call if its account has a higher role than the caller, who
 * could otherwise set its password, log in and gain that role. Accepts NULL. */
static const char *user_within_role(struct rpc_call *call, const char *name)
{
    READ_OWNED Store__UserRow *row = NULL;
    if (!name)
        return NULL;
    const int found = read_user(services_context_view(call), span_text(name), &row);
    if (found == 0 ||
        (found == 1 &&
         rpc_table_includes(call->caller.role, rpc_table_role_parse(span_text(row->role)))))
        return name;
    if (found < 0)
        rpc_call_fail(call, rpc_status_of_err(found), NULL, "the store cannot be read");
    else
        rpc_call_fail(call, RPC_STATUS_PERMISSION_DENIED, "ask an administrator with that role",
                      "%s has the role %s, which is above yours", name, row->role);
    return NULL;
}

static const char *user_to_change(struct rpc_call *call, const char *text)
{
    return user_within_role(call, directory_account_jid(call, text));
}

/* Skips the role check, so it reveals only that an account exists, not its role. */
static const char *user_to_create(struct rpc_call *call, const char *text)
{
    struct object_error error;
    if (!services_context_has_directory(call))
        return NULL;
    const char *name =
        directory_account_new(services_context_view(call), &call->arena, text, &error);
    if (name)
        rpc_call_note_user(call, name);
    else
        object_rpc_fail(call, &error);
    return name;
}

struct user_change {
    const char *made; /* grant_credential_warning() */
    Store__UserPut__Mode mode;
    const char *name;
    const Admin__EndUser *entry; /* whose password is replaced, or NULL */
    struct password_hash password;
    bool was_admin;
};

Store__UserPut *directory_user_rpc_row(struct arena *arena, Store__UserPut__Mode mode,
                                       const char *user, const struct password_hash *password)
{
    Store__UserPut *row = RPC_MESSAGE_NEW(arena, store__user_put);
    row->mode = mode;
    row->user = arena_text(arena, span_text(user));
    row->verifiers = arena_zeroed(arena, SCRAM_VERIFIER_KINDS * sizeof(void *));
    for (size_t i = 0; i < SCRAM_VERIFIER_KINDS; i++) {
        const struct scram_verifier *from = &password->verifiers[i];
        const size_t key_size = scram_verifier_key_size(from->kind);
        Store__Verifier *to = RPC_MESSAGE_NEW(arena, store__verifier);
        to->kind = (Store__Verifier__Kind)from->kind;
        to->iterations = from->iterations;
        to->salt.len = from->salt_size;
        to->salt.data = (uint8_t *)arena_text(arena, span_of(from->salt, from->salt_size));
        to->stored_key.len = to->server_key.len = key_size;
        to->stored_key.data = (uint8_t *)arena_text(arena, span_of(from->stored_key, key_size));
        to->server_key.data = (uint8_t *)arena_text(arena, span_of(from->server_key, key_size));
        row->verifiers[row->n_verifiers++] = to;
    }
    return row;
}

/* Fails the call if a peer cluster is home to the user. */
static bool user_fail_if_remote(struct rpc_call *call, const char *user)
{
    const struct statedb_view *view = services_context_view(call);
    const Store__PeerRow *peer =
        read_peer(view, read_peer_home(view, span_text(user)), &call->arena);
    if (peer && read_move_is_sent(view, span_text(user)))
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION,
                      "run the command there when the move is done",
                      "%s is on the way to peer cluster %s", user, peer->name);
    else if (peer)
        rpc_call_fail(call, RPC_STATUS_ALREADY_EXISTS, "run presencectl user move there",
                      "peer cluster %s is already home to %s", peer->name, user);
    return peer != NULL;
}

bool directory_user_rpc_lacks_admin(const struct statedb_view *view)
{
    int rc = 0;
    READ_EACH (read_users, it, view, SPAN_NONE, SIZE_MAX, &rc)
        if (!it.row->is_disabled &&
            rpc_table_role_parse(span_text(it.row->role)) == RPC_ROLE_ADMIN)
            return false;
    return rc >= 0;
}

/* Answers with the user's stored state. */
static void user_answer(struct rpc_call *call, const struct user_change *change)
{
    Admin__User *user = directory_user_rpc_read(call, change->name);

    if (!user)
        return;
    user->warning = directory_grant_warning(
        call, user->user,
        change->was_admin && directory_user_rpc_lacks_admin(services_context_view(call)),
        change->made);
    if (!user->warning[0])
        user->warning = directory_account_warning(call, user->user);
    rpc_call_finish(call, &user->base);
}

static void user_changed(struct rpc_call *call, const Store__Result *result)
{
    const struct user_change *change = call->user;
    switch (result->outcome) {
    case STORE__RESULT__OUTCOME__EXISTS:
        rpc_call_fail(call, RPC_STATUS_ALREADY_EXISTS,
                      "presencectl user passwd sets a password", "user %s already exists",
                      change->name);
        return;
    case STORE__RESULT__OUTCOME__NOT_FOUND:
        directory_account_fail_missing(call, change->name, "presencectl user add");
        return;
    case STORE__RESULT__OUTCOME__REFUSED:
        if (refusal_of(result) == REFUSAL_TEAM_ROLE)
            rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION,
                          "take the user out of that team or its LDAP group",
                          "%s has the role through a team", change->name);
        else if (!user_fail_if_remote(call, change->name))
            directory_account_fail_refused(call, change->name, result);
        return;
    case STORE__RESULT__OUTCOME__STALE:
        rpc_call_fail(call, RPC_STATUS_ABORTED, "try again in a moment",
                      "%s was changed by someone else", change->name);
        return;
    default:
        user_answer(call, change);
    }
}

static void user_password_announced(struct rpc_call *call, const Store__Result *result)
{
    (void)result;
    user_answer(call, call->user);
}

static void user_password_stored(struct rpc_call *call, const Store__Result *result)
{
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    const struct user_change *change = call->user;

    if (result->outcome == STORE__RESULT__OUTCOME__DONE && change->entry)
        directory_grant_stage_password(services_context_view(call), &batch, change->entry);
    if (batch.count > 0)
        services_propose(call, object_batch_command(&batch), user_password_announced);
    else
        user_changed(call, result);
}

static void user_derived(int rc, void *arg)
{
    struct rpc_call *call = arg;
    struct user_change *change = call->user;
    OPENSSL_cleanse(UNCONST(change->password.password.ptr), change->password.password.size);
    if (rc < 0) {
        rpc_call_fail(call, RPC_STATUS_RESOURCE_EXHAUSTED, "try again in a moment",
                      "too many passwords are being hashed");
        return;
    }
    if (change->password.rc < 0) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, "choose another password", "%s",
                      password_hash_error(change->password.rc));
        return;
    }
    Store__UserPut *put =
        directory_user_rpc_row(&call->arena, change->mode, change->name, &change->password);
    services_propose(call, STORE_COMMAND(USER_PUT, user_put, put), user_password_stored);
}

static void user_change_begin(struct rpc_call *call, Store__UserPut__Mode mode,
                              const char *user, const char *password, uint64_t version)
{
    struct services_context *services = services_context_of(call);
    const char *name = mode == STORE__USER_PUT__MODE__CREATE ? user_to_create(call, user)
                                                             : user_to_change(call, user);
    if (!name)
        return;
    struct cluster_settings settings;
    struct object_error error;
    Admin__EndUser *entry = NULL;
    const struct statedb_view *view = services_context_view(call);
    directory_password_settings(view, name, &settings);
    (void)directory_user_by_address(view, span_text(name), &call->arena, &entry);
    if ((!entry &&
         !directory_guard_allows_address(view, call->caller.role, name, "", &error)) ||
        (entry && mode != STORE__USER_PUT__MODE__CREATE &&
         !directory_ldap_allows_password(view, entry, &error)) ||
        !directory_password_check(&settings, span_text(password), entry ? entry->name : "",
                                  name, &error)) {
        object_rpc_fail(call, &error);
        return;
    }
    struct user_change *change = arena_zeroed(&call->arena, sizeof(*change));
    services_propose_expect(call, STORE__PRECONDITION__KIND__USER, name, version);
    *change = (struct user_change){.mode = mode, .entry = entry, .name = name};
    /* Borrowed from the request, which lives as long as the call. */
    change->password.password = span_text(password);
    call->user = change;
    (void)password_hash_derive(services->pool, services->loop, settings.auth_iterations,
                               &change->password, 1, user_derived, call);
}

static void directory_user_rpc_create(struct rpc_call *call,
                                      const Admin__CreateUserRequest *request)
{
    user_change_begin(call, STORE__USER_PUT__MODE__CREATE, request->user, request->password, 0);
}

static void directory_user_rpc_set_password(struct rpc_call *call,
                                            const Admin__SetPasswordRequest *request)
{
    user_change_begin(call, STORE__USER_PUT__MODE__REPLACE, request->user, request->password,
                      request->version);
}

/* ---- SetDisabled and SetRole ------------------------------------------------------------ */

/* Proposes a change to an account, and answers with it. role_left: the most that it keeps. */
static void user_propose(struct rpc_call *call, const char *name, enum rpc_role role_left,
                         const Store__Command *command)
{
    const struct statedb_view *view = services_context_view(call);
    struct user_change *change = call->user = arena_zeroed(&call->arena, sizeof(*change));
    change->name = name;
    change->was_admin = directory_user_role(view, span_text(name)) == RPC_ROLE_ADMIN;
    change->made =
        grant_credential_warning(view, name, role_left, &call->effects, &call->arena);
    services_propose(call, command, user_changed);
}

/* Marks a user that an LDAP sync disabled as disabled by the administrator, so that it stays
 * disabled when its LDAP entry returns. Returns false if that does not apply. */
static bool user_keep_disabled(struct rpc_call *call, const char *name)
{
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    const struct statedb_view *view = services_context_view(call);
    Admin__EndUser *former = NULL;
    if (directory_user_by_address(view, span_text(name), &call->arena, &former) != 1 ||
        !former->ldap_missing)
        return false;
    Admin__EndUser *user = object_value_clone(former, &call->arena);
    user->ldap_missing = false;
    user->ldap_gone = true;
    struct object_edit edit = {.view = view,
                               .arena = &call->arena,
                               .batch = &batch,
                               .kind = &kinds_directory_user,
                               .former = former,
                               .object = user,
                               .role = call->caller.role};
    if (!object_edit_stage(&edit))
        return false;
    user_propose(call, name, RPC_ROLE_UNSET, object_batch_command(&batch));
    return true;
}

static void user_set_disabled(struct rpc_call *call, const Store__Result *result)
{
    const Admin__SetUserDisabledRequest *request =
        RPC_CALL_REQUEST(call, Admin__SetUserDisabledRequest);
    Store__UserPut body = STORE__USER_PUT__INIT;
    (void)result;
    body.mode = STORE__USER_PUT__MODE__REPLACE;
    body.user = call->user;
    body.is_disabled = request->is_disabled;
    user_propose(call, body.user, body.is_disabled ? RPC_ROLE_UNSET : RPC_ROLE_ADMIN,
                 STORE_COMMAND(USER_PUT, user_put, &body));
}

static void directory_user_rpc_switch(struct rpc_call *call,
                                      const Admin__SetUserDisabledRequest *request)
{
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    Admin__EndUser *user = NULL;
    const char *name = user_to_change(call, request->user);
    if (!name || (!request->is_disabled && !directory_guard_may_enable(call, name)))
        return;
    services_propose_expect(call, STORE__PRECONDITION__KIND__USER, name, request->version);
    if (request->is_disabled && user_keep_disabled(call, name))
        return;
    const struct statedb_view *view = services_context_view(call);
    call->user = rpc_call_text(call, name);
    if (!request->is_disabled ||
        directory_user_by_address(view, span_text(name), &call->arena, &user) != 1) {
        user_set_disabled(call, NULL);
        return;
    }
    grant_revocation_stage_tokens(&batch, user, ""); /* see directory_grant.h */
    services_propose(call, object_batch_command(&batch), user_set_disabled);
}

static void directory_user_rpc_set_role(struct rpc_call *call,
                                        const Admin__SetUserRoleRequest *request)
{
    const bool is_none = strcmp(request->role, "none") == 0;
    const enum rpc_role role = rpc_table_role_parse(span_text(request->role));
    if (!directory_account_accepts_role(call, request->role))
        return;
    const char *name = directory_account_jid(call, request->user);
    if (!name)
        return;
    Store__UserRole user_role = STORE__USER_ROLE__INIT;
    Store__UserUpdate body = STORE__USER_UPDATE__INIT;
    user_role.role = is_none ? (char *)"" : request->role;
    body.user = UNCONST(name);
    body.role = &user_role;
    services_propose_expect(call, STORE__PRECONDITION__KIND__USER, name, request->version);
    user_propose(call, name, role, STORE_COMMAND(USER_UPDATE, user_update, &body));
}

/* ---- Remove --------------------------------------------------------------------------- */

struct user_removal {
    const char *name;
    Admin__EndUser *entry; /* NULL: the user was removed earlier */
    const char *made;      /* grant_credential_warning() */
    uint32_t sessions, grace_days;
    char *notice;
    bool is_erased, was_admin;
    const ProtobufCMessage *reply;
};

static void user_removal_finish(struct rpc_call *call, const Store__Result *result)
{
    const struct user_removal *removal = call->user;
    Admin__RemoveUserResponse answer = ADMIN__REMOVE_USER_RESPONSE__INIT;

    if (result->outcome != STORE__RESULT__OUTCOME__DONE) {
        rpc_call_fail(call, RPC_STATUS_ABORTED, "presencectl line list",
                      "%s is removed, but one of the user's lines was changed meanwhile",
                      removal->name);
        return;
    }
    answer.sessions_ended = removal->sessions;
    answer.user = UNCONST(removal->name);
    answer.grace_days = removal->grace_days;
    answer.is_erased = removal->is_erased;
    answer.notice = removal->notice;
    answer.warning = directory_grant_warning(
        call, removal->name,
        removal->was_admin && directory_user_rpc_lacks_admin(services_context_view(call)),
        removal->made);
    rpc_call_finish(call, removal->reply ? removal->reply : &answer.base);
}

static void user_removed(struct rpc_call *call, const Store__Result *result)
{
    struct user_removal *removal = call->user;
    removal->grace_days = read_removal_grace_days(services_context_view(call), result);
    removal->notice = erasure_notice_of_removal(
        call, removal->is_erased ? ERASURE_NOTICE_PERSON : ERASURE_NOTICE_USER, result);
    if (refusal_of(result) == REFUSAL_HOMED_AT_PEER && user_fail_if_remote(call, removal->name))
        return;
    if (result->outcome == STORE__RESULT__OUTCOME__STALE) {
        object_rpc_fail_stale(call, &kinds_directory_user, removal->name);
        return;
    }
    if (result->outcome == STORE__RESULT__OUTCOME__REFUSED) {
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION,
                      "presencectl hold list shows the holds of the user and the teams",
                      "the archive of %s is on hold", removal->name);
        return;
    }
    if (result->outcome != STORE__RESULT__OUTCOME__DONE) {
        directory_account_fail_missing(call, removal->name, "presencectl user list");
        return;
    }
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    directory_address_update_objects(services_context_view(call), &batch, removal->name, NULL);
    if (removal->entry)
        directory_grant_stage_removal(services_context_of(call), &batch, removal->entry);
    if (batch.count > 0)
        services_propose(call, object_batch_command(&batch), user_removal_finish);
    else
        user_removal_finish(call, result);
}

Store__UserRemove directory_user_rpc_removal(const char *user, bool erases)
{
    Store__UserRemove body = STORE__USER_REMOVE__INIT;
    body.user = UNCONST(user);
    body.keeps_history = !erases;
    body.rows_max = STEP_PACE_ROWS;
    return body;
}

static void user_remove(struct rpc_call *call, const char *user, bool erases, uint64_t version,
                        const ProtobufCMessage *reply)
{
    const struct statedb_view *view = services_context_view(call);
    const char *name = user_within_role(call, user);
    if (!name)
        return;
    struct user_removal *removal = arena_zeroed(&call->arena, sizeof(*removal));
    removal->name = name;
    removal->reply = reply;
    removal->made =
        grant_credential_warning(view, name, RPC_ROLE_UNSET, &call->effects, &call->arena);
    removal->was_admin = directory_user_role(view, span_text(name)) == RPC_ROLE_ADMIN;
    (void)directory_user_by_address(view, span_text(name), &call->arena, &removal->entry);
    Store__UserRemove body = directory_user_rpc_removal(name, erases);
    body.expected_version = version;
    removal->is_erased = erases;
    READ_EACH (read_sessions_of, it, view, span_text(name), NULL)
        removal->sessions++;
    call->user = removal;

    services_propose(call, STORE_COMMAND(USER_REMOVE, user_remove, &body), user_removed);
}

static void directory_user_rpc_remove(struct rpc_call *call,
                                      const Admin__RemoveUserRequest *request)
{
    const char *address = directory_account_to_remove(call, request->user, request->erase);
    if (address)
        user_remove(call, address, request->erase, request->version, NULL);
}

void directory_user_rpc_remove_account(struct rpc_call *call, const char *user,
                                       const ProtobufCMessage *reply)
{
    user_remove(call, user, false, object_rpc_version(call), reply);
}

/* ---- The module -------------------------------------------------------------------------- */

static const struct rpc_method directory_user_rpc_methods[] = {
    ADMIN_METHOD(UserService_Create, HELPDESK, directory_user_rpc_create),
    ADMIN_METHOD(UserService_SetPassword, HELPDESK, directory_user_rpc_set_password),
    ADMIN_METHOD(UserService_List, VIEWER, directory_user_rpc_list),
    ADMIN_METHOD(UserService_Get, VIEWER, directory_user_rpc_get),
    ADMIN_METHOD(UserService_Remove, OPERATOR, directory_user_rpc_remove),
    ADMIN_METHOD(UserService_SetDisabled, HELPDESK, directory_user_rpc_switch),
    ADMIN_METHOD(UserService_SetRole, ADMIN, directory_user_rpc_set_role),
};

const struct services_module directory_user_rpc_module = {
    SERVICES_METHODS(directory_user_rpc_methods)};
