/* SPDX-License-Identifier: Apache-2.0 */
#include "node/web/uds/uds_call.h"

#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "cluster/services/config/node_config.h"
#include "proto/http/http_params.h"
#include "proto/rpc/object/object_value.h"
#include "replication/replica.h"

struct uds_call *uds_call_new(struct httpd_request *request, struct web_context *context)
{
    CLEANUP(strbuf_done) struct strbuf base = {0};
    struct uds_call *call = mem_zeroed(1, sizeof(*call));
    call->request = request;
    call->context = context;
    call->arena = &request->message.arena;
    call->view = replica_view(context->replica);
    if (request->public_url)
        strbuf_add_text(&base, request->public_url);
    else
        http_params_origin(&base, "https",
                           node_config_url_host(context->node,
                                                &context->node->listeners.services,
                                                request->local_address),
                           request->local_port);
    strbuf_add_text(&base, UDS_CALL_ROOT);
    call->base = arena_text(call->arena, strbuf_span(&base));
    return call;
}

struct span uds_call_url(struct uds_call *call, const char *path)
{
    return span_text(arena_printf(call->arena, "%s%s", call->base, path));
}

struct span uds_call_user_url(struct uds_call *call, const Admin__EndUser *user,
                              const char *subresource)
{
    CLEANUP(strbuf_done) struct strbuf path = {0};
    strbuf_add_text(&path, "user/");
    http_params_encode(&path, span_text(user->name));
    if (subresource[0])
        strbuf_printf(&path, "/%s", subresource);
    return uds_call_url(call, path.data);
}

void uds_call_begin(struct uds_call *call, const char *root)
{
    const struct http_msg *m = &call->request->message;
    CLEANUP(strbuf_done) struct strbuf path = {0};
    strbuf_add(&path, span_from(m->path, sizeof(UDS_CALL_ROOT) - 1));
    if (m->query.size > 0)
        strbuf_printf(&path, "?%.*s", SPAN_ARG(m->query));
    xml_builder_declaration(&call->out);
    xml_builder_open(&call->out, root);
    xml_builder_attr(&call->out, "uri", uds_call_url(call, strbuf_span(&path).ptr));
    xml_builder_attr(&call->out, "version", SPAN(WEB_CONTEXT_API_VERSION));
}

void uds_call_write_user(struct xml_builder *out, const Admin__EndUser *user)
{
    static const char *const elements[][2] = {
        {"id", "uuid"},
        {"userName", "name"},
        {"firstName", "first_name"},
        {"lastName", "last_name"},
        {"middleName", "middle_name"},
        {"nickName", NULL},
        {"displayName", "display_name"},
        {"phoneNumber", "telephone_number"},
        {"homeNumber", "home_number"},
        {"mobileNumber", "mobile_number"},
        {"email", "mail"},
        {"directoryUri", "directory_uri"},
        {"msUri", NULL},
        {"department", "department"},
        {"manager", "manager"},
        {"title", "title"},
        {"pager", "pager_number"},
    };
    for (size_t i = 0; i < COUNT_OF(elements); i++)
        xml_builder_leaf(out, elements[i][0],
                         elements[i][1] ? object_value_text(user, elements[i][1], 0, NULL)
                                        : "");
}

static void uds_send(struct uds_call *call, int status)
{
    httpd_reply(call->request, status, "application/xml", xml_builder_finish(&call->out));
    xml_builder_done(&call->out);
    admin_local_call_done(&call->inquiry);
    free(call);
}

void uds_call_finish(struct uds_call *call)
{
    uds_send(call, 200);
}

void uds_call_fail(struct uds_call *call, int status, const char *message)
{
    if (status == 401) {
        httpd_add_header(call->request, "www-authenticate",
                         SPAN("Basic realm=\"UDS\", charset=\"UTF-8\""));
        httpd_add_header(call->request, "www-authenticate", SPAN("Bearer realm=\"UDS\""));
    }
    if (status == 429)
        httpd_add_header(call->request, "retry-after", SPAN("1"));
    xml_builder_done(&call->out);
    xml_builder_declaration(&call->out);
    xml_builder_open(&call->out, "error");
    xml_builder_leaf(&call->out, "message", message);
    uds_send(call, status);
}

void uds_call_fail_store(struct uds_call *call)
{
    uds_call_fail(call, 500, "the store cannot be read");
}
