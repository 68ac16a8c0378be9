/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/system/admin_dns.h"

#include <arpa/inet.h>
#include <stdio.h>

#include "base/net/uds_srv_check.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/strbuf.h"
#include "cluster/ha/redirect.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/directory/directory_account.h"
#include "cluster/services/directory/directory_domain.h"
#include "cluster/services/edge/edge_policy.h"
#include "presenced/admin/v1/admin.rpc.h"
#include "proto/rpc/object/kinds_telephony.h"
#include "proto/rpc/object/object_rules.h"
#include "proto/rpc/rpc_message.h"
#include "replication/read/read.h"
#include "replication/read/read_node.h"
#include "replication/read/read_room.h"
#include "replication/replica.h"

enum { DNS_WEIGHT = 10, DNS_RECORDS_MAX = 4096 };

unsigned admin_dns_priority(const struct redirect *s, uint64_t id)
{
    for (size_t i = 0; i < s->placement.count; i++) {
        const struct placement_node *node = &s->placement.nodes[i];
        if (node->id != id)
            continue;
        if (s->placement.has_groups && (node->group == 0 || node->is_by_hand))
            return ADMIN_DNS_LAST;
        return node->is_active_standby && !node->is_first ? ADMIN_DNS_SECOND : ADMIN_DNS_FIRST;
    }
    return ADMIN_DNS_LAST;
}

struct dns_list {
    struct rpc_call *call;
    const char *domain;
    Admin__DnsRecord *records[DNS_RECORDS_MAX];
    size_t count;
};

static char *dns_text(struct dns_list *list, const struct strbuf *text)
{
    return arena_text(&list->call->arena, strbuf_span(text));
}

static void dns_add(struct dns_list *list, const char *type, const struct strbuf *name,
                    const struct strbuf *value)
{
    if (list->count == DNS_RECORDS_MAX)
        return;
    Admin__DnsRecord *record = RPC_MESSAGE_NEW(&list->call->arena, admin__dns_record);
    record->name = dns_text(list, name);
    record->type = UNCONST(type);
    record->value = dns_text(list, value);
    list->records[list->count++] = record;
}

/* Adds the node's fully qualified name. A host name without a dot is in the default domain. */
static void dns_add_name(const struct dns_list *list, const struct redirect_node *node,
                         struct strbuf *out)
{
    const size_t start = out->size;
    redirect_host(node->name, node->address, list->domain, out);
    if (!strchr(out->data + start, '.'))
        strbuf_printf(out, ".%s", list->domain);
    strbuf_add_byte(out, '.');
}

static void dns_add_service(struct dns_list *list, const struct redirect *s,
                            const char *service, const char *domain, bool is_direct_tls)
{
    for (size_t i = 0; i < s->count; i++) {
        const struct redirect_node *node = &s->nodes[i];
        const unsigned port = is_direct_tls ? node->tls_port : node->port;
        CLEANUP(strbuf_done) struct strbuf name = {0}, value = {0};
        if (port == 0)
            continue;
        strbuf_printf(&name, "%s.%s.", service, domain);
        strbuf_printf(&value, "%u %u %u ", admin_dns_priority(s, node->id),
                      (unsigned)DNS_WEIGHT, port);
        dns_add_name(list, node, &value);
        dns_add(list, "SRV", &name, &value);
    }
}

/* The store does not have the other nodes' SIP ports; assume that they equal this node's. */
static void dns_add_sip(struct dns_list *list, const struct redirect *s, const char *domain)
{
    const struct node_config *config = services_context_of(list->call)->node;
    const struct node_config_listener *sip = &config->listeners.sip,
                                      *sips = &config->listeners.sips;
    struct redirect nodes = *s;

    for (size_t i = 0; i < nodes.count; i++) {
        nodes.nodes[i].port = sip->is_enabled ? (uint16_t)sip->port : 0;
        nodes.nodes[i].tls_port = sips->is_enabled ? (uint16_t)sips->port : 0;
    }
    dns_add_service(list, &nodes, "_sip._udp", domain, false);
    dns_add_service(list, &nodes, "_sip._tcp", domain, false);
    dns_add_service(list, &nodes, "_sips._tcp", domain, true);
}

/* Federation records, for the public zone. All nodes are assumed to use this node's ports. */
static void dns_add_federation(struct dns_list *list, const struct redirect *s,
                               const struct directory_domain_list *domains)
{
    const struct services_context *services = services_context_of(list->call);
    const struct node_config_listener *plain = &services->node->listeners.federation,
                                      *direct = &services->node->listeners.federation_tls;
    CLEANUP(strbuf_done) struct strbuf rooms = {0};
    struct cluster_settings settings;
    struct redirect nodes = *s;

    cluster_settings_get(&settings, replica_view(services->replica));
    for (size_t i = 0; i < nodes.count; i++) {
        nodes.nodes[i].port = plain->is_enabled ? (uint16_t)plain->port : 0;
        nodes.nodes[i].tls_port = direct->is_enabled ? (uint16_t)direct->port : 0;
    }
    strbuf_printf(&rooms, READ_ROOM_SERVICE "%s", list->domain);
    for (size_t i = 0; settings.federation.is_enabled && i <= domains->count; i++) {
        const char *domain = i < domains->count ? domains->names[i] : rooms.data;
        dns_add_service(list, &nodes, "_xmpp-server._tcp", domain, false);
        dns_add_service(list, &nodes, "_xmpps-server._tcp", domain, true);
    }
}

/* The node's address for clients, and its first one of the other IP family. */
static void dns_add_addresses(struct dns_list *list, const struct redirect_node *node,
                              const struct strbuf *name)
{
    READ_OWNED Store__NodeRow *row = NULL;
    struct in_addr literal;
    bool has_family[2] = {false, false};
    (void)read_node(replica_view(services_context_of(list->call)->replica), node->id, &row);
    for (size_t i = 0; i <= (row ? row->n_addresses : 0); i++) {
        CLEANUP(strbuf_done) struct strbuf value = {0};
        strbuf_add_text(&value, i == 0 ? node->address : row->addresses[i - 1]);
        const bool is_v6 = strchr(value.data, ':') != NULL;
        if (has_family[is_v6] || (!is_v6 && inet_pton(AF_INET, value.data, &literal) != 1))
            continue;
        has_family[is_v6] = true;
        dns_add(list, is_v6 ? "AAAA" : "A", name, &value);
    }
}

/* Adds address records: under each node's name if host is NULL, otherwise all under host. */
static void dns_add_hosts(struct dns_list *list, const struct redirect *s, const char *host)
{
    for (size_t i = 0; i < s->count; i++) {
        CLEANUP(strbuf_done) struct strbuf name = {0};
        if (host)
            strbuf_printf(&name, "%s.%s.", host, list->domain);
        else
            dns_add_name(list, &s->nodes[i], &name);
        dns_add_addresses(list, &s->nodes[i], &name);
    }
}

static bool dns_uds_add_node(struct admin_dns_uds *uds, struct arena *arena,
                             const Store__NodeRow *row)
{
    if (row->is_removed || row->role != STORE__NODE_ROLE__NODE_FULL || row->n_addresses == 0)
        return true;
    uds->names[uds->count] = arena_text(arena, span_text(row->name));
    uds->hosts[uds->count++] = arena_text(
        arena, span_text(row->client_address[0] ? row->client_address : row->addresses[0]));
    return uds->count < PLACEMENT_NODES_MAX;
}

struct admin_dns_uds admin_dns_uds_hosts(const struct services_context *services,
                                         struct arena *arena)
{
    const struct statedb_view *view = replica_view(services->replica);
    Admin__TelephonyCluster **clusters = NULL;
    Admin__ServiceProfile **profiles = NULL;
    struct admin_dns_uds uds = {0};
    struct cluster_settings settings;
    size_t profile_count = 0;

    cluster_settings_get(&settings, view);
    (void)OBJECT_ALL(view, kinds_telephony_profile, arena, &profiles, &profile_count);
    (void)OBJECT_ALL(view, kinds_telephony_cluster, arena, &clusters, &uds.count);
    uds.is_remote = uds.count > 0;
    uds.names = arena_zeroed(arena, (uds.count + PLACEMENT_NODES_MAX) * sizeof(char *));
    uds.hosts = arena_zeroed(arena, (uds.count + PLACEMENT_NODES_MAX) * sizeof(char *));
    uds.is_fallback = arena_zeroed(arena, (uds.count + PLACEMENT_NODES_MAX) * sizeof(bool));
    for (size_t i = 0; i < uds.count; i++) {
        char *label = object_rules_fold(span_first(span_text(clusters[i]->name), 63), arena);
        for (char *c = label; *c; c++)
            if (!strchr("abcdefghijklmnopqrstuvwxyz0123456789", *c))
                *c = '-';
        uds.names[i] = label;
        uds.hosts[i] = clusters[i]->address;
        uds.is_fallback[i] =
            clusters[i]->learned_from[0] || strcmp(clusters[i]->ils_role, "spoke") == 0;
    }
    if (!uds.is_remote && (services->node->kind == NODE_CONFIG_TELEPHONY ||
                           settings.oauth_enabled || profile_count > 0))
        READ_EACH (read_node_table, it, view, NULL)
            if (!dns_uds_add_node(&uds, arena, it.row))
                break;
    return uds;
}

/* A server known only by its address gets a name in the default domain. */
static void dns_add_uds(struct dns_list *list, const struct admin_dns_uds *uds,
                        const struct directory_domain_list *domains, bool needs_hosts)
{
    for (size_t i = 0; i < uds->count; i++) {
        CLEANUP(strbuf_done) struct strbuf host = {0}, value = {0};
        const bool is_v6 = strchr(uds->hosts[i], ':') != NULL;
        struct in6_addr literal;
        const bool is_address =
            inet_pton(is_v6 ? AF_INET6 : AF_INET, uds->hosts[i], &literal) == 1;
        strbuf_printf(&host, "%s.", is_address ? uds->names[i] : uds->hosts[i]);
        if (is_address || !strchr(uds->hosts[i], '.'))
            strbuf_printf(&host, "%s.", list->domain);
        strbuf_printf(&value, "%d %d %d %s",
                      uds->is_fallback[i] ? ADMIN_DNS_SECOND : ADMIN_DNS_FIRST, DNS_WEIGHT,
                      UDS_SRV_CHECK_PORT, host.data);
        for (size_t k = 0; k < domains->count; k++) {
            CLEANUP(strbuf_done) struct strbuf name = {0};
            strbuf_printf(&name, UDS_SRV_CHECK_SERVICE ".%s.", domains->names[k]);
            dns_add(list, "SRV", &name, &value);
        }
        strbuf_clear(&value);
        strbuf_add_text(&value, uds->hosts[i]);
        if (is_address && needs_hosts)
            dns_add(list, is_v6 ? "AAAA" : "A", &host, &value);
    }
}

/* The edge proxy's record, for the public zone. */
static void dns_add_edge(struct dns_list *list, const struct directory_domain_list *domains)
{
    const Admin__RemoteAccess *edge = edge_policy_read(
        replica_view(services_context_of(list->call)->replica), &list->call->arena);
    for (size_t i = 0; edge->enabled && i < domains->count; i++) {
        CLEANUP(strbuf_done) struct strbuf name = {0}, value = {0};
        strbuf_printf(&name, UDS_SRV_CHECK_EDGE ".%s.", domains->names[i]);
        strbuf_printf(&value, "%d %d %u %s.", ADMIN_DNS_FIRST, DNS_WEIGHT, edge->https_port,
                      edge->host);
        dns_add(list, "SRV", &name, &value);
    }
}

/* A node stores its address for clients a moment after it has entered the cluster. */
static void dns_include_self(const struct services_context *services, struct redirect *s)
{
    const struct node_config *config = services->node;
    const struct node_config_listener *plain = &config->listeners.xmpp,
                                      *direct = &config->listeners.xmpps;
    const char *address = node_config_client_address(config);
    READ_OWNED Store__NodeRow *row = NULL;
    struct replica_status status;

    replica_status(services->replica, &status);
    for (size_t i = 0; i < s->count; i++)
        if (s->nodes[i].id == status.node_id)
            return;
    if (!address[0] || s->count == PLACEMENT_NODES_MAX ||
        read_node(replica_view(services->replica), status.node_id, &row) < 1 || row->is_removed)
        return;
    struct redirect_node *node = &s->nodes[s->count++];
    *node = (struct redirect_node){.id = status.node_id,
                                   .port = plain->is_enabled ? (uint16_t)plain->port : 0,
                                   .tls_port = direct->is_enabled ? (uint16_t)direct->port : 0};
    (void)snprintf(node->name, sizeof(node->name), "%.63s", row->name);
    (void)snprintf(node->address, sizeof(node->address), "%.253s", address);
}

static void admin_dns_list(struct rpc_call *call, const Admin__ListDnsRequest *request)
{
    struct dns_list list = {.call = call, .domain = directory_account_domain(call)};
    struct redirect s;
    (void)request;
    if (!list.domain) {
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION,
                      "presencectl cluster init --domain DOMAIN",
                      "this node is not in a cluster yet");
        return;
    }
    const int rc = redirect_read(replica_view(services_context_of(call)->replica), 0, &s);
    if (rc < 0) {
        rpc_call_fail(call, rpc_status_of_err(rc), NULL, "the store cannot be read: %s",
                      err_name(rc));
        return;
    }
    const struct services_context *services = services_context_of(call);
    const struct directory_domain_list domains =
        directory_domain_all(replica_view(services->replica), &call->arena);
    const struct admin_dns_uds uds = admin_dns_uds_hosts(services, &call->arena);
    if (services->node->kind == NODE_CONFIG_TELEPHONY)
        s.count = 0;
    else
        dns_include_self(services, &s);
    struct cluster_settings settings;
    cluster_settings_get(&settings, replica_view(services->replica));
    for (size_t i = 0; i < domains.count; i++) {
        if (settings.names_nodes) {
            dns_add_service(&list, &s, "_xmpp-client._tcp", domains.names[i], false);
            dns_add_service(&list, &s, "_xmpps-client._tcp", domains.names[i], true);
        }
        dns_add_sip(&list, &s, domains.names[i]);
    }
    dns_add_federation(&list, &s, &domains);
    dns_add_hosts(&list, &s, NULL);
    if (!settings.upload_url[0] && !settings.public_url[0] && !settings.has_node_links)
        dns_add_hosts(&list, &s, "upload"); /* any node serves uploaded files */
    dns_add_uds(&list, &uds, &domains, uds.is_remote || s.count == 0);
    dns_add_edge(&list, &domains);
    Admin__ListDnsResponse answer = ADMIN__LIST_DNS_RESPONSE__INIT;
    answer.records = list.records;
    answer.n_records = list.count;
    rpc_call_finish(call, &answer.base);
}

static const struct rpc_method admin_dns_methods[] = {
    ADMIN_METHOD(NodeService_ListDns, VIEWER, admin_dns_list),
};

const struct services_module admin_dns_module = {SERVICES_METHODS(admin_dns_methods)};
