/* SPDX-License-Identifier: Apache-2.0 */
#include "node/soap/pws/pws_session.h"

#include "base/sys/log.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "cluster/ha/redirect.h"
#include "cluster/services/directory/directory_home.h"
#include "cluster/services/grant/grant_revocation.h"
#include "node/soap/pws/pws_presence.h"
#include "proto/http/http_params.h"
#include "replication/commit_send.h"
#include "replication/replica.h"

enum { PWS_SESSIONS_MAX = 500000 };

struct pws_revocation {
    struct pws_service *service;
    struct pws_call *call; /* the logout that waits for it, or NULL */
};

/* ---- Keys ------------------------------------------------------------------------------- */

static enum auth_verdict pws_session_verify(const struct pws_service *service, bool is_user,
                                            struct span key, struct arena *arena,
                                            struct auth_token *ret_token)
{
    const enum auth_verdict verdict = auth_token_verify(
        auth_service_keyring(service->web.auth),
        is_user ? JWT_TOKEN_SESSION : JWT_TOKEN_APP_SESSION, key, arena, ret_token);
    return verdict == AUTH_ACCEPTED && !ret_token->account.is_im_enabled ? AUTH_DISABLED
                                                                         : verdict;
}

bool pws_session_is_revoked(const struct pws_entry *session)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    struct auth_token token;
    const enum auth_verdict verdict =
        pws_session_verify(session->service, session->value->user[0],
                           span_text(session->value->token), &arena, &token);
    return verdict == AUTH_REFUSED || verdict == AUTH_DISABLED;
}

static void pws_session_set(struct pws_call *call, bool is_user,
                            const struct jwt_claims *claims)
{
    struct arena *arena = call->arena;
    call->session.uid = arena_text(arena, span_text(claims->id));
    call->session.application =
        arena_text(arena, span_text(is_user ? claims->application : claims->subject));
    call->session.user = arena_text(arena, span_text(is_user ? claims->subject : ""));
    call->session.session_uid = arena_text(arena, span_text(is_user ? claims->parent_id : ""));
    call->session_expires_s = claims->expires_s;
    call->claims = *claims;
}

static struct pws_entry *pws_session_of(const struct pws_call *call)
{
    return pws_store_find_session(call->service, call->session.application, call->session.user,
                                  call->session.uid);
}

static void pws_session_caught_up(struct record_table_wait *wait)
{
    struct pws_call *call = CONTAINER_OF(wait, struct pws_call, wait);
    if (pws_session_of(call))
        call->next(call);
    else
        pws_call_fail(call, PWS_BAD_KEY,
                      "The session has ended, or is not one of this service");
}

void pws_session_authenticate(struct pws_call *call, void (*next)(struct pws_call *call))
{
    const struct span key = call->request.key;
    struct auth_token token;
    enum auth_verdict verdict =
        pws_session_verify(call->service, true, key, call->arena, &token);
    const bool is_user = verdict != AUTH_REFUSED;
    if (!is_user)
        verdict = pws_session_verify(call->service, false, key, call->arena, &token);
    if (verdict != AUTH_ACCEPTED) {
        pws_call_fail(call,
                      key.size == 0                 ? PWS_NO_KEY
                      : verdict == AUTH_UNAVAILABLE ? PWS_SERVER_ERROR
                                                    : PWS_BAD_KEY,
                      verdict == AUTH_EXPIRED ? "The session has expired" : NULL);
        return;
    }
    pws_session_set(call, is_user, &token.claims);
    if (pws_session_of(call)) {
        next(call);
        return;
    }
    call->next = next;
    call->wait.done = pws_session_caught_up;
    record_table_catch_up(call->service->table, SPAN_NONE, &call->wait);
}

/* ---- Ending ----------------------------------------------------------------------------- */

static void pws_session_revoked(int rc, const Store__Result *result, void *arg)
{
    struct pws_revocation *r = arg;
    (void)result;
    struct pws_service *service = r->service;
    struct pws_call *call = r->call;
    free(r);
    if (rc < 0)
        log_warn("pws: cannot revoke a session key", LOG_RC(rc));
    if (call && rc < 0)
        pws_call_fail(call, PWS_LOGOUT_ERROR, NULL);
    else if (call)
        pws_call_replicate(call, pws_call_done);
    service->proposal_count--;
    pws_service_settle(service);
}

/* Revokes the key for EPASSoap, which does not check the records. */
static void pws_session_revoke(struct pws_service *service, const char *uid, uint64_t expires_s,
                               struct pws_call *call)
{
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    struct pws_revocation *r = mem_zeroed(1, sizeof(*r));
    *r = (struct pws_revocation){

        .service = service, .call = call};
    /* The keys that an application obtained outlast its own by up to one lifetime. */
    grant_revocation_stage_id(&batch, uid,
                              expires_s + service->settings.soap_session_lifetime_ms / 1000);
    service->proposal_count++;
    commit_send_within(service->web.replica, service->web.loop, object_batch_command(&batch),
                       COMMIT_SEND_HTTP_MS, pws_session_revoked, r);
}

void pws_session_end(struct pws_entry *session, void (*done)(void *arg), void *arg)
{
    log_info("pws: session ended", LOG_STR("application", session->value->application),
             LOG_STR("user", session->value->user));
    pws_presence_withdraw(session->service, session->value, done, arg);
    for (struct pws_entry *child = NULL; (child = pws_store_first_child(session));) {
        for (struct pws_entry *e = NULL; (e = pws_store_first_child(child));)
            pws_store_remove(e);
        pws_store_remove(child);
    }
    pws_store_remove(session);
}

void pws_session_terminate(struct pws_entry *session)
{
    pws_session_revoke(session->service, session->value->uid,
                       (monoclock_wall_us() / 1000 + pws_store_left_ms(session)) / 1000, NULL);
    pws_session_end(session, NULL, NULL);
}

static void pws_session_logged_out(void *arg)
{
    struct pws_call *call = arg;
    pws_session_revoke(call->service, call->session.uid, call->session_expires_s, call);
}

void pws_session_logout(struct pws_call *call)
{
    pws_session_end(pws_session_of(call), pws_session_logged_out, call);
}

/* ---- Login ------------------------------------------------------------------------------ */

static void pws_session_reply(struct pws_call *call)
{
    const bool is_soap = call->request.is_soap;
    struct redirect *nodes = arena_zeroed(call->arena, sizeof(*nodes));
    const struct redirect_node *backup = NULL;
    struct replica_status status;
    replica_status(call->service->web.replica, &status);
    if (redirect_read(pws_call_view(call), status.node_id, nodes) >= 0)
        backup = redirect_choose(nodes, span_text(call->session.uid), false);
    log_info("pws: logged in", LOG_STR("application", call->session.application),
             LOG_STR("user", call->session.user));
    pws_call_begin(call);
    xml_builder_open(&call->out, is_soap ? "success" : "session");
    if (backup && is_soap)
        xml_builder_attr(&call->out, "backupServer", span_text(backup->address));
    xml_builder_leaf(&call->out, is_soap ? "session-key" : "sessionKey", call->session.token);
    if (backup && !is_soap)
        xml_builder_leaf(&call->out, "backupServer", backup->address);
    pws_call_reply(call, 201);
}

static void pws_session_published(void *arg, int rc, struct span etag)
{
    struct pws_call *call = arg;
    struct pws_entry *session = pws_session_of(call);
    (void)etag;
    if (rc == 0 && session) {
        pws_session_reply(call);
        return;
    }
    if (session)
        pws_session_end(session, NULL, NULL);
    else
        pws_presence_withdraw(call->service, &call->session, NULL, NULL);
    pws_call_fail(call, session ? PWS_LOGIN_ERROR : PWS_LOGGED_IN,
                  session ? "The user has too many publications, or the node is busy" : NULL);
}

static void pws_session_stored(struct pws_call *call)
{
    if (call->session.user[0])
        pws_presence_publish_available(call, pws_session_published);
    else
        pws_session_reply(call);
}

/* An end user's session is a child of the application's, which is in call->session. */
static void pws_session_start(struct pws_call *call, const struct auth_account *account,
                              bool is_user)
{
    struct pws_service *service = call->service;
    struct jwt_claims claims = auth_token_derive_claims(
        account, JWT_TOKEN_APP_SESSION, is_user ? &call->claims : NULL, call->arena);
    if (service->session_count >= PWS_SESSIONS_MAX) {
        pws_call_fail(call, PWS_OVERLOADED, "The cluster has 500,000 sessions");
        return;
    }
    const char *key =
        auth_token_issue(auth_service_keyring(service->web.auth),
                         is_user ? JWT_TOKEN_SESSION : JWT_TOKEN_APP_SESSION, &claims,
                         service->settings.soap_session_lifetime_ms / 1000, call->arena);
    if (!key) {
        pws_call_fail(call, PWS_LOGIN_ERROR, "The cluster has no key for sessions yet");
        return;
    }
    pws_session_set(call, is_user, &claims);
    call->session.token = arena_text(call->arena, span_text(key));
    (void)pws_store_put(service, PWS_SESSION, 0, &call->session,
                        service->settings.soap_session_lifetime_ms);
    pws_call_replicate(call, pws_session_stored);
}

static void pws_session_password_checked(const struct auth_result *result, void *arg)
{
    struct pws_call *call = arg;
    if (result->verdict == AUTH_ACCEPTED)
        login_event_report_as(&result->event, result->account->is_im_enabled
                                                  ? LOGIN_REASON_NONE
                                                  : LOGIN_REASON_NO_ROLE);
    if (result->verdict == AUTH_THROTTLED)
        pws_call_fail(call, PWS_THROTTLED, result->reason);
    else if (result->verdict != AUTH_ACCEPTED)
        pws_call_fail(call,
                      result->verdict == AUTH_UNAVAILABLE ? PWS_LOGIN_ERROR : PWS_LOGIN_FAILED,
                      result->reason);
    else if (!result->account->is_im_enabled)
        pws_call_fail(call, PWS_LOGIN_FAILED,
                      "The application user needs the role presence-api");
    else if (pws_call_admit(call, result->account->name))
        pws_session_start(call, result->account, false);
}

void pws_session_login_application(struct pws_call *call)
{
    const struct auth_request request = {.method = AUTH_APPLICATION,
                                         .name = call->request.user,
                                         .secret = call->request.password,
                                         .peer = &call->http->peer,
                                         .protocol = LOGIN_EVENT_PWS,
                                         .defers_success = true};
    (void)auth_service_check(call->service->web.auth, &request, pws_session_password_checked,
                             call);
}

/* Another session of the application has logged the user in. Both share that user session, so
 * that one program can read the subscriptions that another has made. */
static void pws_session_share(struct pws_call *call, const struct pws_entry *session)
{
    call->session.uid = arena_text(call->arena, span_text(session->value->uid));
    call->session.user = arena_text(call->arena, span_text(session->value->user));
    call->session.token = arena_text(call->arena, span_text(session->value->token));
    pws_session_reply(call);
}

static void pws_session_redirect(struct pws_call *call, const struct directory_home *home)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    const struct directory_home_servers servers =
        directory_home_servers(home, DIRECTORY_HOME_PWS);
    if (!home->is_reachable || servers.count == 0) {
        pws_call_fail(call, PWS_OVERLOADED, directory_home_text(home, call->arena));
        return;
    }
    const char *host = servers.at[0].host;
    pws_call_begin(call);
    if (!call->request.is_soap) {
        strbuf_printf(&text, strchr(host, ':') ? "https://[%s]" : "https://%s", host);
        strbuf_printf(&text, ":%u" PWS_REQUEST_PATH "/users/", servers.at[0].port);
        http_params_encode(&text, call->request.user);
        strbuf_add_text(&text, call->request.is_forced ? "/session" : "/sessions");
        httpd_add_header(call->http, "location", strbuf_span(&text));
        xml_builder_open(&call->out, "session");
    }
    xml_builder_open(&call->out, "redirect");
    xml_builder_attr(&call->out, "primaryServer", span_text(host));
    if (servers.count > 1)
        xml_builder_attr(&call->out, "backupServer", span_text(servers.at[1].host));
    pws_call_reply(call, 307);
}

void pws_session_login_user(struct pws_call *call)
{
    struct auth_account user;
    struct directory_home home;
    const int rc = auth_account_find(pws_call_view(call), AUTH_ACCOUNT_LOGIN,
                                     call->request.user, call->arena, &user);
    struct login_event event = {
        .protocol = LOGIN_EVENT_PWS, .peer = &call->http->peer, .name = call->request.user};
    if (!user.is_im_enabled && directory_home_find(pws_call_view(call), call->request.user,
                                                   call->arena, &home) == DIRECTORY_HOME_PEER) {
        pws_session_redirect(call, &home);
        return;
    }
    if (rc >= 0)
        auth_account_report_delegated(&event, rc == 1 ? &user : NULL);
    if (rc != 1) {
        pws_call_fail(call, rc < 0 ? PWS_LOGIN_ERROR : PWS_BAD_USER, NULL);
        return;
    }
    if (user.is_disabled || !user.is_im_enabled) {
        pws_call_fail(call, PWS_LOGIN_FAILED,
                      "The user is disabled or not enabled for IM and Presence");
        return;
    }
    struct pws_entry *former =
        pws_store_find_session(call->service, call->session.application, user.name, NULL);
    if (former && !call->request.is_forced && !pws_session_is_revoked(former)) {
        if (strcmp(former->value->session_uid, call->session.uid) == 0)
            pws_call_fail(call, PWS_LOGGED_IN, NULL);
        else
            pws_session_share(call, former);
        return;
    }
    if (former)
        pws_session_terminate(former);
    pws_session_start(call, &user, true);
}
