/* SPDX-License-Identifier: Apache-2.0 */
#include "node/web/scim/scim_routes.h"

#include "admin/access/access_caller.h"
#include "admin/access/audit_trail.h"
#include "admin/admin_local_call.h"
#include "admin/admin_server.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "base/util/utf8.h"
#include "cluster/services/scim/scim_service.h"
#include "replication/replica.h"

#define SCIM_TOKEN_CALLER "token " /* the holder follows */

enum { SCIM_BODY_MAX = 64 << 10, SCIM_GROUP_BODY_MAX = 4 << 20 };

struct scim_call {
    struct message message; /* to the admin loop, and back */
    struct httpd_request *http;
    struct loop *home;
    struct rpc_caller caller;
    struct scim_request request;
    struct audit_queue_waiter audit;
};

static void scim_reply(struct httpd_request *http, int status, const json_t *document)
{
    CLEANUP(mem_release) char *text = document ? json_dumps(document, JSON_COMPACT) : NULL;

    if (status == 401)
        httpd_add_header(http, "www-authenticate", SPAN("Bearer"));
    if (status == 429 || status == 503)
        httpd_add_header(http, "retry-after", status == 429 ? SPAN("600") : SPAN("5"));
    httpd_reply(http, status, text ? "application/scim+json" : NULL,
                span_text(text ? text : ""));
}

static void scim_refuse(struct httpd_request *http, int status, const char *detail)
{
    struct scim_error error;

    (void)scim_error_set(&error, status, NULL, "%s", detail);
    json_auto_t *document = scim_error_document(&error);
    scim_reply(http, status, document);
}

/* The web loop stops after its last reply, and the admin loop after the web loop. */
static void scim_discarded(struct message *message)
{
    (void)message;
    abort();
}

static void scim_answered(struct message *message, void *owner)
{
    struct scim_call *call = CONTAINER_OF(message, struct scim_call, message);
    struct scim_request *r = &call->request;

    (void)owner;
    if (r->location)
        httpd_add_header(call->http, "location", span_text(r->location));
    scim_reply(call->http, r->status, r->reply);
    scim_request_done(r);
    free(call);
}

/* ---- On the admin loop ------------------------------------------------------------------ */

static void scim_recorded(struct audit_queue_waiter *waiter)
{
    struct scim_call *call = CONTAINER_OF(waiter, struct scim_call, audit);

    call->message.deliver = scim_answered;
    loop_reply(call->home, &call->message);
}

static enum rpc_status scim_audit_status(int status)
{
    static const enum rpc_status codes[] = {
        RPC_STATUS_INVALID_ARGUMENT, RPC_STATUS_PERMISSION_DENIED,  RPC_STATUS_NOT_FOUND,
        RPC_STATUS_ALREADY_EXISTS,   RPC_STATUS_RESOURCE_EXHAUSTED, RPC_STATUS_UNAVAILABLE};

    for (size_t i = 0; i < COUNT_OF(codes); i++)
        if (rpc_status_http((int)codes[i]) == status)
            return codes[i];
    return status < 300 ? RPC_STATUS_OK : RPC_STATUS_INVALID_ARGUMENT;
}

static void scim_served(struct scim_request *r)
{
    struct scim_call *call = CONTAINER_OF(r, struct scim_call, request);

    if (r->error.status)
        scim_request_remark(r, "%s", r->error.detail);
    const struct audit_trail_event event = {.operation = r->operation,
                                            .caller = call->caller,
                                            .field = r->subject ? "name" : NULL,
                                            .value = r->subject,
                                            .users = r->users.data,
                                            .status = scim_audit_status(r->status),
                                            .message = r->remarks.data};
    call->audit.done = scim_recorded;
    if (!r->operation || !audit_trail_add_event(r->services, &event) ||
        !audit_trail_wait(r->services, &call->audit))
        scim_recorded(&call->audit);
}

static void scim_arrived(struct message *message, void *owner)
{
    (void)owner;
    scim_service_begin(&CONTAINER_OF(message, struct scim_call, message)->request);
}

/* ---- Requests --------------------------------------------------------------------------- */

/* Replies and returns false unless the request has a token with the role scim. */
static bool scim_identify(struct httpd_request *http, struct rpc_caller *caller)
{
    const struct web_context *web = http->context;

    if (http->public_url && !scim_service_is_public(replica_view(web->replica))) {
        scim_refuse(http, 404, "SCIM is not served at the public URL");
        return false;
    }
    admin_local_call_set_address(caller, &http->peer);
    access_caller_identify(admin_server_services(web->admin), NULL, NULL, &http->message,
                           caller);
    /* The answer does not tell whether the token is valid elsewhere. */
    if (caller->role != RPC_ROLE_SCIM)
        scim_refuse(http, 401, "a valid API token with the role scim is required");
    return caller->role == RPC_ROLE_SCIM;
}

static char *scim_base_url(struct httpd_request *http)
{
    CLEANUP(strbuf_done) struct strbuf url = {0};

    if (http->public_url)
        strbuf_add_text(&url, http->public_url);
    else
        strbuf_printf(&url, "https://%.*s", SPAN_ARG(span_first(http->message.authority, 300)));
    strbuf_add_text(&url, KINDS_SCIM_PATH);
    char *text = arena_text(&http->message.arena, strbuf_span(&url));
    utf8_repair(text);
    return text;
}

static void scim_handle(struct httpd_request *http)
{
    static const char *const methods[] = {"GET", "POST", "PUT", "PATCH", "DELETE"};
    const struct web_context *web = http->context;
    struct rpc_caller caller = {0};
    enum scim_request_method method = SCIM_REQUEST_GET;

    if (!scim_identify(http, &caller))
        return;
    while (method < SCIM_REQUEST_DELETE && strcmp(methods[method], http->route->method) != 0)
        method++;
    struct scim_call *call = mem_zeroed(1, sizeof(*call));
    *call = (struct scim_call){
        .message = {.deliver = scim_arrived, .discard = scim_discarded},
        .http = http,
        .home = web->loop,
        .caller = caller,
        .request = {.services = admin_server_services(web->admin),
                    .method = method,
                    .path = span_from(http->message.path, sizeof(KINDS_SCIM_PATH)),
                    .query = http->message.query,
                    .body = strbuf_span(&http->message.body),
                    .base_url = scim_base_url(http),
                    .source_name = call->caller.name + strlen(SCIM_TOKEN_CALLER),
                    .is_public = http->public_url != NULL,
                    .done = scim_served}};
    if (loop_post(admin_server_loop(web->admin), &call->message) < 0) {
        free(call);
        scim_refuse(http, 503, "the node is busy; repeat the request");
    }
}

static void scim_too_large(struct httpd_request *http)
{
    struct rpc_caller caller = {0};

    if (scim_identify(http, &caller))
        scim_refuse(http, 413, "a body has at most 64 KiB, and for a group 4 MiB");
}

static void scim_overloaded(struct httpd_request *http)
{
    scim_refuse(http, 503, "too many large requests at once; repeat the request");
}

#define SCIM_ROUTE(method, path, body_max)                                                     \
    {method, KINDS_SCIM_PATH path, scim_handle, body_max, scim_too_large, scim_overloaded, NULL}

static const struct httpd_route scim_routes[] = {
    SCIM_ROUTE("POST", "/Groups*", SCIM_GROUP_BODY_MAX),
    SCIM_ROUTE("PUT", "/Groups/*", SCIM_GROUP_BODY_MAX),
    SCIM_ROUTE("PATCH", "/Groups/*", SCIM_GROUP_BODY_MAX),
    SCIM_ROUTE("GET", "/*", 0),
    SCIM_ROUTE("POST", "/*", SCIM_BODY_MAX),
    SCIM_ROUTE("PUT", "/*", SCIM_BODY_MAX),
    SCIM_ROUTE("PATCH", "/*", SCIM_BODY_MAX),
    SCIM_ROUTE("DELETE", "/*", 0),
    {0},
};

const struct web_service scim_routes_service = {.name = "scim", .routes = scim_routes};
