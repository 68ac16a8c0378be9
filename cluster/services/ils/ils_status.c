/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/ils/ils_status.h"

#include "base/util/cleanup.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/check_report.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/directory/topology.h"
#include "cluster/services/ils/ils_directory.h"
#include "cluster/services/object/object_store.h"
#include "proto/rpc/object/kinds_telephony.h"
#include "proto/rpc/rpc_message.h"
#include "replication/replica.h"

enum { ILS_STATUS_HOMES_NAMED = 10 };

/* The neighbour whose link keeps the row current. */
static const Peering__IlsCluster *ils_status_neighbour(const struct ils_network *network,
                                                       const Peering__IlsCluster *row)
{
    const Peering__IlsCluster *via = ils_store_find(network, row->via);
    return via && !ils_store_is_neighbour(network, row->member) ? via : row;
}

enum ils_status ils_status_of(const struct ils_network *network, const Peering__IlsCluster *row)
{
    const Peering__IlsCluster *neighbour = ils_status_neighbour(network, row);

    if (!row->via[0])
        return ILS_STATUS_LOCAL;
    if (row->error[0] || neighbour->error[0])
        return ILS_STATUS_UNREACHABLE;
    return row->is_syncing || neighbour->contact_us <= network->own->contact_us
               ? ILS_STATUS_SYNCING
               : ILS_STATUS_UP_TO_DATE;
}

Admin__IlsClusterStatus *ils_status_describe(const struct ils_network *network,
                                             const Peering__IlsCluster *row,
                                             struct arena *arena)
{
    static const char *const names[] = {"Local", "Up to Date", "Syncing", "Unreachable"};
    CLEANUP(strbuf_done) struct strbuf reason = {0};
    const Peering__IlsCluster *neighbour = ils_status_neighbour(network, row);
    const Peering__IlsMember *member = row->member;
    Admin__IlsClusterStatus *status = RPC_MESSAGE_NEW(arena, admin__ils_cluster_status);

    if (neighbour != row && neighbour->error[0])
        strbuf_printf(&reason, "its data comes through %s, which is unreachable",
                      neighbour->member->cluster_id);
    else
        strbuf_add_text(&reason, row->error);
    status->cluster_id = member->cluster_id;
    status->role = member->role;
    status->hub = member->hub;
    status->status = arena_text(arena, span_text(names[ils_status_of(network, row)]));
    status->reason = arena_text(arena, strbuf_span(&reason));
    status->addresses = arena_zeroed(arena, (member->n_endpoints + 1) * sizeof(char *));
    for (size_t i = 0; i < member->n_endpoints; i++)
        if (member->endpoints[i]->client_host[0])
            status->addresses[status->n_addresses++] = member->endpoints[i]->client_host;
    status->user_count = member->user_count;
    status->last_contact_us = row->via[0] ? neighbour->contact_us : 0;
    status->last_data_us = row->data_us;
    status->software = member->software;
    return status;
}

Admin__IlsClusterList *ils_status_list(const struct ils_network *network, struct arena *arena)
{
    Admin__IlsClusterList *list = RPC_MESSAGE_NEW(arena, admin__ils_cluster_list);

    if (!network->own)
        return list;
    list->clusters = arena_zeroed(arena, network->count * sizeof(void *));
    list->clusters[list->n_clusters++] = ils_status_describe(network, network->own, arena);
    for (size_t i = 0; i < network->count; i++)
        if (network->rows[i]->via[0])
            list->clusters[list->n_clusters++] =
                ils_status_describe(network, network->rows[i], arena);
    return list;
}

/* ---- Checks ----------------------------------------------------------------------------- */

static void ils_status_check_cluster(struct check_report *c, const struct ils_network *network,
                                     const Peering__IlsCluster *row, struct arena *arena)
{
    const Admin__IlsClusterStatus *status = ils_status_describe(network, row, arena);

    check_report_add(c, "ils.cluster",
                     status->reason[0] ? CHECK_REPORT_WARN : CHECK_REPORT_PASS,
                     row->via[0] ? "start it or correct the cause; if it is gone, run "
                                   "presencectl ils remove on its hub"
                                 : "move users to another telephony cluster",
                     "%s (%s): %s%s%s", status->cluster_id, status->role, status->status,
                     status->reason[0] ? ": " : "", status->reason);
    if (row->conflict[0])
        check_report_add(c, "ils.duplicate", CHECK_REPORT_FAIL,
                         "make one of the two standalone, change its cluster.id and join again",
                         "%s knows another cluster with the cluster ID %s than this one does",
                         status->cluster_id, row->conflict);
}

struct ils_status_homes {
    struct check_report *report;
    const struct ils_network *network;
    size_t count;
};

static const char *ils_status_cluster_id(const struct ils_network *network, const char *name)
{
    const Peering__IlsCluster *row = ils_store_find(network, name);
    return row ? row->member->cluster_id : name;
}

static void ils_status_note_home(enum ils_directory_key kind, struct span key, const char *one,
                                 const char *other, void *arg)
{
    struct ils_status_homes *homes = arg;

    if (homes->count++ < ILS_STATUS_HOMES_NAMED)
        check_report_add(
            homes->report, "ils.home", CHECK_REPORT_WARN,
            kind == ILS_DIRECTORY_USER_ID
                ? "in one of them: presencectl user update USER --home-cluster=false"
                : "change it for one of the two users",
            "the %s %.*s is at home in both %s and %s",
            kind == ILS_DIRECTORY_USER_ID ? "user" : "mail address, directory URI or UPN",
            SPAN_ARG(key), ils_status_cluster_id(homes->network, one),
            ils_status_cluster_id(homes->network, other));
}

static void ils_status_check_homes(struct check_report *c, const struct statedb_view *view,
                                   const struct ils_network *network)
{
    struct ils_status_homes homes = {c, network, 0};

    ils_directory_duplicates(view, ils_status_note_home, &homes);
    if (homes.count > ILS_STATUS_HOMES_NAMED)
        check_report_add(
            c, "ils.home", CHECK_REPORT_WARN, "correct those above, and check again",
            "%zu more names are at home in two clusters", homes.count - ILS_STATUS_HOMES_NAMED);
}

static void ils_status_check_network(struct check_report *c, const struct statedb_view *view,
                                     struct arena *arena)
{
    const struct ils_network network = ils_store_read(view, arena);
    struct topology topology;

    if (!network.own || topology_read(view, arena, &topology) < 0)
        return;
    for (size_t i = 0; i < network.count; i++)
        ils_status_check_cluster(c, &network, network.rows[i], arena);
    ils_status_check_homes(c, view, &network);
    for (size_t i = 0; i < topology.count; i++) {
        const Peering__IlsNode *node = NULL;
        if (OBJECT_READ(view, kinds_ils_node, span_text(topology.nodes[i].name), arena,
                        &node) == 1 &&
            node->error[0])
            check_report_add(c, "ils.listener", CHECK_REPORT_WARN,
                             "free the port, or change listeners.peering in node.yaml",
                             "%s: %s", node->name, node->error);
    }
}

static void ils_status_check_central(struct check_report *c, const struct statedb_view *view,
                                     struct arena *arena)
{
    Admin__TelephonyCluster **all = NULL;
    size_t count = 0;
    bool has_hub = false;

    if (OBJECT_ALL(view, kinds_telephony_cluster, arena, &all, &count) < 0)
        return;
    for (size_t i = 0; i < count; i++)
        has_hub |= strcmp(all[i]->ils_role, "hub") == 0;
    for (size_t i = 0; i < count; i++) {
        if (all[i]->learned_from[0])
            check_report_add(c, "ils.learned",
                             all[i]->reason[0] ? CHECK_REPORT_WARN : CHECK_REPORT_PASS,
                             "run presencectl ils status on the hub",
                             "%s, learned from %s: %s%s%s", all[i]->name, all[i]->learned_from,
                             all[i]->status, all[i]->reason[0] ? ": " : "", all[i]->reason);
        else if (strcmp(all[i]->ils_role, "spoke") == 0 && !has_hub)
            check_report_add(c, "ils.hub", CHECK_REPORT_WARN,
                             "add its hub with presencectl telephony add",
                             "%s is a spoke, so it passes on no other cluster", all[i]->name);
        else if (strcmp(all[i]->ils_role, "standalone") == 0 && count > 1)
            check_report_add(c, "ils.missing", CHECK_REPORT_WARN,
                             "on that cluster: presencectl ils update --role hub|spoke",
                             "%s is not in an ILS network, so it cannot tell clients the home "
                             "cluster of other clusters' users",
                             all[i]->name);
    }
}

void ils_status_check(struct check_report *c)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    const struct services_context *services = c->services;

    if (services->node->kind == NODE_CONFIG_CENTRAL)
        ils_status_check_central(c, replica_view(services->replica), &arena);
    else
        ils_status_check_network(c, replica_view(services->replica), &arena);
}
