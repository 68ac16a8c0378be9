/* SPDX-License-Identifier: Apache-2.0 */
#include "node/auth/auth_service.h"

#include "base/event/loop.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "cluster/services/credential/credential_policy.h"
#include "node/auth/auth_state.h"
#include "node/auth/credentials.h"
#include "node/auth/single_use.h"
#include "proto/auth/device_secret.h"
#include "proto/http/http_params.h"
#include "replication/replica.h"

enum { AUTH_CACHE_ENTRIES_MAX = 10000, AUTH_NAME_MAX = 2048 };

struct auth_service *auth_service_new(struct credentials *credentials, struct loop *loop)
{
    struct auth_service *s = mem_zeroed(1, sizeof(*s));
    *s = (struct auth_service){
        .shared = credentials,
        .loop = loop,
        .keyring = auth_token_keyring_new(credentials->replica),
        .single_use = single_use_new(credentials->used, credentials->replica, loop),
        .local_cache = plain_cache_new(credentials->plain_key, AUTH_CACHE_ENTRIES_MAX),
        .ldap_cache = plain_cache_new(credentials->plain_key, AUTH_CACHE_ENTRIES_MAX)};
    plain_cache_set_lifetime(s->ldap_cache, AUTH_SERVICE_LDAP_CACHE_MS);
    return s;
}

void auth_service_set_services(struct auth_service *service, struct services_context *services)
{
    service->services = services;
}

struct auth_keyring *auth_service_keyring(struct auth_service *service)
{
    return service->keyring;
}

struct single_use *auth_service_single_use(struct auth_service *service)
{
    return service->single_use;
}

struct ldap_auth *auth_service_ldap(struct auth_service *service)
{
    return service->shared->ldap;
}

static void auth_check_release(struct auth_check *check)
{
    arena_wipe(&check->arena);
    free(check);
}

void auth_service_free(struct auth_service *service)
{
    if (!service)
        return;
    void *check = NULL;
    for (size_t position = 0; hashmap_next(&service->checks, &position, NULL, &check);)
        auth_check_release(check);
    hashmap_done(&service->checks);
    plain_cache_free(service->local_cache);
    plain_cache_free(service->ldap_cache);
    single_use_free(service->single_use);
    auth_token_keyring_free(service->keyring);
    free(service);
}

static void auth_check_free(struct auth_check *check)
{
    struct auth_service *s = check->service;
    (void)hashmap_remove(&s->checks, span_of(&check->number, sizeof(check->number)));
    wheel_cancel(loop_wheel(s->loop), &check->timer);
    if (check->bind)
        ldap_auth_cancel(check->bind);
    s->key_wait_count -= check->key_deadline_ms != 0;
    auth_check_release(check);
}

void auth_service_cancel(struct auth_check *check)
{
    if (!check)
        return;
    check->done = NULL;
    if (!check->is_pinned)
        auth_check_free(check);
}

static void auth_check_answer(struct message *message, void *owner)
{
    struct auth_check *check = CONTAINER_OF(message, struct auth_check, answer);
    (void)owner;
    if (check->done)
        check->done(&check->result, check->arg);
    auth_check_free(check);
}

static void auth_check_discard(struct message *message)
{
    (void)message; /* auth_service_free() releases it */
}

static struct login_event auth_check_event(const struct auth_check *check,
                                           enum login_reason reason, const char *text)
{
    static const char *const mechanisms[] = {[AUTH_PASSWORD] = "password",
                                             [AUTH_BEARER] = "token",
                                             [AUTH_ONE_TIME] = "one-time",
                                             [AUTH_APPLICATION] = "password",
                                             [AUTH_CLIENT] = "client-secret"};
    const struct auth_request *request = &check->request;
    const char *account = check->key.size ? check->key.ptr : check->token.account.name;
    return (struct login_event){.protocol = request->protocol,
                                .reason = reason,
                                .peer = request->peer,
                                .name = request->is_console_code ? SPAN_NONE : request->name,
                                .account = check->has_account ? account : NULL,
                                .mechanism = mechanisms[request->method],
                                .why = text};
}

void auth_service_finish(struct auth_check *check, enum auth_verdict verdict,
                         enum login_reason reason, const char *text)
{
    const struct auth_account *account = &check->token.account;
    const bool is_token =
        check->request.method == AUTH_BEARER || check->request.method == AUTH_ONE_TIME;
    if (verdict != AUTH_ACCEPTED)
        check->result = (struct auth_result){.verdict = verdict, .reason = text};
    else if (account->is_disabled)
        check->result =
            (struct auth_result){AUTH_DISABLED, .reason = "The account is disabled"};
    else if (check->request.needs_im && !account->is_im_enabled)
        check->result = (struct auth_result){
            AUTH_DISABLED, .reason = "The user is not enabled for IM and Presence"};
    else
        check->result = (struct auth_result){.reason = "",
                                             .user = account->name,
                                             .credentials_index = account->credentials_index,
                                             .account = account,
                                             .device_password = check->device_password,
                                             .claims = is_token ? &check->token.claims : NULL};
    if (check->result.verdict == AUTH_DISABLED)
        reason = account->blocker ? account->blocker : LOGIN_REASON_DISABLED;
    check->result.event =
        auth_check_event(check, reason, is_token ? check->result.reason : NULL);
    if (check->home.peer) {
        check->result.home = &check->home;
        check->result.event.account = check->home.address;
    }
    /* A request without credentials only asks for the challenge. */
    if (reason ? check->request.secret.size || check->request.name.size
               : !check->request.defers_success)
        login_event_report(&check->result.event);
    check->is_pinned = true;
    loop_later(check->service->loop, &check->answer);
}

bool auth_service_refer_home(struct auth_check *check, struct span name)
{
    const struct auth_account *account = &check->token.account;
    const struct statedb_view *view = replica_view(check->service->shared->replica);
    const enum auth_method method = check->request.method;
    /* An account without IM may use UDS and OAuth, if its credentials can be checked here. */
    const bool is_usable =
        !check->request.needs_im &&
        (method != AUTH_PASSWORD || account->uses_ldap || account->verifier_kinds);

    if (method == AUTH_APPLICATION || method == AUTH_CLIENT || check->request.is_console_code ||
        (check->has_account && (account->is_im_enabled || is_usable)))
        return false;
    struct auth_penalty *throttle = check->service->shared->penalty;
    const uint64_t now_ms = loop_now_ms(check->service->loop);
    if (directory_home_find(view, name, &check->arena, &check->home) != DIRECTORY_HOME_PEER) {
        credentials_count_unknown(throttle, view, name, &check->peer, now_ms);
        return false;
    }
    if (!credentials_may_refer(throttle, view, &check->peer, now_ms)) {
        check->home = (struct directory_home){0};
        return false;
    }
    auth_service_finish(check, check->home.is_reachable ? AUTH_REFUSED : AUTH_UNAVAILABLE,
                        LOGIN_REASON_NOT_HOME,
                        directory_home_text(&check->home, &check->arena));
    return true;
}

static struct auth_check *auth_check_new(struct auth_service *s,
                                         const struct auth_request *request,
                                         auth_service_done_fn done, void *arg)
{
    struct auth_check *check = mem_zeroed(1, sizeof(*check));
    *check = (struct auth_check){
        .answer = {.deliver = auth_check_answer, .discard = auth_check_discard},
        .service = s,
        .number = ++s->number,
        .done = done,
        .arg = arg,
        .request = *request,
        .timer = {.arg = check}};
    if (request->peer) {
        check->peer = *request->peer;
        check->request.peer = &check->peer;
    } else if (request->xmpp_peer) {
        check->peer = *request->xmpp_peer;
    }
    (void)hashmap_set(&s->checks, span_of(&check->number, sizeof(check->number)), check);
    return check;
}

struct credential_policy_use auth_service_use(const struct auth_check *check)
{
    const struct auth_request *request = &check->request;

    return (struct credential_policy_use){
        .kind = CREDENTIAL_PASSWORD,
        .place = request->xmpp_peer        ? CREDENTIAL_AT_CHAT
                 : request->is_oauth_login ? CREDENTIAL_AT_OAUTH_LOGIN
                                           : CREDENTIAL_AT_SERVICE,
        .peer = request->xmpp_peer || request->peer ? &check->peer : NULL};
}

/* Why the request is forbidden for every account, or NULL. The secret is not checked, so the
 * refusal reveals nothing about it. */
static const char *auth_general_refusal(const struct auth_check *check)
{
    const struct auth_request *request = &check->request;
    struct credential_policy_use use = auth_service_use(check);

    if (request->method == AUTH_PASSWORD)
        use.kind = device_secret_has_prefix(request->secret) ? CREDENTIAL_DEVICE_PASSWORD
                                                             : CREDENTIAL_PASSWORD;
    else if (request->method == AUTH_BEARER)
        use.kind = CREDENTIAL_ACCESS_TOKEN;
    else if (request->method == AUTH_APPLICATION)
        use.kind = CREDENTIAL_APPLICATION;
    else
        return NULL;
    return credential_policy_check(replica_view(check->service->shared->replica), use).text;
}

struct auth_check *auth_service_check(struct auth_service *service,
                                      const struct auth_request *request,
                                      auth_service_done_fn done, void *arg)
{
    struct auth_check *check = auth_check_new(service, request, done, arg);
    const bool is_token = request->method == AUTH_BEARER || request->method == AUTH_ONE_TIME;
    const char *forbidden = auth_general_refusal(check);
    check->request.name = arena_copy(&check->arena, span_first(request->name, AUTH_NAME_MAX));
    if (!is_token && request->name.size && (forbidden || request->secret.size == 0))
        (void)auth_password_find_account(check); /* for the event */
    if (request->secret.size == 0) {
        auth_service_finish(check, AUTH_REFUSED, LOGIN_REASON_BAD_REQUEST,
                            "A password or token is required");
    } else if (forbidden) {
        auth_service_finish(check, AUTH_REFUSED, LOGIN_REASON_NOT_ALLOWED, forbidden);
    } else if (request->secret.size > AUTH_SERVICE_SECRET_MAX ||
               request->name.size > AUTH_NAME_MAX) {
        auth_service_finish(check, AUTH_REFUSED, LOGIN_REASON_BAD_REQUEST,
                            "The name, password or token is too long");
    } else {
        check->request.secret = arena_copy(&check->arena, request->secret);
        (is_token ? auth_bearer_begin : auth_password_begin)(check);
    }
    return check;
}

struct auth_check *auth_service_check_header(struct auth_service *service,
                                             const struct auth_request *request,
                                             struct span authorization,
                                             auth_service_done_fn done, void *arg)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    const struct http_params_authorization header =
        http_params_authorization_parse(authorization, &arena);
    const bool is_bearer =
        header.scheme == HTTP_PARAMS_BEARER && request->method == AUTH_PASSWORD;
    struct auth_request filled = *request;
    filled.method = is_bearer ? AUTH_BEARER : request->method;
    filled.name = header.user;
    filled.secret = is_bearer || header.scheme == HTTP_PARAMS_BASIC ? header.secret : SPAN_NONE;
    return auth_service_check(service, &filled, done, arg);
}
