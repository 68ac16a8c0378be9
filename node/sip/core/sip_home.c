/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sip/core/sip_home.h"

#include "base/util/cleanup.h"
#include "cluster/services/directory/directory_domain.h"
#include "node/sip/core/sip_target.h"
#include "proto/auth/address.h"
#include "proto/sip/sip_address.h"
#include "replication/replica.h"

static const struct {
    const char *parameter;
    enum directory_home_service service;
} home_transports[SIP_HOP_TRANSPORTS] = {
    [SIP_HOP_UDP] = {"udp", DIRECTORY_HOME_SIP},
    [SIP_HOP_TCP] = {"tcp", DIRECTORY_HOME_SIP},
    [SIP_HOP_TLS] = {"tls", DIRECTORY_HOME_SIPS},
    [SIP_HOP_WSS] = {"ws", DIRECTORY_HOME_SIP_WSS},
};

bool sip_home_find(struct sip_incoming *request, const struct sip_msg_uri *uri,
                   struct directory_home *ret_home)
{
    const struct statedb_view *view = replica_view(request->context->replica);
    struct arena *arena = &request->arena;
    struct span address;

    if (uri->user.size == 0 || sip_address_from_uri(uri, arena, &address) < 0)
        return false;
    const struct span host = address_domain_of(address),
                      name = directory_user_local_part(address);
    int place = directory_home_find(view, address, arena, ret_home);
    if (place != DIRECTORY_HOME_NOBODY || !sip_target_is_own_host(request, host))
        return place == DIRECTORY_HOME_PEER;
    if (request->is_gateway || !directory_domain_is_served(view, host))
        place = directory_home_find(view, name, arena, ret_home);
    if (place == DIRECTORY_HOME_NOBODY && request->is_gateway)
        place = directory_home_of_number(view, name, arena, ret_home);
    return place == DIRECTORY_HOME_PEER;
}

/* A Request-URI with a user keeps its domain, and maddr names the node. */
static void home_add_contact(struct sip_incoming *request, struct directory_home_server at,
                             struct strbuf *out)
{
    CLEANUP(strbuf_done) struct strbuf host = {0};
    const struct sip_msg_uri *uri = &request->message->uri;
    const bool is_sips = uri->scheme == SIP_MSG_SIPS;
    const bool has_user = uri->user.size > 0 && request->message->method != SIP_MSG_REGISTER;

    strbuf_printf(&host, strchr(at.host, ':') ? "[%s]" : "%s", at.host);
    strbuf_add_text(out, is_sips ? "Contact: <sips:" : "Contact: <sip:");
    if (has_user)
        strbuf_printf(out, "%.*s@", SPAN_ARG(uri->user));
    if (has_user &&
        (!sip_target_is_own_host(request, uri->host) ||
         directory_domain_is_served(replica_view(request->context->replica), uri->host)))
        strbuf_printf(out, "%.*s:%u;maddr=%s", SPAN_ARG(uri->host), (unsigned)at.port,
                      host.data);
    else
        strbuf_printf(out, "%s:%u", host.data, (unsigned)at.port);
    if (!is_sips || request->source.transport != SIP_HOP_TLS)
        strbuf_printf(out, ";transport=%s",
                      home_transports[request->source.transport].parameter);
    strbuf_add_byte(out, '>');
}

bool sip_home_redirect(struct sip_incoming *request, const struct sip_msg_uri *uri)
{
    CLEANUP(strbuf_done) struct strbuf contacts = {0};
    struct directory_home home;

    if (!sip_home_find(request, uri, &home))
        return false;
    const struct directory_home_servers servers =
        directory_home_servers(&home, home_transports[request->source.transport].service);
    for (size_t i = 0; home.is_reachable && i < servers.count; i++) {
        home_add_contact(request, servers.at[i], &contacts);
        strbuf_add_text(&contacts, i ? ";q=0.5\r\n" : ";q=1\r\n");
    }
    /* Not 503, which a proxy takes for the failure of this node. */
    const struct sip_incoming_response response = {
        .status = contacts.size ? 302 : 480,
        .warning = directory_home_text(&home, &request->arena),
        .headers = contacts.size ? strbuf_span(&contacts) : SPAN("Retry-After: 30\r\n")};
    sip_incoming_reply(request, &response);
    return true;
}
