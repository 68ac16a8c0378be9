/* SPDX-License-Identifier: Apache-2.0 */
#include "node/web/oauth/oauth_revoke.h"

#include <strings.h>

#include "admin/access/audit_trail.h"
#include "admin/admin_local_call.h"
#include "base/sys/log.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "cluster/services/directory/directory_home.h"
#include "cluster/services/grant/grant_revocation.h"
#include "node/web/oauth/oauth_call.h"
#include "node/web/web_audit.h"

/* ---- One token -------------------------------------------------------------------------- */

static void revoke_token_done(struct oauth_call *call)
{
    oauth_call_reply(call, 200, json_object());
}

static void revoke_token_of_client(struct oauth_call *call)
{
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    struct auth_keyring *keyring = auth_service_keyring(call->web->auth);
    const struct span text = span_text(oauth_call_parameter(call, "token"));
    enum auth_verdict verdict =
        auth_token_verify(keyring, JWT_TOKEN_REFRESH, text, call->arena, &call->token);
    if (verdict == AUTH_REFUSED)
        verdict = auth_token_verify(keyring, JWT_TOKEN_ACCESS, text, call->arena, &call->token);
    if (text.size == 0) {
        oauth_call_fail(call, 400, "invalid_request", "The parameter token is required");
    } else if (verdict == AUTH_UNAVAILABLE) {
        oauth_call_fail(call, 503, "temporarily_unavailable", call->token.reason);
    } else if (verdict == AUTH_REFUSED) {
        revoke_token_done(call); /* RFC 7009, 2.2: an invalid token is not an error */
    } else if (strcasecmp(call->token.claims.client_id, call->client->name) != 0) {
        oauth_call_fail(call, 400, "invalid_grant", "It was issued to another client");
    } else { /* an expired access token too: its refresh token may still be valid */
        grant_revocation_stage_id(&batch, call->token.claims.id, 0);
        oauth_call_commit(call, &batch, revoke_token_done);
    }
}

void oauth_revoke_token(struct httpd_request *request)
{
    struct oauth_call *call = oauth_call_new(request);
    if (oauth_call_is_enabled(call))
        oauth_call_authenticate(call, revoke_token_of_client);
}

/* ---- All tokens of a user --------------------------------------------------------------- */

struct revoke_answer {
    struct message recorded;
    struct oauth_call *call;
    int status;
    const char *error, *description; /* unless the status is 200 */
};

static void revoke_user_answer(struct message *recorded, void *owner)
{
    const struct revoke_answer *answer = CONTAINER_OF(recorded, struct revoke_answer, recorded);
    struct oauth_call *call = answer->call;
    (void)owner;
    if (answer->status != 200) {
        oauth_call_fail(call, answer->status, answer->error, answer->description);
        return;
    }
    const char *client_id = oauth_call_parameter(call, "client_id");
    json_t *clients =
        client_id[0] ? json_pack("[{s:s}]", "client_id", client_id) : json_array();
    oauth_call_reply(call, 200,
                     json_pack("{s:{s:s,s:s,s:o}}", "revoked_tokens", "status", "success",
                               "user_id", call->token.account.directory.user_id,
                               "clientID_tokens", clients));
}

/* Sends the answer, unless that is NULL, once the record is safe. */
static void revoke_user_audit(struct oauth_call *call, enum rpc_status status,
                              const char *reason, const struct revoke_answer *answer)
{
    struct revoke_answer *copy = answer ? arena_zeroed(call->arena, sizeof(*copy)) : NULL;
    struct audit_trail_event event = {.operation = "OAuth/revoke",
                                      .caller =
                                          web_audit_caller(call->http, "application user"),
                                      .field = "user_id",
                                      .value = oauth_call_parameter(call, "user_id"),
                                      .users = status ? NULL : call->token.account.name,
                                      .status = status,
                                      .message = reason};
    if (status != RPC_STATUS_UNAUTHENTICATED)
        event.caller.role = RPC_ROLE_UNSET; /* not rate-limited */
    if (copy) {
        *copy = *answer;
        copy->call = call;
        copy->recorded = web_audit_message(revoke_user_answer);
    }
    admin_local_call_record(call->web->admin, &event, copy ? &copy->recorded : NULL);
}

static void revoke_user_done(struct oauth_call *call)
{
    revoke_user_audit(call, RPC_STATUS_OK, NULL, &(struct revoke_answer){.status = 200});
}

static void revoke_user_checked(const struct auth_result *result, void *arg)
{
    struct oauth_call *call = arg;
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    struct auth_account *user = &call->token.account;
    const struct span user_id = span_text(oauth_call_parameter(call, "user_id"));
    const char *client_id = oauth_call_parameter(call, "client_id");
    if (result->verdict != AUTH_ACCEPTED) {
        if (http_msg_find(&call->http->message, "authorization").size > 0)
            revoke_user_audit(call, RPC_STATUS_UNAUTHENTICATED, result->reason, NULL);
        oauth_call_refuse(call, result, "access_denied");
    } else if (!result->account->has_axl_role) {
        revoke_user_audit(
            call, RPC_STATUS_PERMISSION_DENIED, "the role axl is needed",
            &(struct revoke_answer){.status = 403,
                                    .error = "access_denied",
                                    .description = "The application user needs the role axl"});
    } else if (user_id.size == 0 || call->bad_parameter ||
               strlen(client_id) > OBJECT_TEXT_MAX) {
        oauth_call_fail(call, 400, "invalid_request",
                        "Give user_id, and optionally client_id, once each");
    } else if (auth_account_find(call->view, AUTH_ACCOUNT_LOGIN, user_id, call->arena, user) !=
               1) {
        struct directory_home home;
        const char *elsewhere =
            directory_home_find(call->view, user_id, call->arena, &home) == DIRECTORY_HOME_PEER
                ? directory_home_text(&home, call->arena)
                : NULL;
        revoke_user_audit(call, RPC_STATUS_NOT_FOUND,
                          elsewhere ? elsewhere : "there is no such user",
                          &(struct revoke_answer){
                              .status = 404,
                              .error = "invalid_request",
                              .description = elsewhere ? elsewhere : "There is no such user"});
    } else {
        log_info("oauth: revoking tokens", LOG_STR("user", user->name),
                 LOG_STR("client", client_id), LOG_STR("by", result->user));
        Admin__EndUser names = ADMIN__END_USER__INIT;
        names.address = arena_text(call->arena, span_text(user->name));
        names.name = arena_text(call->arena, span_text(user->directory.user_id));
        names.directory_uri = arena_text(call->arena, span_text(user->directory_uri));
        names.ldap_id = arena_text(call->arena, span_text(user->directory.ldap_id));
        grant_revocation_stage_tokens(&batch, &names, client_id);
        oauth_call_commit(call, &batch, revoke_user_done);
    }
}

void oauth_revoke_user(struct httpd_request *request)
{
    struct oauth_call *call = oauth_call_new(request);
    const struct auth_request login = {
        .method = AUTH_APPLICATION, .peer = &request->peer, .protocol = LOGIN_EVENT_OAUTH};
    if (oauth_call_is_cross_site(call)) { /* CSRF: a browser would add cached credentials */
        oauth_call_fail(call, 403, "access_denied", "The request came from another site");
        return;
    }
    if (call->form.size == 0)
        call->form = request->message.query;
    (void)auth_service_check_header(call->web->auth, &login,
                                    http_msg_find(&request->message, "authorization"),
                                    revoke_user_checked, call);
}
