/* SPDX-License-Identifier: Apache-2.0 */
#include "node/soap/pws/pws_routes.h"

#include "base/util/cleanup.h"
#include "node/soap/pws/pws_endpoint.h"
#include "node/soap/pws/pws_presence.h"
#include "node/soap/pws/pws_session.h"
#include "node/soap/pws/pws_subscription.h"
#include "proto/auth/address.h"
#include "proto/pws/pws_wsdl.h"

enum pws_caller { PWS_ANY_CALLER, PWS_APPLICATION_CALLER, PWS_USER_CALLER };

static const struct {
    void (*handle)(struct pws_call *call);
    enum pws_caller caller;
    bool adds_state;
} pws_handlers[PWS_OPERATIONS] = {
    [PWS_LOGIN] = {pws_session_login_user, PWS_APPLICATION_CALLER, true},
    [PWS_LOGOUT] = {pws_session_logout, PWS_ANY_CALLER, false},
    [PWS_SET_PRESENCE] = {pws_presence_set, PWS_USER_CALLER, true},
    [PWS_POLL] = {pws_presence_poll, PWS_USER_CALLER, false},
    [PWS_FETCH] = {pws_subscription_fetch, PWS_USER_CALLER, false},
    [PWS_REGISTER] = {pws_endpoint_register, PWS_APPLICATION_CALLER, true},
    [PWS_UNREGISTER] = {pws_endpoint_unregister, PWS_APPLICATION_CALLER, false},
    [PWS_SUBSCRIBE] = {pws_subscription_subscribe, PWS_USER_CALLER, true},
    [PWS_UNSUBSCRIBE] = {pws_subscription_unsubscribe, PWS_USER_CALLER, false},
};

static bool pws_routes_prepare_contacts(struct pws_call *call)
{
    for (size_t i = 0; i < call->request.contact_count; i++) {
        struct span *contact = &call->request.contacts[i];
        struct address_text storage;
        struct address address;
        const size_t skipped = span_has_prefix(*contact, SPAN("sip:")) ? strlen("sip:") : 0;
        if (address_parse(span_from(*contact, skipped), &storage, &address) < 0 ||
            !address_is_bare(&address) || address.local.size == 0) {
            CLEANUP(strbuf_done) struct strbuf text = {0};
            strbuf_printf(&text, "The URI of contact %zu is not valid", i + 1);
            pws_call_fail(call, PWS_BAD_CONTACT, text.data);
            return false;
        }
        *contact = arena_copy(call->arena, address_bare(&address));
    }
    return true;
}

/* The user in a REST path must be the caller. */
static bool pws_routes_is_own_path(struct pws_call *call)
{
    const bool is_user = call->session.user[0];
    struct auth_account account;
    if (call->request.operation == PWS_LOGIN || span_is_none(call->request.user))
        return true;
    return auth_account_find(pws_call_view(call),
                             is_user ? AUTH_ACCOUNT_LOGIN : AUTH_ACCOUNT_APPLICATION,
                             call->request.user, call->arena, &account) == 1 &&
           strcmp(account.name, is_user ? call->session.user : call->session.application) == 0;
}

static void pws_routes_authenticated(struct pws_call *call)
{
    const enum pws_operation op = call->request.operation;
    const bool is_user = call->session.user[0];
    if (!pws_call_admit(call, call->session.application))
        return;
    if (pws_handlers[op].caller == (is_user ? PWS_APPLICATION_CALLER : PWS_USER_CALLER))
        pws_call_fail(call, is_user ? PWS_NEEDS_APPLICATION : PWS_NEEDS_USER, NULL);
    else if (!pws_routes_is_own_path(call))
        pws_call_fail(call, PWS_BAD_KEY, "The session key is not that of the user in the path");
    else if (pws_handlers[op].adds_state && record_table_is_congested(call->service->table))
        pws_call_fail(call, PWS_OVERLOADED, NULL);
    else if (pws_routes_prepare_contacts(call))
        pws_handlers[op].handle(call);
}

static enum pws_error pws_routes_read(struct pws_call *call)
{
    struct httpd_request *http = call->http;
    return span_is(http->rest, "soap") && span_is(http->message.method, "POST")
               ? pws_request_read_soap(&http->message, &call->request)
               : pws_request_read_rest(&http->message, http->rest, &call->request);
}

static void pws_routes_serve(struct httpd_request *http)
{
    struct pws_call *call = pws_call_new(http);
    const enum pws_error error = pws_routes_read(call);
    if (!error && call->request.operation == PWS_OPERATIONS) {
        httpd_reply_text(http, 404, "The Presence Web Service has no such method and path");
        return;
    }
    pws_service_refresh(call->service);
    if (error)
        pws_call_fail(call, error, call->request.message);
    else if (call->request.password.size > 0)
        pws_session_login_application(call);
    else
        pws_session_authenticate(call, pws_routes_authenticated);
}

static void pws_routes_refuse_large(struct httpd_request *http)
{
    struct pws_call *call = pws_call_new(http);
    (void)pws_routes_read(call); /* only to find the protocol and the operation */
    pws_call_fail(call, PWS_BAD_BODY, "The body is larger than 1 MiB");
}

static void pws_routes_serve_wsdl(struct httpd_request *http)
{
    CLEANUP(strbuf_done) struct strbuf wsdl = {0};
    pws_wsdl_write(&wsdl, pws_call_url(http, "/soap"));
    httpd_reply(http, 200, "text/xml; charset=utf-8", strbuf_span(&wsdl));
}

#define PWS_ROUTE(method)                                                                      \
    {method, PWS_REQUEST_PATH "/*", pws_routes_serve, PWS_REQUEST_BODY_MAX,                    \
     .too_large = pws_routes_refuse_large}

const struct httpd_route pws_routes[] = {
    {"GET", PWS_REQUEST_PATH "/soap", .handle = pws_routes_serve_wsdl},
    PWS_ROUTE("GET"),
    PWS_ROUTE("POST"),
    PWS_ROUTE("PUT"),
    PWS_ROUTE("DELETE"),
    {0},
};
