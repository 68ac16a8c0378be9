/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sip/core/sip_target.h"

#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/directory/directory_domain.h"
#include "cluster/services/object/object_store.h"
#include "cluster/services/telephony/phone/phone_users.h"
#include "proto/auth/address.h"
#include "proto/rpc/object/kinds_phone.h"
#include "proto/sip/sip_address.h"
#include "proto/sip/sip_text.h"
#include "replication/read/read_node.h"
#include "replication/replica.h"

static bool target_is_served(const struct sip_context *context, struct span domain)
{
    return span_is(domain, context->domain) ||
           directory_domain_is_served(replica_view(context->replica), domain);
}

static bool target_is_among(struct span host, char *const *names, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (sip_text_is(host, names[i]))
            return true;
    return false;
}

static bool target_is_gateway_host(struct sip_incoming *request, struct span host)
{
    const Admin__PresenceGateway *gateway = NULL;
    return request->is_gateway &&
           OBJECT_READ(replica_view(request->context->replica), kinds_phone_gateway,
                       request->trunk, &request->arena, &gateway) == 1 &&
           (sip_text_is(host, gateway->address) ||
            target_is_among(host, gateway->other_addresses, gateway->n_other_addresses) ||
            target_is_among(host, gateway->domains, gateway->n_domains));
}

/* The host name of any node, or its name in a domain of the cluster. */
static bool target_is_node_name(const struct sip_context *context, struct span host)
{
    const size_t dot = span_index(host, '.');
    struct span name = SPAN_NONE;

    if (dot == host.size || target_is_served(context, span_from(host, dot + 1)))
        name = span_first(host, dot);
    READ_EACH (read_node_table, it, replica_view(context->replica), NULL)
        if (!it.row->is_removed && ((name.size > 0 && sip_text_is(name, it.row->name)) ||
                                    (it.row->host[0] && sip_text_is(host, it.row->host))))
            return true;
    return sip_text_is(host, context->node->host);
}

static bool target_is_address(const struct sip_hop *hop, const char *literal)
{
    struct sip_hop other;
    return sip_hop_set_address(&other, span_text(literal)) &&
           memcmp(other.address, hop->address, sizeof(other.address)) == 0;
}

/* A trusted peer may name users at its own address. A client may know the cluster by the
 * address of a NAT, and then has that in From too, where the digest verifies the user. */
static bool target_is_own_address(const struct sip_incoming *request, struct span host)
{
    const struct sip_context *context = request->context;
    struct sip_hop hop = {0};
    if (!sip_hop_set_address(&hop, host))
        return false;
    if (request->trunk.size ? !sip_hop_is_other_address(&request->source, host)
                            : span_equal(host, request->message->from.uri.host))
        return true;
    if (target_is_address(&hop, context->node->listen) ||
        target_is_address(&hop, context->node->listeners.sip.address) ||
        target_is_address(&hop, context->node->listeners.sips.address))
        return true;
    READ_EACH (read_node_table, it, replica_view(context->replica), NULL) {
        if (it.row->is_removed)
            continue;
        if (target_is_address(&hop, it.row->client_address))
            return true;
        for (size_t i = 0; i < it.row->n_addresses; i++)
            if (target_is_address(&hop, it.row->addresses[i]))
                return true;
    }
    return false;
}

bool sip_target_is_own_host(struct sip_incoming *request, struct span host)
{
    const struct sip_context *context = request->context;
    const struct span contact = span_text(context->settings->sip_contact_host);
    return target_is_served(context, host) || target_is_own_address(request, host) ||
           span_equal(host, span_first(contact, span_index(contact, ':'))) ||
           target_is_node_name(context, host) || target_is_gateway_host(request, host);
}

enum sip_target_kind sip_target_find_line(struct sip_incoming *request,
                                          const struct sip_msg_uri *uri, bool is_any_host,
                                          struct span *ret_address, struct span *ret_number)
{
    const struct sip_context *context = request->context;
    struct span address;
    bool is_number = false;
    *ret_address = *ret_number = SPAN_NONE;
    if (uri->user.size == 0 || sip_address_from_uri(uri, &request->arena, &address) < 0)
        return SIP_TARGET_INVALID;
    *ret_address = address;
    const struct span domain = address_domain_of(address);
    const bool is_served = target_is_served(context, domain);
    const bool is_own = is_served || is_any_host || sip_target_is_own_host(request, domain);
    const char *gateway = request->is_gateway ? request->trunk.ptr : NULL;
    struct span name = span_first(address, address.size - domain.size - 1);
    const char *user =
        phone_users_of_uri(context->users, gateway, name, domain, is_own, &is_number);
    if (!user && span_index(name, '\\') < name.size && /* a user ID is not escaped */
        sip_address_unescape(uri->user, &request->arena, &name) == 0)
        user = phone_users_of_uri(context->users, gateway, name, domain, is_own, &is_number);
    if (!user)
        return is_served ? SIP_TARGET_UNKNOWN : SIP_TARGET_FOREIGN;
    if (!span_is(address, user))
        *ret_address = arena_copy(&request->arena, span_text(user));
    *ret_number = is_number ? name : SPAN_NONE;
    return SIP_TARGET_USER;
}

enum sip_target_kind sip_target_find(struct sip_incoming *request,
                                     const struct sip_msg_uri *uri, struct span *ret_address)
{
    struct span number;
    return sip_target_find_line(request, uri, false, ret_address, &number);
}
