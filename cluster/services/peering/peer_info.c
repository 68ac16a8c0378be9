/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/peering/peer_info.h"

#include "base/sys/entropy.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "cluster/pki/cluster_ca.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/config/host_port.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/directory/topology.h"
#include "proto/auth/address.h"
#include "proto/rpc/rpc_message.h"
#include "replication/raft/command.h"
#include "replication/read/read.h"
#include "replication/read/read_node.h"
#include "replication/read/read_object.h"
#include "replication/read/read_peer.h"
#include "replication/read/read_room.h"
#include "replication/state/keyspace.h"

#define INFO_ALPHANUMERIC "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"

enum { INFO_DOMAINS_MAX = 256, INFO_ENDPOINTS_MAX = 64, INFO_CA_MAX = 8192 };

struct info_builder {
    const struct statedb_view *view;
    Peering__ClusterInfo *info;
    const Store__PeeringRow *identity;
    struct arena *arena;
    uint64_t first_joined_us;
    bool is_named, wants_closed;
};

static bool info_add_domain(const struct info_builder *b, struct span domain)
{
    b->info->domains[b->info->n_domains++] = arena_text(b->arena, domain);
    return b->info->n_domains < INFO_DOMAINS_MAX;
}

static void info_add_node(struct info_builder *b, const Store__NodeRow *node)
{
    if (node->is_removed || topology_is_closed(node) != b->wants_closed)
        return;
    if (!b->is_named && node->joined_us < b->first_joined_us) {
        b->first_joined_us = node->joined_us;
        b->info->name = arena_text(b->arena, span_text(node->name));
    }
    for (size_t i = 0; i < b->identity->n_endpoints; i++) {
        const Store__PeerEndpoint *at = b->identity->endpoints[i];
        if (at->node_id == node->node_id && !at->error[0] &&
            b->info->n_endpoints < INFO_ENDPOINTS_MAX)
            b->info->endpoints[b->info->n_endpoints++] = at->endpoint;
    }
}

Peering__ClusterInfo *peer_info_own(const struct statedb_view *view, struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf service = {0};
    struct info_builder b = {.view = view,
                             .identity = read_peer_identity(view, arena),
                             .arena = arena,
                             .first_joined_us = UINT64_MAX};
    struct cluster_settings settings;
    READ_OWNED Store__ClusterRow *cluster = NULL;

    if (!b.identity || read_cluster(view, &cluster) != 1)
        return NULL;
    b.info = RPC_MESSAGE_NEW(arena, peering__cluster_info);
    b.info->authority = b.identity->certificate;
    b.info->domains = arena_zeroed(arena, INFO_DOMAINS_MAX * sizeof(void *));
    b.info->endpoints = arena_zeroed(arena, INFO_ENDPOINTS_MAX * sizeof(void *));
    strbuf_printf(&service, READ_ROOM_SERVICE "%s", cluster->domain);
    (void)info_add_domain(&b, span_text(cluster->domain));
    (void)info_add_domain(&b, strbuf_span(&service));
    READ_EACH (read_object_list, it, view, READ_OBJECT_DOMAIN, SPAN(""), SPAN(""), NULL)
        if (!info_add_domain(&b, it.key))
            break;
    cluster_settings_get(&settings, view);
    b.is_named = strcmp(settings.cluster_id, "StandAloneCluster") != 0;
    b.info->name = arena_text(arena, span_text(settings.cluster_id));
    READ_EACH (read_node_table, it, view, NULL)
        info_add_node(&b, it.row);
    b.wants_closed = true; /* these are listed last, without a client address */
    const size_t up_count = b.info->n_endpoints;
    READ_EACH (read_node_table, it, view, NULL)
        info_add_node(&b, it.row);
    for (size_t i = up_count; i < b.info->n_endpoints; i++)
        b.info->endpoints[i]->client_host = arena_text(arena, SPAN(""));
    return b.info;
}

static uint32_t info_port(const struct node_config_listener *listener)
{
    return listener->is_enabled ? listener->port : 0;
}

Peering__Endpoint *peer_info_endpoint(const struct node_config *node, struct arena *arena)
{
    const char *address = node->listeners.peering.address;
    const bool is_wildcard = strcmp(address, "0.0.0.0") == 0 || strcmp(address, "::") == 0;
    Peering__Endpoint *endpoint = host_port_parse(node->peering.advertise, arena);

    if (!endpoint) {
        endpoint = RPC_MESSAGE_NEW(arena, peering__endpoint);
        endpoint->host =
            arena_text(arena, span_text(is_wildcard ? node->addresses[0] : address));
        endpoint->port = node->listeners.peering.port;
    }
    endpoint->client_host = arena_text(arena, span_text(node_config_client_address(node)));
    endpoint->xmpp_port = info_port(&node->listeners.xmpp);
    endpoint->xmpps_port = info_port(&node->listeners.xmpps);
    endpoint->services_port = info_port(&node->listeners.services);
    return endpoint;
}

Peering__ClientPorts *peer_info_ports(const struct node_config *node,
                                      const Peering__Endpoint *endpoint, struct arena *arena)
{
    Peering__ClientPorts *ports = RPC_MESSAGE_NEW(arena, peering__client_ports);

    ports->client_host = endpoint->client_host;
    ports->peering_port = endpoint->port;
    ports->sip = info_port(&node->listeners.sip);
    ports->sips = info_port(&node->listeners.sips);
    ports->sip_wss = info_port(&node->listeners.sip_wss);
    ports->pws = info_port(&node->listeners.pws);
    ports->web = info_port(&node->listeners.web);
    return ports;
}

int peer_info_certificate(const Store__PeeringRow *identity, const struct node_config *node,
                          uint64_t node_id, struct strbuf *ret_certificate,
                          struct strbuf *ret_key, struct strbuf *why)
{
    CLEANUP(strbuf_done) struct strbuf request = {0};
    const char *addresses[NODE_CONFIG_ADDRESSES_MAX];
    const struct cluster_ca_node subject = {node_id, node->name, addresses,
                                            node_config_link_addresses(node, addresses)};
    struct cluster_ca *authority = NULL;

    cluster_ca_request(&request, ret_key);
    int rc =
        cluster_ca_open(span_text(identity->certificate), span_text(identity->key), &authority);
    if (rc == 0) {
        rc = cluster_ca_sign_node(authority, &subject, strbuf_span(&request),
                                  (int64_t)(monoclock_wall_us() / 1000000), ret_certificate,
                                  why);
        cluster_ca_free(authority);
    }
    /* A peering token identifies the CA, so it is part of the chain. */
    strbuf_add_text(ret_certificate, identity->certificate);
    return rc;
}

uint32_t peer_info_sender(const struct statedb_view *view)
{
    READ_OWNED Store__ClusterRow *cluster = NULL;
    uint32_t sender = 0;

    if (read_cluster(view, &cluster) != 1)
        return 0;
    for (size_t i = 0; i < sizeof(sender) && i < cluster->cluster_id.len; i++)
        sender = sender << 8 | cluster->cluster_id.data[i];
    return sender;
}

uint64_t peer_info_id(const char *authority)
{
    uint8_t fingerprint[CLUSTER_CA_FINGERPRINT_SIZE];

    if (cluster_ca_fingerprint(span_text(authority), fingerprint) < 0)
        return 0;
    return keyspace_tail_u64(span_of(fingerprint, sizeof(fingerprint)), sizeof(fingerprint));
}

uint64_t peer_info_find(const struct statedb_view *view, const char *authority,
                        struct arena *arena)
{
    const struct read_peer_list all = read_peer_all(view, arena);

    for (size_t i = 0; i < all.count; i++)
        if (strcmp(all.rows[i]->cluster->authority, authority) == 0 ||
            strcmp(read_peer_next_authority(all.rows[i]), authority) == 0)
            return all.rows[i]->id;
    const uint64_t id = peer_info_id(authority);
    const Store__PeerRow *row = read_peer(view, id, arena);
    return !row || peer_info_id(row->cluster->authority) == id ? id : 0;
}

void peer_info_add_trusted(const Store__PeerRow *row, struct strbuf *out)
{
    strbuf_printf(out, "%s\n%s\n", row->cluster->authority, read_peer_next_authority(row));
}

Peering__Authorities *peer_info_authorities(const struct statedb_view *view,
                                            struct arena *arena)
{
    const Store__PeeringRow *identity = read_peer_identity(view, arena);

    if (!identity)
        return NULL;
    const struct read_peer_list all = read_peer_all(view, arena);
    Peering__Authorities *own = RPC_MESSAGE_NEW(arena, peering__authorities);
    own->next = identity->next_certificate;
    own->trusted = arena_zeroed(arena, (2 * all.count + 1) * sizeof(*own->trusted));
    for (size_t i = 0; i < all.count; i++) {
        const char *next = read_peer_next_authority(all.rows[i]);
        own->trusted[own->n_trusted++] = read_peer_digest(all.rows[i]->cluster->authority);
        if (next[0])
            own->trusted[own->n_trusted++] = read_peer_digest(next);
    }
    return own;
}

void peer_info_new_authority(struct arena *arena, char **ret_certificate, char **ret_key)
{
    CLEANUP(strbuf_wipe) struct strbuf certificate = {0}, key = {0};
    uint8_t id[CLUSTER_CA_CLUSTER_ID_SIZE];

    entropy_fill(id, sizeof(id));
    cluster_ca_make(span_of(id, sizeof(id)), (int64_t)(monoclock_wall_us() / 1000000),
                    &certificate, &key);
    *ret_certificate = arena_text(arena, strbuf_span(&certificate));
    *ret_key = arena_text(arena, strbuf_span(&key));
}

static bool info_is_one_certificate(const char *pem)
{
    const char *first = strstr(pem, "-----BEGIN");
    return strlen(pem) <= INFO_CA_MAX && peer_info_id(pem) && first &&
           !strstr(first + 1, "-----BEGIN");
}

const char *peer_info_authorities_fault(const Peering__Authorities *authorities)
{
    if (authorities->next[0] && !info_is_one_certificate(authorities->next))
        return "the next authority must be one PEM certificate";
    return authorities->n_trusted > 2 * (size_t)READ_PEER_COUNT_MAX
               ? "more than 128 authorities are trusted"
               : NULL;
}

const char *peer_info_fault(const Peering__ClusterInfo *info)
{
    if (!info)
        return "the cluster's description is missing";
    if (!info_is_one_certificate(info->authority))
        return "authority must be one PEM certificate";
    if (info->n_domains > INFO_DOMAINS_MAX || info->n_endpoints > INFO_ENDPOINTS_MAX)
        return "there are more than 256 domains or 64 endpoints";
    for (size_t i = 0; i < info->n_domains; i++) {
        struct address_part storage;
        struct span domain;
        if (address_domain(span_text(info->domains[i]), &storage, &domain) < 0 ||
            !span_is(domain, info->domains[i]))
            return "a domain is malformed";
    }
    for (size_t i = 0; i < info->n_endpoints; i++) {
        const Peering__Endpoint *at = info->endpoints[i];
        if (!at->host[0] || !host_port_is_host(at->host) ||
            !host_port_is_host(at->client_host) ||
            (at->port | at->xmpp_port | at->xmpps_port | at->services_port) > UINT16_MAX)
            return "an endpoint is malformed";
    }
    return strlen(info->name) > HOST_PORT_HOST_MAX ? "the name is too long" : NULL;
}

bool peer_info_is_name(const char *name)
{
    const size_t size = strlen(name);
    return size > 0 && size <= PEER_INFO_NAME_MAX && name[0] != '-' &&
           strspn(name, INFO_ALPHANUMERIC "._-") == size;
}

char *peer_info_name(const struct statedb_view *view, const Peering__ClusterInfo *info,
                     struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf name = {0};
    const struct read_peer_list all = read_peer_all(view, arena);
    const uint64_t id = peer_info_find(view, info->authority, arena);
    bool is_taken = false;

    strbuf_add_text(&name, peer_info_is_name(info->name) ? info->name : "peer");
    for (size_t i = 0; i < all.count; i++) {
        if (all.rows[i]->id == id)
            return all.rows[i]->name;
        is_taken = is_taken || strcmp(all.rows[i]->name, name.data) == 0;
    }
    if (is_taken)
        strbuf_printf(&name, "-%04x", (unsigned)(id >> 48));
    return arena_text(arena, strbuf_span(&name));
}

Store__Command peer_info_command(Store__PeerChange *change)
{
    Store__Command command = STORE__COMMAND__INIT;
    command = *STORE_COMMAND(PEER_CHANGE, peer_change, change);
    return command;
}
