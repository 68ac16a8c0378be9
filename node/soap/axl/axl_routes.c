/* SPDX-License-Identifier: Apache-2.0 */
#include "node/soap/axl/axl_routes.h"

#include <stdio.h>

#include "base/event/pool.h"
#include "base/util/mem.h"
#include "cluster/services/directory/directory_appuser.h"
#include "node/auth/auth_service.h"
#include "node/soap/axl/axl_access.h"
#include "node/soap/axl/axl_action.h"
#include "node/soap/axl/axl_group.h"
#include "node/soap/axl/axl_ils.h"
#include "node/soap/axl/axl_line.h"
#include "node/soap/axl/axl_object.h"
#include "node/soap/axl/axl_parameter.h"
#include "node/soap/axl/axl_presence.h"
#include "node/soap/axl/axl_server.h"
#include "node/soap/axl/axl_sql.h"
#include "node/web/web_audit.h"

enum {
    AXL_BODY_MAX = 1 << 20,
    AXL_ARGUMENTS_MAX = 256,
    AXL_SQL_QUEUE_MAX = 64, /* a quarter for each caller */
};

struct axl_service {
    struct web_context *context;
    struct pool *sql_pool; /* separate, so that no query delays a password check */
};

static void axl_dispatch(struct axl_call *call)
{
    static const struct axl_operation *const tables[] = {
        axl_action_operations, axl_group_operations, axl_parameter_operations,
        axl_server_operations, axl_sql_operations,   axl_ils_operations,
        axl_access_operations, axl_line_operations,  axl_presence_operations};
    const struct xml_node *operation = call->arguments;
    if (!span_has_prefix(operation->ns, SPAN(AXL_CALL_NS_PREFIX))) {
        (void)axl_call_fail(call, AXL_UNKNOWN_REQUEST,
                            "the operation must be in the namespace " AXL_CALL_NS_PREFIX
                            "VERSION");
        return;
    }
    if (xml_node_child_count(operation) > AXL_ARGUMENTS_MAX) {
        (void)axl_call_fail(call, AXL_INVALID_VALUE, "more than %d tags", AXL_ARGUMENTS_MAX);
        return;
    }
    for (size_t i = 0; i < COUNT_OF(tables); i++)
        for (const struct axl_operation *o = tables[i]; o->name; o++)
            if (span_is(operation->name, o->name)) {
                o->run(call);
                return;
            }
    if (!axl_object_run(call))
        (void)axl_call_fail(call, AXL_UNKNOWN_REQUEST, "the operation %s is not supported",
                            operation->name.ptr);
}

static enum rpc_role axl_role_of(const struct axl_call *call, const char *name)
{
    Admin__AppUser *user = NULL;
    if (OBJECT_READ(axl_call_view(call), kinds_directory_app_user, span_text(name), call->arena,
                    &user) != 1)
        return RPC_ROLE_UNSET;
    if (directory_appuser_has_role(user, "axl"))
        return RPC_ROLE_ADMIN;
    return directory_appuser_has_role(user, "axl-read-only") ? RPC_ROLE_VIEWER : RPC_ROLE_UNSET;
}

static void axl_authenticated(const struct auth_result *result, void *arg)
{
    struct axl_call *call = arg;
    struct httpd_request *request = call->request;
    struct rpc_caller *caller = &call->inquiry.caller;
    *caller = web_audit_caller(request, "AXL user");
    if (result->verdict != AUTH_ACCEPTED) {
        const int status = (int)auth_service_http_status(result->verdict);
        /* A request without credentials only asks for the challenge. */
        if (status == 401 && http_msg_find(&request->message, "authorization").size > 0)
            call->audited_operation = "AXL/login";
        if (status == 401)
            httpd_add_header(request, "www-authenticate",
                             SPAN("Basic realm=\"AXL\", charset=\"UTF-8\""));
        axl_call_refuse(call, status, result->reason);
        return;
    }
    caller->role = axl_role_of(call, result->user);
    login_event_report_as(&result->event, caller->role == RPC_ROLE_UNSET ? LOGIN_REASON_NO_ROLE
                                                                         : LOGIN_REASON_NONE);
    (void)snprintf(caller->name, sizeof(caller->name), "AXL user %s", result->user);
    if (caller->role == RPC_ROLE_UNSET) {
        call->audited_operation = "AXL/login";
        axl_call_refuse(call, 403, "this application user has no AXL role");
    } else if (!span_is(request->message.method, "POST")) {
        free(call); /* administrators test their credentials with a browser */
        httpd_reply_text(request, 200, "The AXL service is running and accepts POST requests.");
    } else if (soap_envelope_parse(strbuf_span(&request->message.body), SOAP_ENVELOPE_11, NULL,
                                   call->arena, &call->envelope) < 0) {
        (void)axl_call_fail(call, AXL_PARSE_ERROR, "%s", call->envelope.error);
    } else {
        call->arguments = call->envelope.operation;
        axl_dispatch(call);
    }
}

static void axl_handle(struct httpd_request *request)
{
    const struct axl_service *service = request->context;
    struct axl_call *call = axl_call_new(request, service->context);
    const struct auth_request check = {.method = AUTH_APPLICATION,
                                       .peer = &request->peer,
                                       .protocol = LOGIN_EVENT_AXL,
                                       .defers_success = true};
    call->sql_pool = service->sql_pool;
    (void)auth_service_check_header(service->context->auth, &check,
                                    http_msg_find(&request->message, "authorization"),
                                    axl_authenticated, call);
}

static void axl_too_large(struct httpd_request *request)
{
    const struct axl_service *service = request->context;
    axl_call_refuse(axl_call_new(request, service->context), 413,
                    "the request is larger than 1 MiB");
}

static void *axl_open(struct web_context *context)
{
    struct axl_service *service = mem_zeroed(1, sizeof(*service));
    service->context = context;
    if (pool_new(1, AXL_SQL_QUEUE_MAX, &service->sql_pool) < 0)
        abort(); /* no memory or no thread */
    return service;
}

static void axl_close(void *state)
{
    struct axl_service *service = state;
    pool_free(service->sql_pool);
    free(service);
}

static const struct httpd_route axl_route_table[] = {
    {"POST", "/axl", axl_handle, AXL_BODY_MAX, .too_large = axl_too_large},
    {"POST", "/axl/*", axl_handle, AXL_BODY_MAX, .too_large = axl_too_large},
    {.method = "GET", .path = "/axl", .handle = axl_handle},
    {.method = "GET", .path = "/axl/", .handle = axl_handle},
    {0},
};

const struct web_service axl_routes_service = {
    .name = "axl", .routes = axl_route_table, .open = axl_open, .close = axl_close};
