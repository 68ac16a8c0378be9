/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/push/push_provider.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/util/cleanup.h"
#include "base/util/utf8.h"
#include "proto/auth/jwt/jwt_assertion.h"
#include "replication/read/read_archive_id.h"

#define PROVIDER_ALPHANUMERIC "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"

enum {
    PROVIDER_TIMEOUT_MS = 10000,
    PROVIDER_RESPONSE_MAX = 64 << 10,
    PROVIDER_REASON_MAX = 200,
    PROVIDER_ASSERTION_S = 3600,
    PROVIDER_FCM_QUOTA_WAIT_S = 60, /* without a Retry-After header */
    PROVIDER_APNS_TOKEN_MAX = 200,
    PROVIDER_FCM_TOKEN_MAX = 1023,
};

static void provider_release(json_t **value)
{
    json_decref(*value);
}

static char *provider_format(struct arena *arena, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

static char *provider_format(struct arena *arena, const char *format, ...)
{
    char *text = NULL;
    va_list arguments;

    va_start(arguments, format);
    if (vasprintf(&text, format, arguments) < 0)
        abort(); /* out of memory */
    va_end(arguments);
    char *copy = arena_text(arena, span_text(text));
    free(text);
    return copy;
}

static const char *provider_text(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text ? text : "";
}

static bool provider_is_made_of(struct span text, const char *allowed)
{
    for (size_t i = 0; i < text.size; i++)
        if (!text.ptr[i] || !strchr(allowed, text.ptr[i]))
            return false;
    return text.size > 0;
}

static bool provider_is_name(const char *text)
{
    return provider_is_made_of(span_text(text), PROVIDER_ALPHANUMERIC ".-_:");
}

static bool provider_is_https(const char *url)
{
    return span_has_prefix(span_text(url), SPAN("https://"));
}

static bool provider_has_key(const char *pem, const char *algorithm)
{
    return span_is(span_text(jwt_assertion_algorithm(span_text(pem))), algorithm);
}

/* ---- Configuration ---------------------------------------------------------------------- */

const char *push_provider_fault(const Admin__PushApp *app)
{
    if (app->url[0] && !provider_is_https(app->url))
        return "url must start with https://";
    if (app->ca_certificate[0] && (!strstr(app->ca_certificate, "BEGIN CERTIFICATE") ||
                                   strstr(app->ca_certificate, "PRIVATE KEY")))
        return "ca_certificate must hold PEM certificates and no key";
    if (push_provider_is_apns(app) && !provider_has_key(app->key, "ES256"))
        return "key is not an APNs signing key (a .p8 file with a P-256 key)";
    if (push_provider_is_apns(app))
        return provider_is_name(app->key_id) && provider_is_name(app->team_id) &&
                       provider_is_name(app->topic)
                   ? NULL
                   : "an APNs app needs key_id, team_id and topic, without blanks";
    CLEANUP(provider_release) json_t *account = json_loads(app->key, 0, NULL);
    return provider_has_key(provider_text(account, "private_key"), "RS256") &&
                   provider_is_name(provider_text(account, "project_id")) &&
                   provider_text(account, "client_email")[0] &&
                   provider_is_https(provider_text(account, "token_uri"))
               ? NULL
               : "key is not a service account's JSON key with private_key, project_id, "
                 "client_email and token_uri";
}

bool push_provider_is_token(const Admin__PushApp *app, struct span token)
{
    return push_provider_is_apns(app)
               ? token.size <= PROVIDER_APNS_TOKEN_MAX &&
                     provider_is_made_of(token, "0123456789abcdefABCDEF")
               : token.size <= PROVIDER_FCM_TOKEN_MAX &&
                     provider_is_made_of(token, PROVIDER_ALPHANUMERIC ".-_:");
}

/* ---- Requests --------------------------------------------------------------------------- */

static struct http_client_request provider_request_for(const Admin__PushApp *app)
{
    return (struct http_client_request){.ca = span_text(app->ca_certificate),
                                        .keeps_connection = true,
                                        .prefers_http2 = true,
                                        .timeout_ms = PROVIDER_TIMEOUT_MS,
                                        .response_max = PROVIDER_RESPONSE_MAX};
}

const char *push_provider_log_in(const Admin__PushApp *app, uint64_t now_s, struct arena *arena,
                                 struct http_client_request *ret_request)
{
    CLEANUP(strbuf_wipe) struct strbuf jws = {0};
    CLEANUP(provider_release) json_t *claims = NULL;

    *ret_request = provider_request_for(app);
    if (push_provider_is_apns(app)) {
        claims = json_pack("{s:s,s:I}", "iss", app->team_id, "iat", (json_int_t)now_s);
        return jwt_assertion_sign(span_text(app->key), app->key_id, claims, &jws)
                   ? arena_text(arena, strbuf_span(&jws))
                   : NULL;
    }
    CLEANUP(provider_release) json_t *account = json_loads(app->key, 0, NULL);
    const char *url = provider_text(account, "token_uri");
    claims =
        json_pack("{s:s,s:s,s:s,s:I,s:I}", "iss", provider_text(account, "client_email"),
                  "scope", "https://www.googleapis.com/auth/firebase.messaging", "aud", url,
                  "iat", (json_int_t)now_s, "exp", (json_int_t)now_s + PROVIDER_ASSERTION_S);
    if (!jwt_assertion_sign(span_text(provider_text(account, "private_key")),
                            provider_text(account, "private_key_id"), claims, &jws))
        return NULL;
    ret_request->url = arena_text(arena, span_text(url));
    ret_request->body = span_text(provider_format(
        arena,
        "grant_type=urn%%3Aietf%%3Aparams%%3Aoauth%%3Agrant-type%%3Ajwt-bearer&assertion=%s",
        jws.data));
    return NULL;
}

struct http_client_request push_provider_request(const Admin__PushApp *app, const char *bearer,
                                                 const struct push_provider_message *m,
                                                 struct arena *arena)
{
    enum { HEADERS_MAX = 8 };
    struct http_client_request request = provider_request_for(app);
    const char **headers = arena_zeroed(arena, HEADERS_MAX * sizeof(*headers));
    const char *id = read_archive_id_text(arena, m->archive_tag, m->index).ptr;
    CLEANUP(provider_release) json_t *payload = NULL;

    headers[0] = provider_format(arena, "Authorization: Bearer %s", bearer);
    headers[1] = "Content-Type: application/json";
    if (push_provider_is_apns(app)) {
        request.url = provider_format(arena, "%s/3/device/%s",
                                      app->url[0]    ? app->url
                                      : app->sandbox ? "https://api.sandbox.push.apple.com"
                                                     : "https://api.push.apple.com",
                                      m->token);
        headers[2] = provider_format(arena, "apns-topic: %s", app->topic);
        headers[3] = "apns-push-type: alert";
        headers[4] = "apns-priority: 10";
        headers[5] = provider_format(arena, "apns-collapse-id: %s", id);
        headers[6] = provider_format(arena, "apns-expiration: %" PRIu64, m->now_s + m->ttl_s);
        payload = json_pack("{s:{s:{s:s*,s:s},s:s,s:i},s:s,s:s}", "aps", "alert", "title",
                            m->sender, "body", m->text ? m->text : m->alert_text, "sound",
                            "default", "mutable-content", 1, "stanza_id", id, "type", m->type);
    } else {
        CLEANUP(provider_release) json_t *account = json_loads(app->key, 0, NULL);
        request.url = provider_format(arena, "%s/v1/projects/%s/messages:send",
                                      app->url[0] ? app->url : "https://fcm.googleapis.com",
                                      provider_text(account, "project_id"));
        payload = json_pack("{s:{s:s,s:{s:s,s:s,s:s*,s:s*},s:{s:s,s:s}}}", "message", "token",
                            m->token, "data", "stanza_id", id, "type", m->type, "sender",
                            m->sender, "text", m->text, "android", "priority", "HIGH", "ttl",
                            provider_format(arena, "%" PRIu32 "s", m->ttl_s));
    }
    char *body = json_dumps(payload, JSON_COMPACT);
    request.headers = headers;
    request.body = span_text(arena_text(arena, span_text(body ? body : "{}")));
    free(body);
    return request;
}

/* ---- Responses -------------------------------------------------------------------------- */

static json_t *provider_body(const struct http_client_response *response)
{
    return response->body.size ? json_loadb(response->body.ptr, response->body.size, 0, NULL)
                               : NULL;
}

static struct push_provider_result provider_failure(const struct http_client_response *response,
                                                    const char *reason, struct arena *arena)
{
    const struct span shown = utf8_cut(span_text(reason), PROVIDER_REASON_MAX);

    return (struct push_provider_result){
        .verdict = PUSH_PROVIDER_RETRY_APP,
        .wait_s = response->retry_after_s,
        .error =
            response->outcome == HTTP_CLIENT_ANSWERED
                ? provider_format(arena, "HTTP %d %.*s", response->status, SPAN_ARG(shown))
                : arena_text(arena, utf8_cut(span_text(response->error), PROVIDER_REASON_MAX))};
}

struct push_provider_result
push_provider_read_login(const struct http_client_response *response, struct arena *arena)
{
    CLEANUP(provider_release) json_t *body = provider_body(response);
    const char *bearer = provider_text(body, "access_token");
    const json_int_t valid_s = json_integer_value(json_object_get(body, "expires_in"));

    if (response->status == 200 && valid_s > 0 &&
        provider_is_made_of(span_text(bearer), PROVIDER_ALPHANUMERIC "-._~+/="))
        return (struct push_provider_result){.bearer = arena_text(arena, span_text(bearer)),
                                             .valid_s = valid_s < PROVIDER_ASSERTION_S
                                                            ? (uint32_t)valid_s
                                                            : PROVIDER_ASSERTION_S};
    return provider_failure(response,
                            provider_format(arena, "from the token endpoint: %s %s",
                                            provider_text(body, "error"),
                                            provider_text(body, "error_description")),
                            arena);
}

/* FCM's error code, or "BAD_TOKEN" if the invalid argument is the device token. */
static const char *provider_fcm_reason(const json_t *error)
{
    const json_t *details = json_object_get(error, "details");
    const char *reason = provider_text(error, "status");

    for (size_t i = 0; i < json_array_size(details); i++) {
        const json_t *detail = json_array_get(details, i);
        const json_t *violation = json_array_get(json_object_get(detail, "fieldViolations"), 0);
        if (strcmp(provider_text(violation, "field"), "message.token") == 0)
            return "BAD_TOKEN";
        if (provider_text(detail, "errorCode")[0])
            reason = provider_text(detail, "errorCode");
    }
    return strstr(provider_text(error, "message"), "not a valid FCM registration token")
               ? "BAD_TOKEN"
               : reason;
}

struct push_provider_result
push_provider_read_response(bool is_apns, const struct http_client_response *response,
                            struct arena *arena)
{
    static const struct {
        bool is_apns;
        int status;
        const char *reason; /* NULL: any */
        enum push_provider_verdict verdict;
    } rules[] = {
        {true, 410, NULL, PUSH_PROVIDER_DEAD_TOKEN},
        {true, 400, "BadDeviceToken", PUSH_PROVIDER_DEAD_TOKEN},
        {true, 400, "IdleTimeout", PUSH_PROVIDER_RETRY_DEVICE},
        {true, 403, "ExpiredProviderToken", PUSH_PROVIDER_RENEW_BEARER},
        {true, 403, NULL, PUSH_PROVIDER_RETRY_APP},
        {true, 429, "TooManyRequests", PUSH_PROVIDER_RETRY_DEVICE},
        {true, 429, "TooManyProviderTokenUpdates", PUSH_PROVIDER_RETRY_APP},
        {false, 404, "UNREGISTERED", PUSH_PROVIDER_DEAD_TOKEN},
        {false, 400, "BAD_TOKEN", PUSH_PROVIDER_DEAD_TOKEN},
        {false, 401, "THIRD_PARTY_AUTH_ERROR", PUSH_PROVIDER_REFUSED},
        {false, 401, NULL, PUSH_PROVIDER_RENEW_BEARER},
    };
    CLEANUP(provider_release) json_t *body = provider_body(response);
    const int status = response->outcome == HTTP_CLIENT_ANSWERED ? response->status : 0;
    const char *reason = is_apns ? provider_text(body, "reason")
                                 : provider_fcm_reason(json_object_get(body, "error"));

    if (status == 200)
        return (struct push_provider_result){.verdict = PUSH_PROVIDER_SENT, .error = ""};
    struct push_provider_result result = provider_failure(response, reason, arena);
    result.is_over_quota = status == 429;
    result.verdict =
        status && status < 500 && status != 429 ? PUSH_PROVIDER_REFUSED : PUSH_PROVIDER_RETRY;
    if (!is_apns && status == 429 && result.wait_s == 0)
        result.wait_s = PROVIDER_FCM_QUOTA_WAIT_S;
    for (size_t i = COUNT_OF(rules); i-- > 0;) /* the first match wins */
        if (rules[i].is_apns == is_apns && rules[i].status == status &&
            (!rules[i].reason || strcmp(rules[i].reason, reason) == 0))
            result.verdict = rules[i].verdict;
    result.is_token_doubtful =
        is_apns && status == 400 && result.verdict == PUSH_PROVIDER_DEAD_TOKEN;
    return result;
}
