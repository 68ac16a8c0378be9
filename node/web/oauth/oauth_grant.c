/* SPDX-License-Identifier: Apache-2.0 */
#include "node/web/oauth/oauth_grant.h"

#include <strings.h>

#include "base/sys/log.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/edge/edge_policy.h"
#include "cluster/services/grant/grant_revocation.h"
#include "cluster/services/oauth/oauth_scope.h"
#include "node/auth/single_use.h"
#include "node/web/oauth/oauth_call.h"
#include "replication/replica.h"

enum { GRANT_CLOCK_SKEW_S = 300, GRANT_FRESH_BIND_MS = 2000 };

static void grant_refuse(struct oauth_call *call, const char *why)
{
    oauth_call_fail(call, 400, "invalid_grant", why);
}

/* Issues tokens for the verified call->token. generation: of a refresh token that replaces
 * call->token, and expires with it; else 0. */
static void grant_issue(struct oauth_call *call, bool has_refresh_token, uint64_t generation)
{
    struct auth_keyring *keyring = auth_service_keyring(call->web->auth);
    struct jwt_claims claims = auth_token_new_claims(&call->token.account, call->arena);
    struct cluster_settings settings;
    cluster_settings_get(&settings, call->view);
    const uint64_t lifetime_s = settings.oauth_access_token_lifetime_ms / 1000;
    claims.id = call->token.claims.id;
    claims.login_ms = call->token.claims.login_ms;
    claims.login = call->token.claims.login;
    claims.provider = call->token.claims.provider;
    claims.limit = oauth_scope_limit(call->token.claims.scope);
    claims.client_id = call->client->name;
    claims.scope = call->token.claims.scope[0] ? call->token.claims.scope : OAUTH_SCOPE_ALL;
    const char *access =
        auth_token_issue(keyring, JWT_TOKEN_ACCESS, &claims, lifetime_s, call->arena);
    const char *refresh = NULL;
    claims.user_id = claims.directory_uri = claims.ldap_id =
        NULL; /* a refresh token is not encrypted */
    const uint64_t end_s = call->token.claims.expires_s;
    const uint64_t left_s = end_s > claims.issued_s ? end_s - claims.issued_s : 0;
    claims.generation = generation;
    if (has_refresh_token)
        refresh = auth_token_issue(
            keyring, JWT_TOKEN_REFRESH, &claims,
            generation ? left_s : settings.oauth_refresh_token_lifetime_ms / 1000, call->arena);
    if (!access || (has_refresh_token && !refresh)) {
        oauth_call_fail(call, 503, "temporarily_unavailable",
                        "The cluster has no token keys yet");
        return;
    }
    log_info("oauth: token issued", LOG_STR("user", claims.subject),
             LOG_STR("client", claims.client_id));
    oauth_call_reply(call, 200,
                     json_pack("{s:s,s:s,s:I,s:s*,s:s}", "access_token", access, "token_type",
                               "Bearer", "expires_in", (json_int_t)lifetime_s, "refresh_token",
                               refresh, "scope", claims.scope));
}

static void grant_report(const struct oauth_call *call, const char *mechanism,
                         enum login_reason reason, const char *why)
{
    login_event_report(&(struct login_event){.protocol = LOGIN_EVENT_OAUTH,
                                             .reason = reason,
                                             .peer = &call->http->peer,
                                             .account = call->token.account.name,
                                             .mechanism = mechanism,
                                             .why = why});
}

/* Verifies the parameter into call->token, or replies with an error and returns false. */
static bool grant_verify(struct oauth_call *call, const char *name, enum jwt_token_type type)
{
    const char *text = oauth_call_parameter(call, name);
    if (!text[0] || call->bad_parameter) {
        oauth_call_fail(call, 400, "invalid_request",
                        "A parameter is missing, repeated or badly encoded");
        return false;
    }
    const enum auth_verdict verdict =
        auth_token_verify(auth_service_keyring(call->web->auth), type, span_text(text),
                          call->arena, &call->token);
    if (verdict != AUTH_ACCEPTED)
        grant_report(call, name, call->token.cause, call->token.reason);
    if (verdict == AUTH_UNAVAILABLE)
        oauth_call_fail(call, 503, "temporarily_unavailable", call->token.reason);
    else if (verdict != AUTH_ACCEPTED)
        grant_refuse(call, call->token.reason);
    else if (strcasecmp(call->token.claims.client_id, call->client->name) != 0)
        grant_refuse(call, "It was issued to another client");
    else
        return true;
    return false;
}

static void grant_directory_answered(enum ldap_auth_result result, void *arg)
{
    static const struct {
        enum login_reason reason;
        const char *why;
    } refusals[LDAP_AUTH_NOT_CONFIGURED + 1] = {
        [LDAP_AUTH_REJECTED] = {LOGIN_REASON_LDAP_MISSING, "The account is disabled"},
        [LDAP_AUTH_EXPIRED] = {LOGIN_REASON_LDAP_EXPIRED, "The account has expired"},
        [LDAP_AUTH_OUTDATED] = {LOGIN_REASON_TOKEN_REVOKED,
                                "The user's credentials have changed"},
    };
    struct oauth_call *call = arg;
    if (result == LDAP_AUTH_UNSURE) {
        grant_report(call, call->state, LOGIN_REASON_LDAP_UNAVAILABLE, NULL);
        oauth_call_fail(call, 503, "temporarily_unavailable",
                        "An LDAP directory is not available");
        return;
    }
    if (!refusals[result].why) { /* without an answer, the last sync decides */
        call->next(call);
        return;
    }
    grant_report(call, call->state, refusals[result].reason, refusals[result].why);
    grant_refuse(call, refusals[result].why);
}

/* Calls next, unless the user's LDAP directory no longer lets the user in. name: of the
 * parameter with call->token. login_ms: see ldap_auth_lookup(). */
static void grant_ask_directory(struct oauth_call *call, const char *name, uint64_t login_ms,
                                void (*next)(struct oauth_call *call))
{
    const struct ldap_auth_user *user = &call->token.account.directory;
    call->next = next;
    call->state = UNCONST(name);
    if (user->ldap_directory[0])
        (void)ldap_auth_lookup(auth_service_ldap(call->web->auth), call->web->loop, call->view,
                               user, login_ms, grant_directory_answered, call);
    else
        next(call);
}

static void grant_refuse_reuse(struct oauth_call *call)
{
    grant_refuse(call, "The code was already used");
}

static void grant_code_spent(bool is_first, void *arg)
{
    struct oauth_call *call = arg;
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    if (is_first) {
        grant_issue(call, !edge_policy_has(&call->http->peer, EDGE_NO_REFRESH), 0);
        return;
    }
    /* RFC 6749, 4.1.2: the code has leaked, so the tokens from its first use are revoked. */
    grant_revocation_stage_id(&batch, call->token.claims.id, 0);
    oauth_call_commit(call, &batch, grant_refuse_reuse);
}

static void grant_spend_code(struct oauth_call *call)
{
    single_use_spend(auth_service_single_use(call->web->auth), call->token.claims.id,
                     grant_code_spent, call);
}

static void grant_by_code(struct oauth_call *call)
{
    const struct jwt_claims *claims = &call->token.claims;
    const char *redirect_uri = oauth_call_parameter(call, "redirect_uri");
    const struct span verifier = span_text(oauth_call_parameter(call, "code_verifier"));
    if (!grant_verify(call, "code", JWT_TOKEN_CODE))
        return;
    if (claims->redirect_uri[0] && strcmp(claims->redirect_uri, redirect_uri) != 0)
        grant_refuse(call, "The redirect_uri differs from that of the authorization request");
    else if ((claims->code_challenge[0] || verifier.size) &&
             !jwt_token_matches_challenge(verifier, span_text(claims->code_challenge)))
        grant_refuse(call, "The code_verifier does not match the code_challenge");
    else if (call->token.account.uses_ldap && !claims->provider[0] &&
             monoclock_wall_us() / 1000 - claims->login_ms < GRANT_FRESH_BIND_MS)
        grant_spend_code(call); /* the directory has just accepted the password */
    else
        grant_ask_directory(call, "code", 0, grant_spend_code);
}

static void grant_refuse_replay(struct oauth_call *call)
{
    grant_refuse(call, "The refresh token was already used, so its grant is revoked");
}

/* RFC 9700, 4.14.2: two parties have the token, and the legitimate one is unknown. */
static void grant_replayed(struct oauth_call *call)
{
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    log_warn("oauth: refresh token reused", LOG_STR("user", call->token.account.name),
             LOG_STR("client", call->client->name));
    grant_report(call, "refresh_token", LOGIN_REASON_TOKEN_REVOKED,
                 "The token was already used");
    grant_revocation_stage_id(&batch, call->token.claims.id, 0);
    oauth_call_commit(call, &batch, grant_refuse_replay);
}

static void grant_renew(struct oauth_call *call, bool has_refresh_token, uint64_t generation)
{
    grant_report(call, "refresh_token", LOGIN_REASON_NONE, NULL);
    grant_issue(call, has_refresh_token, generation);
}

static void grant_rotated(struct oauth_call *call)
{
    uint64_t generation = 0;
    if (grant_revocation_generation(replica_view(call->web->replica), call->token.claims.id,
                                    &generation) < 0 ||
        generation == 0)
        oauth_call_fail(call, 503, "temporarily_unavailable", "The store cannot be read");
    else
        grant_renew(call, true, generation);
}

static void grant_refresh(struct oauth_call *call)
{
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    const struct jwt_claims *claims = &call->token.claims;
    uint64_t generation = 0;
    if (grant_revocation_generation(call->view, claims->id, &generation) < 0) {
        oauth_call_fail(call, 503, "temporarily_unavailable", "The store cannot be read");
    } else if (generation > claims->generation) { /* also after rotation was turned off */
        grant_replayed(call);
    } else if (call->client->rotate_refresh_tokens) {
        grant_revocation_stage_refresh(&batch, claims->id, claims->generation,
                                       claims->expires_s + GRANT_CLOCK_SKEW_S);
        call->refused = grant_replayed;
        oauth_call_commit(call, &batch, grant_rotated);
    } else {
        grant_renew(call, false, 0);
    }
}

static void grant_by_refresh_token(struct oauth_call *call)
{
    struct cluster_settings settings;
    if (edge_policy_has(&call->http->peer, EDGE_NO_REFRESH)) {
        grant_refuse(call, "Refresh tokens are not accepted from outside");
        return;
    }
    if (!grant_verify(call, "refresh_token", JWT_TOKEN_REFRESH))
        return;
    /* A shorter lifetime also applies to the tokens that were issued before the change. */
    cluster_settings_get(&settings, call->view);
    const struct jwt_claims *claims = &call->token.claims;
    const uint64_t first_s = claims->generation ? claims->login_ms / 1000 : claims->issued_s;
    if (first_s + settings.oauth_refresh_token_lifetime_ms / 1000 <=
        monoclock_wall_us() / 1000000) {
        grant_report(call, "refresh_token", LOGIN_REASON_TOKEN_EXPIRED, NULL);
        grant_refuse(call, "The token has expired");
    } else {
        grant_ask_directory(call, "refresh_token",
                            call->token.account.uses_ldap ? claims->login_ms : 0,
                            grant_refresh);
    }
}

static void grant_dispatch(struct oauth_call *call)
{
    const char *type = oauth_call_parameter(call, "grant_type");
    if (strcmp(type, "authorization_code") == 0)
        grant_by_code(call);
    else if (strcmp(type, "refresh_token") == 0)
        grant_by_refresh_token(call);
    else
        oauth_call_fail(call, 400, type[0] ? "unsupported_grant_type" : "invalid_request",
                        "The grant_type must be authorization_code or refresh_token");
}

void oauth_grant_handle(struct httpd_request *request)
{
    struct oauth_call *call = oauth_call_new(request);
    if (oauth_call_is_enabled(call))
        oauth_call_authenticate(call, grant_dispatch);
}
