/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/system/check_sites.h"

#include <string.h>

#include "admin/system/admin_status.h"
#include "cluster/ha/cluster_status.h"
#include "cluster/ha/observed_state.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/core/check_report.h"
#include "cluster/services/core/services_context.h"
#include "replication/replica.h"

/* Whether this is the first node of its site. */
static bool check_sites_is_first(const struct admin_status_nodes *all, size_t at)
{
    for (size_t i = 0; i < at; i++)
        if (!all->nodes[i].is_removed && strcmp(all->nodes[i].site, all->nodes[at].site) == 0)
            return false;
    return !all->nodes[at].is_removed;
}

/* Returns whether the other sites have a quorum; if not, adds a finding. */
static bool check_sites_can_lose(struct check_report *report,
                                 const struct admin_status_nodes *all, const char *site,
                                 const char *fix)
{
    size_t voters = 0, left = 0, full = 0;
    for (size_t i = 0; i < all->count; i++) {
        const struct cluster_node *node = &all->nodes[i];
        voters += node->is_voter;
        left += node->is_voter && observed_state_answers(node) && strcmp(node->site, site) != 0;
        full += !node->is_witness && !node->is_removed && strcmp(node->site, site) != 0;
    }
    if (full == 0)
        check_report_add(report, "raft.sites", CHECK_REPORT_WARN,
                         "add a full node in another site",
                         "the data would not survive the loss of %s%s: it has all full nodes",
                         site[0] ? "site " : "the unnamed site", site);
    else if (left <= voters / 2)
        check_report_add(report, "raft.sites", CHECK_REPORT_WARN, fix,
                         "the quorum would not survive the loss of %s%s: %zu of %zu voters "
                         "would remain",
                         site[0] ? "site " : "the unnamed site", site, left, voters);
    return full > 0 && left > voters / 2;
}

void check_sites_quorum(struct check_report *report, const struct admin_status_nodes *all)
{
    size_t count = 0, survived = 0;
    bool is_any_down = false;
    for (size_t i = 0; i < all->count; i++) {
        count += check_sites_is_first(all, i);
        is_any_down = is_any_down || !observed_state_answers(&all->nodes[i]);
    }
    if (count < 2)
        return;
    const char *fix = count == 2
                          ? "add a witness in a third site; a cluster has at most seven nodes"
                      : is_any_down ? "restart the nodes that are down"
                                    : "wait a moment: the votes are being spread";
    for (size_t i = 0; i < all->count; i++)
        survived += check_sites_is_first(all, i) &&
                    check_sites_can_lose(report, all, all->nodes[i].site, fix);
    if (survived == count)
        check_report_add(report, "raft.sites", CHECK_REPORT_PASS, NULL,
                         "the quorum survives the loss of any one of the %zu sites", count);
}

/* Reports the group of this node, once, if it has no node in another site but could have. */
static void check_sites_group(struct check_report *report, const struct admin_status_nodes *all,
                              const struct cluster_node *node)
{
    bool has_other_site = false;
    for (const struct cluster_node *other = all->nodes; other < all->nodes + all->count;
         other++) {
        const bool is_elsewhere = strcmp(other->site, node->site) != 0;
        if (other->is_removed || other->is_witness)
            continue;
        if (strcmp(other->group, node->group) == 0 && (is_elsewhere || other < node))
            return;
        has_other_site = has_other_site || (is_elsewhere && other->site[0]);
    }
    if (has_other_site)
        check_report_add(report, "node.sites", CHECK_REPORT_WARN,
                         "pair nodes of different sites: presencectl group set GROUP NODE NODE",
                         "redundancy group %s would not survive the loss of site %s: its users "
                         "would have no backup node",
                         node->group, node->site);
}

void check_sites_nodes(struct check_report *report, const struct admin_status_nodes *all)
{
    struct cluster_settings settings;
    const struct cluster_node *unnamed = NULL;
    bool has_sites = false, has_leader_site = false;
    cluster_settings_get(&settings, replica_view(report->services->replica));
    for (size_t i = 0; i < all->count; i++) {
        const struct cluster_node *node = &all->nodes[i];
        if (node->is_removed)
            continue;
        unnamed = node->site[0] ? unnamed : node;
        has_sites = has_sites || node->site[0];
        has_leader_site |= !node->is_witness && strcmp(node->site, settings.leader_site) == 0;
        if (node->site[0] && node->group[0] && !node->is_witness)
            check_sites_group(report, all, node);
    }
    if (has_sites && unnamed)
        check_report_add(report, "node.sites", CHECK_REPORT_WARN,
                         "set site in its node.yaml, and restart it", "%s names no site",
                         unnamed->name);
    if (settings.leader_site[0] && !has_leader_site)
        check_report_add(report, "node.sites", CHECK_REPORT_WARN,
                         "presencectl node list shows the sites",
                         "replication.leader_site is %s, but no full node is in that site",
                         settings.leader_site);
}
