/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/ils/ils_message.h"

#include "base/util/utf8.h"
#include "cluster/link/node_call.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/peering/peer_info.h"
#include "proto/rpc/rpc_message.h"

enum { ILS_ENDPOINTS_MAX = 64, ILS_TEXT_MAX = 256 };

bool ils_message_is_cluster_id(const char *id)
{
    return peer_info_is_name(id) && !ils_store_is_same(id, "StandAloneCluster");
}

void *ils_message_unpack(const ProtobufCMessageDescriptor *type, struct span packed,
                         struct arena *arena)
{
    ProtobufCMessage *message = NULL;

    if (rpc_message_unpack_large(type, packed, NODE_CALL_ANSWER_MAX, arena, &message) < 0)
        return NULL;
    return message;
}

static bool ils_message_clean(char *text)
{
    for (char *c = text; *c; c++)
        if ((uint8_t)*c < ' ' || (uint8_t)*c > '~')
            *c = '?';
    return strlen(text) <= ILS_TEXT_MAX;
}

static bool ils_message_is_host(const char *host)
{
    static const char allowed[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-:";
    return strlen(host) < ILS_TEXT_MAX && host[strspn(host, allowed)] == '\0';
}

static const char *ils_message_member_fault(Peering__IlsMember *member)
{
    if (!member || !ils_message_is_cluster_id(member->cluster_id))
        return "a cluster ID is missing, malformed or the default";
    const bool is_spoke = strcmp(member->role, "spoke") == 0;
    if (!ils_store_is_active(member->role) && strcmp(member->role, "standalone") != 0)
        return "a role is unknown";
    if (member->hub[0] && (!is_spoke || !ils_message_is_cluster_id(member->hub) ||
                           ils_store_is_same(member->hub, member->cluster_id)))
        return "a spoke's hub is malformed";
    if (!member->instance[0] || !ils_message_clean(member->instance) ||
        !ils_message_clean(member->software) || !ils_message_clean(member->issuer) ||
        strlen(member->keys) > ILS_MESSAGE_KEYS_MAX)
        return "a text is missing or too long";
    if (strlen(member->public_url) >= CLUSTER_SETTINGS_ORIGIN_SIZE)
        return "the public URL is too long";
    if ((member->n_digests != 0 && member->n_digests != ILS_STORE_PAGES) ||
        member->n_endpoints > ILS_ENDPOINTS_MAX)
        return "there are more than 64 endpoints, or not 256 digests";
    member->base.n_unknown_fields = 0; /* unknown fields would be stored without a size limit */
    for (size_t i = 0; i < member->n_endpoints; i++) {
        Peering__Endpoint *at = member->endpoints[i];
        at->base.n_unknown_fields = 0;
        if (!at->host[0] || !ils_message_is_host(at->host) ||
            !ils_message_is_host(at->client_host) ||
            (at->port | at->services_port) > UINT16_MAX)
            return "an endpoint is malformed";
    }
    return NULL;
}

const char *ils_message_hello_fault(Peering__IlsHello *hello)
{
    if (!hello || hello->version != ILS_STORE_VERSION)
        return "only version 1 of the ILS protocol is supported";
    return ils_message_member_fault(hello->member);
}

const char *ils_message_snapshot_fault(Peering__IlsSnapshot *snapshot)
{
    if (!snapshot || snapshot->n_clusters > ILS_STORE_CLUSTERS_MAX)
        return "the list of clusters is malformed or has more than 64";
    for (size_t i = 0; i < snapshot->n_clusters; i++) {
        Peering__IlsMember *member = snapshot->clusters[i]->member;
        const char *fault = ils_message_member_fault(member);
        if (fault)
            return fault;
        if (!ils_store_is_hub(member) && !member->hub[0])
            return "a cluster is neither a hub nor the spoke of one";
        if (!ils_message_clean(snapshot->clusters[i]->error))
            return "a text is too long";
        for (size_t k = 0; k < i; k++)
            if (ils_store_is_same(snapshot->clusters[k]->member->cluster_id,
                                  member->cluster_id))
                return "a cluster is listed twice";
    }
    return NULL;
}

const char *ils_message_pages_fault(const Peering__IlsPages *pages)
{
    size_t total = 0;

    if (!pages || pages->n_pages == 0)
        return "the directory pages are malformed or missing";
    for (size_t i = 0; i < pages->n_pages; i++) {
        const Peering__IlsPage *page = pages->pages[i];
        const struct span entries = span_text(page->entries);
        total += entries.size;
        if (page->number >= ILS_STORE_PAGES ||
            (i > 0 && page->number <= pages->pages[i - 1]->number))
            return "the directory pages are not in order";
        if (entries.size > ILS_STORE_PAGE_SIZE_MAX ||
            total > (size_t)2 * ILS_STORE_PAGE_SIZE_MAX || !utf8_is_valid(entries))
            return "a directory page is too large or not UTF-8";
    }
    return NULL;
}
