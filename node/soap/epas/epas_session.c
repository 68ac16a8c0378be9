/* SPDX-License-Identifier: Apache-2.0 */
#include "node/soap/epas/epas_session.h"

#include "base/net/uds_srv_check.h"
#include "base/sys/log.h"
#include "base/util/cleanup.h"
#include "cluster/services/config/host_port.h"
#include "cluster/services/directory/directory_home.h"
#include "cluster/services/grant/grant_revocation.h"
#include "node/auth/single_use.h"
#include "proto/http/http_params.h"

static const struct xml_node *session_child(const struct epas_call *call, const char *name)
{
    return xml_node_child(call->envelope.operation, name, NULL);
}

static enum auth_verdict session_read_key(struct epas_call *call, enum jwt_token_type type,
                                          const char *key)
{
    const enum auth_verdict verdict =
        auth_token_verify(auth_service_keyring(call->web->auth), type, span_text(key),
                          call->arena, &call->session);
    if (verdict != AUTH_ACCEPTED || call->session.account.is_im_enabled)
        return verdict;
    call->session.reason = "The account is not enabled for IM and Presence";
    return AUTH_DISABLED;
}

bool epas_session_verify(struct epas_call *call, bool allows_application)
{
    const struct xml_node *header = call->envelope.header;
    const char *key =
        epas_call_text(call, header ? xml_node_child(header, "session-key", NULL) : NULL);
    enum auth_verdict verdict = session_read_key(call, JWT_TOKEN_SESSION, key);
    const char *why = key[0] ? call->session.reason : "The header session-key is missing";
    if (verdict == AUTH_REFUSED &&
        session_read_key(call, JWT_TOKEN_APP_SESSION, key) == AUTH_ACCEPTED) {
        call->is_application = true;
        verdict = allows_application ? AUTH_ACCEPTED : AUTH_REFUSED;
        why = "This operation needs the session key of an end user";
    }
    call->user = call->session.account.name;
    if (verdict == AUTH_ACCEPTED)
        return true;
    CLEANUP(strbuf_done) struct strbuf reason = {0};
    strbuf_printf(&reason, "Invalid request: %s", why); /* clients look for these two words */
    epas_call_fault(call,
                    verdict == AUTH_UNAVAILABLE ? SOAP_ENVELOPE_RECEIVER : SOAP_ENVELOPE_SENDER,
                    reason.data);
    return false;
}

static void session_fail(struct epas_call *call, const char *reason)
{
    xml_builder_open(&call->out, "epas:failure");
    xml_builder_leaf(&call->out, "epas:reason", reason);
    epas_call_reply(call);
}

/* ---- login ------------------------------------------------------------------------------ */

/* The attributes of the failure are the redirect. A host has its port unless that is 8443. */
static void session_refer_home(struct epas_call *call, const struct directory_home *home)
{
    const struct directory_home_servers servers =
        directory_home_servers(home, DIRECTORY_HOME_SERVICES);
    xml_builder_open(&call->out, "epas:failure");
    for (size_t i = 0; home->is_reachable && i < servers.count; i++) {
        const struct directory_home_server *at = &servers.at[i];
        xml_builder_attr(&call->out, i ? "server.backup" : "server.primary",
                         span_text(at->port == UDS_SRV_CHECK_PORT
                                       ? at->host
                                       : host_port_format(at->host, at->port, call->arena)));
    }
    xml_builder_leaf(&call->out, "epas:reason", directory_home_text(home, call->arena));
    epas_call_reply(call);
}

/* parent: the token or application session that the login was made with, or NULL. Revoking it
 * also ends this session. */
static void session_start(struct epas_call *call, enum jwt_token_type type,
                          const struct auth_account *account, const struct jwt_claims *parent)
{
    static const char *const versions[] = {"v70", "v80", "v105", "latest"};
    struct jwt_claims claims = auth_token_derive_claims(
        account, parent == &call->session.claims ? JWT_TOKEN_APP_SESSION : JWT_TOKEN_ACCESS,
        parent, call->arena);
    const char *key =
        auth_token_issue(auth_service_keyring(call->web->auth), type, &claims,
                         call->settings.soap_session_lifetime_ms / 1000, call->arena);
    if (!key) {
        session_fail(call, "The cluster has no session key yet; try again");
        return;
    }
    log_debug("epas: session started", LOG_STR("user", account->name),
              LOG_STR("application", claims.application ? claims.application : ""));
    xml_builder_open(&call->out, "epas:success");
    xml_builder_leaf(&call->out, "epas:session-key", key);
    xml_builder_open(&call->out, "epas:service-versions");
    for (size_t i = 0; i < COUNT_OF(versions); i++)
        xml_builder_leaf(&call->out, "epas:version", versions[i]);
    epas_call_reply(call);
}

static void session_user_checked(const struct auth_result *result, void *arg)
{
    if (result->verdict == AUTH_ACCEPTED)
        session_start(arg, JWT_TOKEN_SESSION, result->account, result->claims);
    else if (result->home)
        session_refer_home(arg, result->home);
    else
        session_fail(arg, result->reason);
}

static void session_application_checked(const struct auth_result *result, void *arg)
{
    if (result->verdict == AUTH_ACCEPTED)
        login_event_report_as(&result->event, result->account->is_im_enabled
                                                  ? LOGIN_REASON_NONE
                                                  : LOGIN_REASON_NO_ROLE);
    if (result->verdict != AUTH_ACCEPTED)
        session_fail(arg, result->reason);
    else if (!result->account->is_im_enabled)
        session_fail(arg, "The application user needs the role presence-api");
    else
        session_start(arg, JWT_TOKEN_APP_SESSION, result->account, NULL);
}

static void session_login_by_application(struct epas_call *call, struct span name,
                                         const char *key)
{
    struct auth_account user;
    struct login_event event = {
        .protocol = LOGIN_EVENT_EPASSOAP, .peer = &call->http->peer, .name = name};
    if (session_read_key(call, JWT_TOKEN_APP_SESSION, key) != AUTH_ACCEPTED) {
        login_event_report_as(&event,
                              call->session.cause ? call->session.cause : LOGIN_REASON_NO_ROLE);
        session_fail(call, "The app-session-id is not valid");
        return;
    }
    const int rc = auth_account_find(call->view, AUTH_ACCOUNT_LOGIN, name, call->arena, &user);
    struct directory_home home;
    if ((rc == 0 || !user.is_im_enabled) &&
        directory_home_find(call->view, name, call->arena, &home) == DIRECTORY_HOME_PEER) {
        event.account = home.address;
        login_event_report_as(&event, LOGIN_REASON_NOT_HOME);
        session_refer_home(call, &home);
        return;
    }
    auth_account_report_delegated(&event, rc == 1 ? &user : NULL);
    if (rc != 1)
        session_fail(call, "There is no such user");
    else if (user.is_disabled || !user.is_im_enabled)
        session_fail(call, "The user is disabled or not enabled for IM and Presence");
    else
        session_start(call, JWT_TOKEN_SESSION, &user, &call->session.claims);
}

/* Sets the method and the secret. A token may come as the password, as oauth-token or in the
 * Authorization header. */
static void session_read_secret(struct epas_call *call, struct auth_request *request)
{
    const struct xml_node *password = session_child(call, "password");
    const char *type = epas_call_attribute(call, call->envelope.operation, "auth-type");
    const struct span trimmed = span_text(epas_call_text(call, password));
    const struct http_params_authorization header = http_params_authorization_parse(
        http_msg_find(&call->http->message, "authorization"), call->arena);
    /* "eyJ" is how every base64url-encoded JSON header begins. */
    const bool is_token =
        type[0] ? strcmp(type, "USERNAME_PASSWORD") != 0
                : span_has_prefix(trimmed, SPAN("eyJ")) && jwt_token_is_signed(trimmed);
    request->method = AUTH_BEARER;
    if (session_child(call, "oauth-token")) {
        request->secret = span_text(epas_call_text(call, session_child(call, "oauth-token")));
    } else if (trimmed.size == 0 && header.scheme == HTTP_PARAMS_BEARER) {
        request->secret = header.secret;
    } else if (is_token) {
        request->secret = trimmed;
    } else {
        request->method = AUTH_PASSWORD;
        request->secret = password ? xml_node_text(password, call->arena) : SPAN_NONE;
    }
}

void epas_session_login(struct epas_call *call)
{
    struct auth_request request = {
        .name = span_text(epas_call_text(call, session_child(call, "username"))),
        .peer = &call->http->peer,
        .protocol = LOGIN_EVENT_EPASSOAP};
    struct auth_account account;
    xml_builder_attr(&call->out, "cup-version", SPAN(WEB_CONTEXT_API_VERSION));
    if (session_child(call, "app-session-id")) {
        session_login_by_application(
            call, request.name, epas_call_text(call, session_child(call, "app-session-id")));
        return;
    }
    session_read_secret(call, &request);
    request.needs_im = request.method != AUTH_PASSWORD ||
                       auth_account_find(call->view, AUTH_ACCOUNT_APPLICATION, request.name,
                                         call->arena, &account) != 1 ||
                       auth_account_find(call->view, AUTH_ACCOUNT_LOGIN, request.name,
                                         call->arena, &account) != 0;
    if (!request.needs_im)
        request.method = AUTH_APPLICATION;
    request.defers_success = !request.needs_im;
    (void)auth_service_check(
        call->web->auth, &request,
        request.needs_im ? session_user_checked : session_application_checked, call);
}

/* ---- logout, get-onetime-password ------------------------------------------------------- */

static void session_logged_out(struct epas_call *call, struct epas_status status)
{
    xml_builder_attr_number(&call->out, "ret-code", status.code);
    if (status.code != EPAS_OK) {
        session_fail(call, status.text);
        return;
    }
    xml_builder_open(&call->out, "epas:success");
    epas_call_reply(call);
}

void epas_session_logout(struct epas_call *call)
{
    /* Sessions that an application started, and one-time passwords, outlast this key. */
    enum { CHILD_LIFETIME_MAX_S = 30 * 24 * 3600 };
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    const struct jwt_claims *claims = &call->session.claims;
    const bool is_application = call->session.account.directory.user_id == NULL;
    grant_revocation_stage_id(
        &batch, claims->id,
        claims->expires_s + (is_application ? CHILD_LIFETIME_MAX_S : SINGLE_USE_LIFETIME_S));
    epas_call_propose(call, object_batch_command(&batch), session_logged_out);
}

void epas_session_one_time_password(struct epas_call *call)
{
    struct jwt_claims claims = auth_token_derive_claims(
        &call->session.account, JWT_TOKEN_SESSION, &call->session.claims, call->arena);
    const char *password =
        auth_token_issue(auth_service_keyring(call->web->auth), JWT_TOKEN_ONE_TIME, &claims,
                         SINGLE_USE_LIFETIME_S, call->arena);
    if (!password) {
        session_fail(call, "The store cannot be read");
        return;
    }
    xml_builder_open(&call->out, "epas:success");
    xml_builder_leaf(&call->out, "epas:password", password);
    epas_call_reply(call);
}
