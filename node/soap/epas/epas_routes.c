/* SPDX-License-Identifier: Apache-2.0 */
#include "node/soap/epas/epas_routes.h"

#include "base/util/cleanup.h"
#include "node/soap/epas/epas_operations.h"
#include "node/soap/epas/epas_session.h"
#include "node/soap/epas/epas_wsdl.h"
#include "node/web/oauth/oauth_call.h"

#define EPAS_PATH "/EPASSoap/service"

enum { EPAS_BODY_MAX = 256 * 1024 };

static const struct epas_operation *epas_find_operation(const struct xml_node *request)
{
    for (const struct epas_operation *op = epas_operations_table; op->name; op++)
        if (xml_node_is(request, op->name, EPAS_CALL_NS))
            return op;
    return NULL;
}

/* Clients send wrong actions and content types, so dispatch uses only the body's element. */
static void epas_serve_request(struct httpd_request *request)
{
    struct epas_call *call = epas_call_new(request);
    CLEANUP(strbuf_done) struct strbuf text = {0};
    if (soap_envelope_parse(strbuf_span(&request->message.body), SOAP_ENVELOPE_12, EPAS_CALL_NS,
                            call->arena, &call->envelope) < 0) {
        epas_call_fault(call, call->envelope.fault, call->envelope.error);
        return;
    }
    const struct epas_operation *op = epas_find_operation(call->envelope.operation);
    if (!op) {
        strbuf_printf(&text, "Unknown operation {%.*s}%.*s",
                      SPAN_ARG(call->envelope.operation->ns),
                      SPAN_ARG(call->envelope.operation->name));
        epas_call_fault(call, SOAP_ENVELOPE_SENDER, text.data);
        return;
    }
    if (op->access != EPAS_ACCESS_PUBLIC &&
        !epas_session_verify(call, op->access == EPAS_ACCESS_ANY))
        return;
    cluster_settings_get(&call->settings, call->view);
    strbuf_printf(&text, "epas:%s-resp", op->name);
    soap_envelope_begin(&call->out, call->envelope.version);
    xml_builder_open(&call->out, arena_text(call->arena, strbuf_span(&text)));
    xml_builder_attr(&call->out, "xmlns:epas", SPAN(EPAS_CALL_NS));
    op->handle(call);
}

static void epas_refuse_large(struct httpd_request *request)
{
    epas_call_fault(epas_call_new(request), SOAP_ENVELOPE_SENDER,
                    "The request is larger than 256 KiB");
}

static void epas_serve_wsdl(struct httpd_request *request)
{
    CLEANUP(strbuf_done) struct strbuf wsdl = {0};
    epas_wsdl_write(&wsdl, oauth_call_url(request, EPAS_PATH "/latest"));
    httpd_reply(request, 200, "text/xml; charset=utf-8", strbuf_span(&wsdl));
}

/* All versions of the service, such as /v80 and /latest, are the same here. */
static const struct httpd_route epas_routes[] = {
    {"POST", EPAS_PATH, epas_serve_request, EPAS_BODY_MAX, .too_large = epas_refuse_large},
    {"POST", EPAS_PATH "/*", epas_serve_request, EPAS_BODY_MAX, .too_large = epas_refuse_large},
    {"GET", EPAS_PATH, .handle = epas_serve_wsdl},
    {"GET", EPAS_PATH "/*", .handle = epas_serve_wsdl},
    {0},
};

const struct web_service epas_routes_service = {
    .name = "epas", .routes = epas_routes, .is_central_only = true};
