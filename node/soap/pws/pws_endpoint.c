/* SPDX-License-Identifier: Apache-2.0 */
#include "node/soap/pws/pws_endpoint.h"

#include "base/net/cidr.h"
#include "base/util/cleanup.h"

enum { PWS_ENDPOINTS_PER_APPLICATION = 100 };

struct pws_entry *pws_endpoint_find(struct pws_call *call, uint32_t id)
{
    struct pws_entry *e = pws_store_find(call->service, PWS_ENDPOINT, id, NULL);
    if (e && strcmp(e->value->application, call->session.application) == 0)
        return e;
    pws_call_fail(call, e ? PWS_FOREIGN_ENDPOINT : PWS_NO_ENDPOINT, NULL);
    return NULL;
}

/* Checks the URL at registration, so that the application gets an early error. Each callback
 * also checks the address that it connects to. */
static const char *pws_endpoint_refusal(const struct pws_call *call)
{
    struct span list = span_text(call->service->settings.pws_callback_networks);
    struct span next = cidr_next(&list);
    struct cidr host, network;
    if (next.size == 0)
        return "Callbacks are disabled: the setting pws.callback_networks is empty";
    if (cidr_parse(pws_request_url_host(call->request.url), &host) < 0)
        return NULL;
    for (; next.size; next = cidr_next(&list))
        if (cidr_parse(next, &network) == 0 && cidr_has(&network, host.bytes))
            return NULL;
    return "The URL's address is outside the networks of the setting pws.callback_networks";
}

static void pws_endpoint_reply(struct pws_call *call)
{
    CLEANUP(strbuf_done) struct strbuf path = {0};
    if (call->request.is_soap) {
        pws_call_begin(call);
        xml_builder_leaf_number(&call->out, "endPointID", call->request.id);
    } else {
        strbuf_printf(&path, "/endpoints/%u", call->request.id);
        httpd_add_header(call->http, "location",
                         span_text(pws_call_url(call->http, path.data)));
    }
    pws_call_reply(call, 201);
}

/* Runs again after each attempt, until no other node has taken the ID. */
static void pws_endpoint_create(struct pws_call *call)
{
    Live__PwsRecord value = LIVE__PWS_RECORD__INIT;
    if (call->uid && pws_store_find(call->service, PWS_ENDPOINT, call->request.id, call->uid)) {
        pws_endpoint_reply(call);
        return;
    }
    if (call->attempt_count++ == PWS_ENDPOINT_ID_ATTEMPTS) {
        pws_call_fail(call, PWS_ENDPOINT_ID_ERROR, NULL);
        return;
    }
    call->uid = value.uid = pws_store_new_uid(call->arena);
    value.application = call->session.application;
    value.session_uid = call->session.uid;
    value.url = arena_text(call->arena, call->request.url);
    call->request.id = pws_store_free_id(call->service, PWS_ENDPOINT);
    (void)pws_store_put(call->service, PWS_ENDPOINT, call->request.id, &value,
                        call->request.expiry_s * UINT64_C(1000));
    pws_call_replicate(call, pws_endpoint_create);
}

static void pws_endpoint_refresh(struct pws_call *call)
{
    const struct pws_entry *e = pws_endpoint_find(call, call->request.id);
    if (!e)
        return;
    if (call->request.url.size && !span_is(call->request.url, e->value->url)) {
        pws_call_fail(call, PWS_URL_IN_UPDATE, NULL);
        return;
    }
    Live__PwsRecord value = *e->value;
    value.session_uid = call->session.uid;
    (void)pws_store_put(call->service, PWS_ENDPOINT, e->id, &value,
                        call->request.expiry_s * UINT64_C(1000));
    pws_call_replicate(call, pws_endpoint_reply);
}

void pws_endpoint_register(struct pws_call *call)
{
    const struct pws_entry *e = NULL;
    size_t count = 0;
    if (call->request.id) {
        pws_endpoint_refresh(call);
        return;
    }
    for (size_t position = 0; (e = pws_store_next(call->service, PWS_ENDPOINT, &position));)
        count += strcmp(e->value->application, call->session.application) == 0;
    const char *refusal = pws_endpoint_refusal(call);
    if (refusal)
        pws_call_fail(call, PWS_BAD_URL, refusal);
    else if (count >= PWS_ENDPOINTS_PER_APPLICATION)
        pws_call_fail(call, PWS_ENDPOINTS_FULL, NULL);
    else
        pws_endpoint_create(call);
}

void pws_endpoint_unregister(struct pws_call *call)
{
    struct pws_entry *endpoint = pws_endpoint_find(call, call->request.id), *e = NULL;
    if (!endpoint)
        return;
    for (size_t position = 0; (e = pws_store_next(call->service, PWS_SUBSCRIPTION, &position));)
        if (strcmp(e->value->endpoint_uid, endpoint->value->uid) == 0)
            pws_store_remove(e);
    pws_store_remove(endpoint);
    pws_call_replicate(call, pws_call_done);
}
