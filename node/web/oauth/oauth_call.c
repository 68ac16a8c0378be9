/* SPDX-License-Identifier: Apache-2.0 */
#include "node/web/oauth/oauth_call.h"

#include <strings.h>

#include "base/util/cleanup.h"
#include "cluster/services/edge/edge_policy.h"
#include "cluster/services/grant/grant_revocation.h"
#include "cluster/services/login/login_event.h"
#include "cluster/services/oauth/oauth_keys.h"
#include "cluster/services/object/object_store.h"
#include "proto/http/http_params.h"
#include "proto/rpc/object/kinds_oauth.h"
#include "replication/commit_send.h"
#include "replication/replica.h"

enum { OAUTH_HOST_MAX = 262 }; /* a DNS name and a port */

struct oauth_call *oauth_call_new(struct httpd_request *http)
{
    struct http_msg *message = &http->message;
    struct oauth_call *call = arena_zeroed(&message->arena, sizeof(*call));
    struct web_context *web = http->context;
    *call = (struct oauth_call){.http = http,
                                .web = web,
                                .view = replica_view(web->replica),
                                .arena = &message->arena,
                                .form = span_is(message->method, "POST")
                                            ? strbuf_span(&message->body)
                                            : message->query};
    return call;
}

static int oauth_call_add_json(const char *bytes, size_t size, void *arg)
{
    strbuf_add(arg, span_of(bytes, size));
    return 0;
}

void oauth_call_reply(struct oauth_call *call, int status, json_t *json)
{
    CLEANUP(strbuf_wipe) struct strbuf body = {0};
    (void)json_dump_callback(json, oauth_call_add_json, &body, JSON_COMPACT);
    json_decref(json);
    httpd_add_header(call->http, "pragma", SPAN("no-cache"));               /* RFC 6749, 5.1 */
    httpd_add_header(call->http, "access-control-allow-origin", SPAN("*")); /* no cookies */
    httpd_reply(call->http, status, "application/json", strbuf_span(&body));
}

void oauth_call_fail(struct oauth_call *call, int status, const char *error,
                     const char *description)
{
    if (status == 401)
        httpd_add_header(call->http, "www-authenticate",
                         SPAN("Basic realm=\"presenced\", charset=\"UTF-8\""));
    if (status == 429 || status == 503)
        httpd_add_header(call->http, "retry-after", status == 429 ? SPAN("60") : SPAN("2"));
    oauth_call_reply(call, status,
                     json_pack("{s:s,s:s}", "error", error, "error_description", description));
}

void oauth_call_refuse(struct oauth_call *call, const struct auth_result *result,
                       const char *error)
{
    const int status = (int)auth_service_http_status(result->verdict);
    oauth_call_fail(call, status, status == 401 ? error : "temporarily_unavailable",
                    result->reason);
}

bool oauth_call_is_enabled(struct oauth_call *call)
{
    if (edge_policy_has(&call->http->peer, EDGE_NO_TOKEN)) {
        oauth_call_fail(call, 403, "access_denied", "OAuth is not available from outside");
        return false;
    }
    if (oauth_keys_is_enabled(call->view))
        return true;
    oauth_call_fail(call, 403, "access_denied",
                    "OAuth is disabled: presencectl setting set oauth.enabled true");
    return false;
}

const char *oauth_call_parameter(struct oauth_call *call, const char *name)
{
    struct span value = SPAN_NONE;
    if (http_params_find(call->form, name, call->arena, &value) < 0 && !call->bad_parameter)
        call->bad_parameter = name;
    return value.size ? value.ptr : "";
}

bool oauth_call_find_client(struct oauth_call *call, const char *client_id)
{
    return client_id[0] && OBJECT_READ(call->view, kinds_oauth_client, span_text(client_id),
                                       call->arena, &call->client) == 1;
}

void oauth_call_report_client(struct oauth_call *call, const char *client_id,
                              enum login_reason reason)
{
    CLEANUP(strbuf_done) struct strbuf name = {0};
    const char *uri = oauth_call_parameter(call, "redirect_uri");

    strbuf_printf(&name, "client_id=%s%s%s", client_id, uri[0] ? " redirect_uri=" : "", uri);
    if (client_id[0])
        login_event_report(&(struct login_event){LOGIN_EVENT_OAUTH, reason, &call->http->peer,
                                                 .name = strbuf_span(&name)});
}

/* ---- Client authentication -------------------------------------------------------------- */

static void oauth_call_check_secret(struct oauth_call *call, struct span secret,
                                    auth_service_done_fn done)
{
    const struct auth_request request = {.method = AUTH_CLIENT,
                                         .name = span_text(call->client->name),
                                         .secret = secret,
                                         .peer = &call->http->peer,
                                         .protocol = LOGIN_EVENT_OAUTH};
    (void)auth_service_check(call->web->auth, &request, done, call);
}

static void oauth_call_secret_checked(const struct auth_result *result, void *arg)
{
    struct oauth_call *call = arg;
    if (result->verdict == AUTH_ACCEPTED)
        call->next(call);
    else
        oauth_call_refuse(call, result, "invalid_client");
}

static struct http_params_authorization oauth_call_basic(struct oauth_call *call)
{
    return http_params_authorization_parse(http_msg_find(&call->http->message, "authorization"),
                                           call->arena);
}

/* RFC 6749, 2.3.1: Basic credentials are form-encoded first. Returns the text unchanged if it
 * is not a valid encoding. */
static struct span oauth_call_form_decode(struct oauth_call *call, struct span text)
{
    CLEANUP(strbuf_wipe) struct strbuf form = {0};
    struct span value = SPAN_NONE;
    strbuf_printf(&form, "v=%.*s", SPAN_ARG(text));
    const bool is_encoded = span_index(text, '&') == text.size &&
                            http_params_find(strbuf_span(&form), "v", call->arena, &value) == 1;
    return is_encoded ? value : text;
}

/* Many clients skip the form encoding, so the secret is tried both ways. */
static void oauth_call_basic_checked(const struct auth_result *result, void *arg)
{
    struct oauth_call *call = arg;
    const struct span sent = oauth_call_basic(call).secret;
    const struct span decoded = oauth_call_form_decode(call, sent);
    if (result->verdict == AUTH_REFUSED && !span_equal(sent, decoded))
        oauth_call_check_secret(call, decoded, oauth_call_secret_checked);
    else
        oauth_call_secret_checked(result, call);
}

void oauth_call_authenticate(struct oauth_call *call, void (*next)(struct oauth_call *call))
{
    const struct http_params_authorization basic = oauth_call_basic(call);
    const bool is_basic = basic.scheme == HTTP_PARAMS_BASIC;
    const char *client_id = is_basic ? oauth_call_form_decode(call, basic.user).ptr
                                     : oauth_call_parameter(call, "client_id");
    call->next = next;
    if (!oauth_call_find_client(call, client_id)) {
        oauth_call_report_client(call, client_id, LOGIN_REASON_UNKNOWN_CLIENT);
        oauth_call_fail(call, 401, "invalid_client",
                        "The client_id is missing or not registered");
        return;
    }
    if (!call->client->confidential)
        next(call);
    else if (is_basic)
        oauth_call_check_secret(call, basic.secret, oauth_call_basic_checked);
    else
        oauth_call_check_secret(call, span_text(oauth_call_parameter(call, "client_secret")),
                                oauth_call_secret_checked);
}

/* ---- Writing to the store --------------------------------------------------------------- */

static void oauth_call_committed(int rc, const Store__Result *result, void *arg)
{
    struct oauth_call *call = arg;
    const bool is_applied = rc == 0;
    const bool is_done = is_applied && grant_revocation_is_done(result);
    void (*refused)(struct oauth_call *call) = STEAL(call->refused);
    if (is_done)
        call->next(call);
    else if (is_applied && refused)
        refused(call);
    else
        oauth_call_fail(call, 503, "temporarily_unavailable",
                        "The cluster cannot store the change now; try again");
}

void oauth_call_commit(struct oauth_call *call, struct object_batch *batch,
                       void (*next)(struct oauth_call *call))
{
    call->next = next;
    commit_send_within(call->web->replica, call->web->loop, object_batch_command(batch),
                       COMMIT_SEND_HTTP_MS, oauth_call_committed, call);
}

static const char *oauth_call_origin(struct httpd_request *http)
{
    static const char allowed[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._:[]";
    CLEANUP(strbuf_done) struct strbuf url = {0};
    if (http->public_url)
        return http->public_url;
    const struct span host = arena_copy(&http->message.arena, http->message.authority);
    if (host.size > 0 && host.size <= OAUTH_HOST_MAX && strspn(host.ptr, allowed) == host.size)
        strbuf_printf(&url, "https://%s", host.ptr);
    else
        http_params_origin(&url, "https", http->local_address, http->local_port);
    return arena_text(&http->message.arena, strbuf_span(&url));
}

const char *oauth_call_url(struct httpd_request *http, const char *path)
{
    return arena_printf(&http->message.arena, "%s%.*s%s", oauth_call_origin(http),
                        SPAN_ARG(http->prefix), path);
}

bool oauth_call_is_cross_site(struct oauth_call *call)
{
    const struct span site = http_msg_find(&call->http->message, "sec-fetch-site");
    const struct span origin = http_msg_find(&call->http->message, "origin");
    if (!span_is_none(site))
        return !span_is(site, "same-origin") && !span_is(site, "none");
    return !span_is_none(origin) &&
           strcasecmp(arena_text(call->arena, origin), oauth_call_origin(call->http)) != 0;
}
