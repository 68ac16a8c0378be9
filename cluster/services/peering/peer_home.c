/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/peering/peer_home.h"

#include <strings.h>

#include "base/util/cleanup.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/config/host_port.h"
#include "cluster/services/config/public_url.h"
#include "cluster/services/directory/directory_home.h"
#include "proto/rpc/object/kinds_ldap.h"
#include "proto/rpc/object/kinds_phone.h"
#include "proto/rpc/object/kinds_sso.h"
#include "proto/rpc/object/object_rules.h"
#include "proto/rpc/rpc_message.h"
#include "replication/read/read_peer.h"

enum { HOME_HOSTS_MAX = 1024, HOME_NODES_SIZE_MAX = 4096 /* bytes */ };

static uint32_t home_hash(const char *host)
{
    CLEANUP(arena_done) struct arena arena = {0};
    return (uint32_t)read_peer_digest(object_rules_fold(span_text(host), &arena));
}

static void home_add_hosts(uint32_t *hashes, size_t *count, const char *host,
                           char *const *others, size_t other_count)
{
    for (size_t i = 0; i <= other_count && *count < HOME_HOSTS_MAX; i++)
        hashes[(*count)++] = home_hash(i ? others[i - 1] : host);
}

static bool home_has_host(const uint32_t *hashes, size_t count, const char *host,
                          char *const *others, size_t other_count)
{
    for (size_t i = 0; i <= other_count; i++) {
        const uint32_t wanted = home_hash(i ? others[i - 1] : host);
        for (size_t k = 0; k < count; k++)
            if (hashes[k] == wanted)
                return true;
    }
    return count >= HOME_HOSTS_MAX; /* the list is cut short */
}

/* NULL without remote access. */
static const Admin__RemoteAccess *home_edge(const struct statedb_view *view,
                                            struct arena *arena)
{
    const Admin__RemoteAccess *edge = NULL;
    return OBJECT_READ(view, kinds_sso_edge, SPAN(OBJECT_SINGLETON_NAME), arena, &edge) == 1 &&
                   edge->enabled
               ? edge
               : NULL;
}

const char *peer_home_edge(const struct statedb_view *view, const Store__PeerRow *peer,
                           uint16_t direct_port, struct arena *arena)
{
    const Peering__HomeInfo *info = directory_home_info(peer);
    const Admin__RemoteAccess *own = home_edge(view, arena);

    if (!info || !own || !info->edge_host[0] || !host_port_is_host(info->edge_host) ||
        info->edge_xmpp_port == 0 || info->edge_xmpp_port > UINT16_MAX ||
        (strcasecmp(own->host, info->edge_host) == 0 &&
         (direct_port || own->xmpp_port == info->edge_xmpp_port)))
        return NULL;
    return host_port_format(info->edge_host, direct_port ? direct_port : info->edge_xmpp_port,
                            arena);
}

Peering__HomeInfo *peer_home_own(const struct statedb_view *view, struct arena *arena)
{
    const Store__PeeringRow *identity = read_peer_identity(view, arena);

    if (!identity)
        return NULL;
    Peering__HomeInfo *own = RPC_MESSAGE_NEW(arena, peering__home_info);
    own->nodes = arena_zeroed(arena, (identity->n_endpoints + 1) * sizeof(void *));
    for (size_t i = identity->n_endpoints; i > 0; i--)
        if (identity->endpoints[i - 1]->ports &&
            peering__home_info__get_packed_size(own) < HOME_NODES_SIZE_MAX)
            own->nodes[own->n_nodes++] = identity->endpoints[i - 1]->ports;
    const Admin__RemoteAccess *edge = home_edge(view, arena);
    if (edge) {
        own->edge_host = edge->host;
        own->edge_xmpp_port = edge->xmpp_port;
    }
    own->public_url = public_url_read(view, arena);
    struct cluster_settings settings;
    cluster_settings_get(&settings, view);
    own->has_private_files = settings.has_private_files;
    own->scans_files = settings.scanner.url[0] != '\0';
    own->has_ldap = object_store_any(view, &kinds_ldap_directory) == 1;
    own->telephony_hosts = arena_zeroed(arena, HOME_HOSTS_MAX * sizeof(uint32_t));
    OBJECT_EACH (kinds_telephony_cluster, cluster, view, NULL)
        home_add_hosts(own->telephony_hosts, &own->n_telephony_hosts, cluster->address,
                       cluster->servers, cluster->n_servers);
    own->gateway_hosts = arena_zeroed(arena, HOME_HOSTS_MAX * sizeof(uint32_t));
    OBJECT_EACH (kinds_phone_gateway, gateway, view, NULL)
        home_add_hosts(own->gateway_hosts, &own->n_gateway_hosts, gateway->address,
                       gateway->other_addresses, gateway->n_other_addresses);
    return own;
}

bool peer_home_lacks_cluster(const Store__PeerRow *peer, const Admin__TelephonyCluster *cluster)
{
    const Peering__HomeInfo *info = directory_home_info(peer);
    return info && !home_has_host(info->telephony_hosts, info->n_telephony_hosts,
                                  cluster->address, cluster->servers, cluster->n_servers);
}

const char *peer_home_missing_clusters(const struct statedb_view *view,
                                       const Store__PeerRow *peer, struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf names = {0};

    OBJECT_EACH (kinds_telephony_cluster, cluster, view, NULL)
        if (peer_home_lacks_cluster(peer, cluster))
            strbuf_printf(&names, "%s%s", names.size ? ", " : "", cluster->name);
    return arena_text(arena, strbuf_span(&names));
}

const char *peer_home_missing_gateways(const struct statedb_view *view,
                                       const Store__PeerRow *peer, const char *only,
                                       struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf names = {0};
    const Peering__HomeInfo *info = directory_home_info(peer);

    OBJECT_EACH (kinds_phone_gateway, gateway, view, NULL)
        if (info && (!only[0] || strcasecmp(only, gateway->name) == 0) &&
            !home_has_host(info->gateway_hosts, info->n_gateway_hosts, gateway->address,
                           gateway->other_addresses, gateway->n_other_addresses))
            strbuf_printf(&names, "%s%s", names.size ? ", " : "", gateway->name);
    return arena_text(arena, strbuf_span(&names));
}

static struct strbuf *home_new_line(struct strbuf *out)
{
    if (out->size)
        strbuf_add_byte(out, '\n');
    return out;
}

void peer_home_advise(const struct statedb_view *view, const Store__PeerRow *peer,
                      const Admin__EndUser *user, struct strbuf *out)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const Peering__HomeInfo *info = directory_home_info(peer);
    const bool has_telephony = object_store_any(view, &kinds_telephony_cluster) == 1;
    const char *clusters = peer_home_missing_clusters(view, peer, &arena);
    const char *gateways =
        peer_home_missing_gateways(view, peer, user->presence_gateway, &arena);

    if (user->ldap_directory[0])
        strbuf_printf(home_new_line(out),
                      "the user comes from an LDAP directory, and can log in at the peer only "
                      "once the peer syncs that entry%s; keep it in the sync here too, so that "
                      "its groups stay whole",
                      info && !info->has_ldap ? " (it has no directory yet)" : "");
    if (!info && has_telephony)
        strbuf_printf(
            home_new_line(out),
            "%s has an earlier release, and gets no revocations; make sure that it has "
            "the user's telephony cluster and its trunk",
            peer->name);
    if (clusters[0])
        strbuf_printf(home_new_line(out),
                      "%s lacks these telephony clusters, and refuses their tokens: %s; run "
                      "presencectl telephony add there",
                      peer->name, clusters);
    if (gateways[0])
        strbuf_printf(
            home_new_line(out),
            "%s lacks these presence gateways, and shows none of their calls: %s; add "
            "the gateway and its trunk there",
            peer->name, gateways);
    OBJECT_EACH_WITH (kinds_phone_line, line, view, "users", span_text(user->address), NULL)
        strbuf_printf(home_new_line(out), "the line %s does not move; add it at %s", line->name,
                      peer->name);
    if (has_telephony)
        strbuf_printf(
            home_new_line(out),
            "on the telephony cluster, give the user a service profile with the nodes "
            "of %s; until then each login depends on a redirect from here",
            peer->name);
}
