/* SPDX-License-Identifier: Apache-2.0 */
#include "node/node_cluster.h"

#include <stdio.h>

#include "cluster/cluster.h"
#include "cluster/services/config/node_config.h"
#include "proto/auth/address.h"

static uint16_t client_port(const struct node_config_listener *listener)
{
    return listener->is_enabled ? (uint16_t)listener->port : 0;
}

void node_cluster_formation(const struct node_config *node, struct cluster_formation *f)
{
    struct address_part part;
    struct span domain = SPAN("");
    (void)address_domain(span_text(node->domain), &part, &domain);
    (void)snprintf(f->domain, sizeof(f->domain), "%.*s", SPAN_ARG(domain));
    f->is_enabled = node->formation.secret_file[0] != '\0';
    f->seed_count = MIN(node->seed_count, CLUSTER_SEEDS_MAX);
    for (size_t i = 0; i < f->seed_count; i++) {
        memcpy(f->seeds[i].host, node->seeds[i].host, sizeof(f->seeds[i].host));
        f->seeds[i].port = node->seeds[i].port;
    }
}

int node_cluster_new(const struct node_config *node, uint64_t node_id, const char *version,
                     const struct node_cluster_events *events, struct cluster **ret_cluster)
{
    const char *addresses[NODE_CONFIG_ADDRESSES_MAX];
    const struct node_config_listener *listener = &node->listeners.link;
    *ret_cluster = NULL;
    if (!listener->is_enabled)
        return 0;
    struct cluster_config config = {
        .data_dir = node->data_dir,
        .node_id = node_id,
        .node_name = node->name,
        .address = listener->bind,
        .host = node->host,
        .address_count = node_config_link_addresses(node, addresses),
        .addresses = addresses,
        .port = (uint16_t)listener->port,
        .clients = {node_config_client_address(node), client_port(&node->listeners.xmpp),
                    client_port(&node->listeners.xmpps)},
        .is_witness = node->role == NODE_CONFIG_WITNESS,
        .kind = node_config_kind_name(node),
        .version = version,
        .look = events->look,
        .read_limits = events->read_limits,
        .replaced = events->replaced,
        .closed = events->closed,
        .arg = events->arg};
    (void)snprintf(config.site, sizeof(config.site), "%s", node->site);
    node_cluster_formation(node, &config.formation);
    return cluster_new(&config, ret_cluster);
}
