/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/access/access_login.h"

#include <stdio.h>

#include "admin/access/access_caller.h"
#include "admin/access/factor_check.h"
#include "admin/core/admin_hooks.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/utf8.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/directory/directory_sync.h"
#include "cluster/services/directory/directory_user.h"
#include "cluster/services/grant/grant.h"
#include "cluster/services/login/login_event.h"
#include "cluster/services/object/object_batch.h"
#include "cluster/services/sso/sso_site.h"
#include "presenced/admin/v1/access.rpc.h"
#include "proto/rpc/object/kinds_access.h"
#include "replication/replica.h"

static const uint64_t login_lifetime_max_us =
    UINT64_C(7) * 86400 * 1000000; /* the setting's maximum */

struct login_call {
    struct admin_hooks_login check;
    struct factor_check factor;
    struct rpc_call *call;
    const char *code; /* of the second factor */
};

static void login_answer(struct rpc_call *call, const char *user, enum rpc_role role,
                         struct span token)
{
    Admin__Identity answer = ADMIN__IDENTITY__INIT;
    answer.user = rpc_call_text(call, user);
    answer.role = rpc_call_text(call, rpc_table_role_name(role));
    answer.session_token = arena_text(&call->arena, token);
    rpc_call_finish(call, &answer.base);
}

/* Reports the outcome for a user whose credentials were accepted. */
static void login_report(const struct admin_hooks_login *check, const char *user,
                         enum login_reason reason)
{
    login_event_report(
        &(struct login_event){.protocol = LOGIN_EVENT_CONSOLE,
                              .reason = reason,
                              .peer = &check->peer,
                              .name = span_text(check->is_sso ? "" : check->user),
                              .account = user,
                              .mechanism = check->is_sso ? "one-time" : "password"});
}

/* Fails the call unless the accepted credentials give the user a role now. */
static bool login_is_allowed(const struct admin_hooks_login *check, struct rpc_call *call,
                             const char *user)
{
    const struct statedb_view *view = replica_view(services_context_of(call)->replica);
    const enum rpc_role role = directory_user_role(view, span_text(user));
    if (check->credentials_index &&
        grant_stamp_now(view, span_text(user)).credentials_index != check->credentials_index) {
        login_report(check, user, LOGIN_REASON_WRONG_PASSWORD);
        rpc_call_fail(call, RPC_STATUS_UNAUTHENTICATED, NULL,
                      "the password has changed during the login");
    } else if (role == RPC_ROLE_UNSET) {
        login_report(check, user, LOGIN_REASON_NO_ROLE);
        rpc_call_fail(call, RPC_STATUS_PERMISSION_DENIED, "presencectl user role USER ROLE",
                      "%s has no administrative role", user);
    } else if (!check->is_sso && !sso_site_allows_admin_password(view, span_text(user))) {
        login_report(check, user, LOGIN_REASON_NOT_ALLOWED);
        rpc_call_fail(
            call, RPC_STATUS_PERMISSION_DENIED, "log in by single sign-on",
            directory_sync_has_password(view, span_text(user))
                ? "no password opens the role of a user whose password SCIM has set"
                : "a password works only for an admin's local recovery login, if that is on");
    } else {
        return true;
    }
    return false;
}

static void login_admit(struct factor_check *factor, enum login_reason reason)
{
    const struct admin_hooks_login *check =
        &CONTAINER_OF(factor, struct login_call, factor)->check;
    struct rpc_call *call = factor->call;
    const char *user = factor->user;
    const struct statedb_view *view = replica_view(services_context_of(call)->replica);
    CLEANUP(strbuf_wipe) struct strbuf token = {0};
    struct cluster_settings settings;
    cluster_settings_get(&settings, view);
    const struct access_caller_login session = {
        .user = span_text(user),
        .expires_us = wallclock_us() + settings.admin_session_lifetime_ms * 1000,
        .is_sso = check->is_sso,
        .sso = check->sso,
        .factor_index = factor->factor_index};
    if (reason) {
        /* The console asks for the code after this answer, so that is no failed login. */
        if (reason != LOGIN_REASON_CODE_MISSING)
            login_report(check, user, reason);
        factor_check_fail(factor, reason);
    } else if (!login_is_allowed(check, call, user)) { /* again: using the code took time */
        return;
    } else if (!access_caller_new_session(view, &session, &token)) {
        login_report(check, user, LOGIN_REASON_UNAVAILABLE);
        rpc_call_fail(call, RPC_STATUS_UNAVAILABLE, "try again in a moment",
                      "the cluster has no CA yet");
    } else {
        login_report(check, user, LOGIN_REASON_NONE);
        login_answer(call, user, directory_user_role(view, span_text(user)),
                     strbuf_span(&token));
    }
}

static void login_accepted(struct login_call *login, const char *user)
{
    struct rpc_call *call = login->call;
    login->factor = (struct factor_check){
        .call = call, .user = rpc_call_text(call, user), .done = login_admit};
    if (login->check.is_sso) { /* for the audit trail: the request names no user */
        (void)snprintf(call->caller.name, sizeof(call->caller.name), "%s", user);
        utf8_repair(call->caller.name);
        login_admit(&login->factor, LOGIN_REASON_NONE);
    } else if (login_is_allowed(&login->check, call, user)) {
        factor_check_begin(&login->factor, login->code);
    }
}

static void login_checked(struct admin_hooks_login *check, unsigned status, const char *text)
{
    struct login_call *login = CONTAINER_OF(check, struct login_call, check);
    struct rpc_call *call = login->call;
    if (status == 200)
        login_accepted(login, text);
    else if (status == 401)
        rpc_call_fail(call, RPC_STATUS_UNAUTHENTICATED, NULL, "%s", text);
    else
        rpc_call_fail(call,
                      status == 429 ? RPC_STATUS_RESOURCE_EXHAUSTED : RPC_STATUS_UNAVAILABLE,
                      "try again later", "%s", text);
}

static void login_begin(struct rpc_call *call, const Admin__LoginRequest *request)
{
    const struct admin_hooks *hooks = services_context_of(call)->hooks;
    struct login_call *login = arena_zeroed(&call->arena, sizeof(*login));
    if (!services_context_has_directory(call))
        return;
    login->call = call;
    login->code = request->code;
    const bool is_sso = request->sso_token[0];
    login->check =
        (struct admin_hooks_login){.user = is_sso ? request->sso_secret : request->user,
                                   .password = is_sso ? request->sso_token : request->password,
                                   .is_sso = is_sso,
                                   .peer = access_caller_peer(&call->caller),
                                   .checked = login_checked};
    if (hooks->login)
        hooks->login(&login->check, hooks->arg);
    else
        login_checked(&login->check, 503, "this node cannot check passwords");
}

static void login_options(struct rpc_call *call, const Admin__LoginOptionsRequest *request)
{
    const struct services_context *services = services_context_of(call);
    Admin__LoginOptions answer = ADMIN__LOGIN_OPTIONS__INIT;
    CLEANUP(strbuf_done) struct strbuf url = {0};
    struct sso_site site;
    if (services->node->role != NODE_CONFIG_WITNESS &&
        sso_site_read(replica_view(services->replica), services->node, &call->arena, &site) ==
            0 &&
        site.settings->provider[0] && site.settings->console) {
        const char *base = sso_site_find_host(&site, span_text(request->host));
        strbuf_printf(&url, "%s" SSO_SITE_CONSOLE_PATH, base ? base : site.own_url);
        answer.sso_url = url.data;
        answer.recovery_login = site.settings->recovery_login;
    }
    rpc_call_finish(call, &answer.base);
}

static void login_identity(struct rpc_call *call, const Admin__IdentityRequest *request)
{
    (void)request;
    login_answer(call, call->caller.name, call->caller.role, SPAN(""));
}

static void login_ended(struct rpc_call *call, const Store__Result *result)
{
    (void)result;
    login_identity(call, NULL);
}

static void login_end(struct rpc_call *call, const Admin__IdentityRequest *request)
{
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    Admin__AdminCredential ended = ADMIN__ADMIN_CREDENTIAL__INIT;
    if (!call->caller.session[0]) {
        login_identity(call, request);
        return;
    }
    ended.name = call->caller.session;
    object_batch_put(&batch, &kinds_access_logout, &ended, OBJECT_BATCH_PUT)->row->expires_us =
        wallclock_us() + login_lifetime_max_us;
    services_propose(call, object_batch_command(&batch), login_ended);
}

static const struct rpc_method login_methods[] = {
    ADMIN_METHOD(AuthService_Login, ANYONE, login_begin),
    ADMIN_METHOD(AuthService_Logout, VIEWER, login_end),
    ADMIN_METHOD(AuthService_GetIdentity, VIEWER, login_identity),
    ADMIN_METHOD(AuthService_GetOptions, ANYONE, login_options),
};

const struct services_module access_login_module = {SERVICES_METHODS(login_methods)};
