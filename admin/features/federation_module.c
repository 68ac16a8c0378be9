/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/features/federation_module.h"

#include <openssl/x509_vfy.h>
#include <stdlib.h>

#include "base/net/cidr.h"
#include "base/net/dns_lookup.h"
#include "base/sys/metric.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/directory/directory_domain.h"
#include "cluster/services/object/object_rpc.h"
#include "presenced/admin/v1/federation.rpc.h"
#include "proto/rpc/rpc_message.h"
#include "replication/read/read_peer.h"
#include "replication/read/read_room.h"
#include "replication/read/routing.h"
#include "replication/replica.h"

enum { FEDERATION_PAGE = 200, FEDERATION_CHECKED_MAX = 16 }; /* streams; domains */

/* ---- The list --------------------------------------------------------------------------- */

static int federation_compare_routes(const void *left, const void *right)
{
    const Store__FederationRoute *const *a = left, *const *b = right;
    const int order = strcmp((*a)->remote_domain, (*b)->remote_domain);
    return order ? order : strcmp((*a)->local_domain, (*b)->local_domain);
}

static Admin__FederationStream *federation_describe(const Store__FederationRoute *route,
                                                    struct arena *arena)
{
    Admin__FederationStream *s = RPC_MESSAGE_NEW(arena, admin__federation_stream);

    s->remote_domain = route->remote_domain;
    s->local_domain = route->local_domain;
    s->state = arena_text(arena, span_text(route->authentication[0] ? "up"
                                           : route->error[0]        ? "down"
                                           : route->waiting         ? "connecting"
                                                                    : "idle"));
    s->authentication = route->authentication;
    s->waiting = route->waiting;
    s->error = route->error;
    s->since_us = route->changed_us;
    return s;
}

/* A page token is "REMOTE LOCAL" of the last stream shown; a space sorts before any letter. */
static void federation_list(struct rpc_call *call, const Admin__ListFederationRequest *request)
{
    Admin__FederationList list = ADMIN__FEDERATION_LIST__INIT;
    Admin__FederationStream *streams[FEDERATION_PAGE];
    CLEANUP(strbuf_done) struct strbuf key = {0};

    if (!services_context_has_directory(call))
        return;
    const struct statedb_view *view = replica_view(services_context_of(call)->replica);
    const Store__PeerQueueRow *queue = read_peer_queue(view, ROUTING_FEDERATION, &call->arena);
    const Store__FederationRow *row = read_peer_federation(view, &call->arena);
    list.enabled = queue && queue->max > 0;
    list.queue_depth = queue ? queue->count : 0;
    list.streams = streams;
    const size_t count = list.enabled && row ? row->n_routes : 0;
    if (count)
        qsort((void *)row->routes, count, sizeof(void *), federation_compare_routes);
    for (size_t i = 0; i < count; i++) {
        if (list.n_streams == object_rpc_page_size(request->page_size, FEDERATION_PAGE)) {
            list.next_page_token = key.data;
            break;
        }
        strbuf_clear(&key);
        strbuf_printf(&key, "%s %s", row->routes[i]->remote_domain,
                      row->routes[i]->local_domain);
        if (strcmp(key.data, request->page_token) > 0)
            streams[list.n_streams++] = federation_describe(row->routes[i], &call->arena);
    }
    rpc_call_finish(call, &list.base);
}

/* ---- Checks ----------------------------------------------------------------------------- */

static void federation_check_node(struct check_report *c, const char *ca_file)
{
    const struct node_config *node = c->services->node;
    X509_STORE *store = X509_STORE_new();

    if (!node->listeners.federation.is_enabled && !node->listeners.federation_tls.is_enabled)
        check_report_add(c, "federation.port", CHECK_REPORT_WARN,
                         "see listeners.federation in node.yaml",
                         "this node accepts no streams from other servers");
    else if (metric_sum("presenced_federation_ports_closed") > 0)
        check_report_add(c, "federation.port", CHECK_REPORT_FAIL,
                         "the log says why; see listeners.federation in node.yaml",
                         "a federation port could not be opened");
    else
        check_report_add(c, "federation.port", CHECK_REPORT_PASS, NULL,
                         "this node accepts streams from other servers");
    if (ca_file[0] && store && X509_STORE_load_file(store, ca_file) != 1)
        check_report_add(c, "federation.ca", CHECK_REPORT_FAIL,
                         "put the file on every node, or change federation.ca_file",
                         "%s has no readable CA certificate, so no server is trusted", ca_file);
    X509_STORE_free(store);
}

/* Returns false if no DNS server answers. */
static bool federation_check_domain(struct check_report *c, const char *servers,
                                    const char *domain)
{
    struct dns_lookup_services found;
    int rc = dns_lookup_service(servers, "_xmpp-server._tcp", domain, &found);

    if (rc == ERR_NOT_FOUND)
        rc = dns_lookup_service(servers, "_xmpps-server._tcp", domain, &found);
    if (rc == 0)
        check_report_add(c, "federation.dns", CHECK_REPORT_PASS, NULL,
                         "%s has SRV records for servers", domain);
    else if (rc == ERR_NOT_FOUND)
        check_report_add(c, "federation.dns", CHECK_REPORT_WARN,
                         "add what presencectl dns prints to the public zone",
                         "%s has no _xmpp-server record", domain);
    else
        check_report_add(c, "federation.dns", CHECK_REPORT_FAIL, "see the setting dns.servers",
                         "no DNS server answers, so no domain can be reached");
    return rc == 0 || rc == ERR_NOT_FOUND;
}

static void federation_check_streams(struct check_report *c, const Store__FederationRow *row)
{
    size_t down = 0;

    for (size_t i = 0; row && i < row->n_routes; i++) {
        const Store__FederationRoute *route = row->routes[i];
        if (route->error[0] && route->waiting && down++ < FEDERATION_CHECKED_MAX)
            check_report_add(c, "federation.stream", CHECK_REPORT_WARN,
                             "presencectl federation list", "%u stanzas wait for %s: %s",
                             route->waiting, route->remote_domain, route->error);
    }
    if (down == 0)
        check_report_add(c, "federation.stream", CHECK_REPORT_PASS, NULL,
                         "no stanza waits for an unreachable domain");
}

/* Whether each domain of one list is in the other. */
static bool federation_list_is_within(const char *list, const char *other)
{
    struct span rest = span_text(list);

    for (struct span word = cidr_next(&rest); word.size; word = cidr_next(&rest)) {
        struct span others = span_text(other), found = cidr_next(&others);
        while (found.size && !span_equal(found, word))
            found = cidr_next(&others);
        if (!found.size)
            return false;
    }
    return true;
}

/* Other servers send all stanzas for a shared domain to one of its clusters. */
static void federation_check_peer(struct check_report *c,
                                  const struct cluster_settings_federation *own,
                                  const Store__PeerRow *peer, const char *domain)
{
    const Peering__FederationPolicy *policy = read_peer_federation_policy(peer);

    if (!policy)
        check_report_add(
            c, "federation.peers", CHECK_REPORT_WARN,
            read_peer_has_features(peer) ? "set federation.enabled and federation.with_peers "
                                           "there, or federation.with_peers to false here"
                                         : "upgrade all nodes of both clusters",
            "%s shares %s, but other servers cannot reach its users through this cluster",
            peer->name, domain);
    else if ((own->accepts_dialback && !policy->accepts_dialback) ||
             !federation_list_is_within(policy->deny, own->deny) ||
             (policy->allow[0] &&
              (!own->allow[0] || !federation_list_is_within(own->allow, policy->allow))))
        check_report_add(c, "federation.peers", CHECK_REPORT_WARN,
                         "give both the same federation.allow, deny and dialback, or keep that "
                         "cluster out of the _xmpp-server records",
                         "%s shares %s, and refuses servers that this cluster permits",
                         peer->name, domain);
    else
        check_report_add(c, "federation.peers", CHECK_REPORT_PASS, NULL,
                         "this cluster and %s accept stanzas for each other", peer->name);
}

static void federation_check_peers(struct check_report *c,
                                   const struct cluster_settings_federation *own,
                                   const struct directory_domain_list *domains,
                                   struct arena *arena)
{
    const struct read_peer_list peers =
        read_peer_all(replica_view(c->services->replica), arena);

    for (size_t i = 0; own->is_with_peers && i < peers.count; i++) {
        size_t k = 0;
        while (k < domains->count &&
               !read_peer_serves(peers.rows[i], span_text(domains->names[k])))
            k++;
        if (k < domains->count)
            federation_check_peer(c, own, peers.rows[i], domains->names[k]);
    }
}

static void federation_check(struct check_report *c)
{
    CLEANUP(arena_done) struct arena arena = {0};
    CLEANUP(strbuf_done) struct strbuf rooms = {0};
    const struct services_context *services = c->services;
    const struct statedb_view *view = replica_view(services->replica);
    struct cluster_settings settings;

    cluster_settings_get(&settings, view);
    if (!settings.federation.is_enabled || services->node->kind != NODE_CONFIG_CENTRAL)
        return;
    federation_check_node(c, settings.federation.ca_file);
    federation_check_streams(c, read_peer_federation(view, &arena));
    const struct directory_domain_list domains = directory_domain_all(view, &arena);
    federation_check_peers(c, &settings.federation, &domains, &arena);
    for (size_t i = 0; i < domains.count && i < FEDERATION_CHECKED_MAX; i++)
        if (!federation_check_domain(c, settings.dns_servers, domains.names[i]))
            return;
    if (domains.count == 0)
        return;
    strbuf_printf(&rooms, READ_ROOM_SERVICE "%s", domains.names[0]);
    (void)federation_check_domain(c, settings.dns_servers, rooms.data);
}

static const struct rpc_method federation_methods[] = {
    ADMIN_METHOD(FederationService_List, VIEWER, federation_list),
};

static const struct check_report_family federation_checks[] = {
    {.name = "federation", .run = federation_check},
};

const struct services_module federation_module = {SERVICES_METHODS(federation_methods),
                                                  SERVICES_CHECKS(federation_checks)};
