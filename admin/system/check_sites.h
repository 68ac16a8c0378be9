/* SPDX-License-Identifier: Apache-2.0 */
/* Findings on a cluster whose nodes name sites: which site's loss would cost the quorum or a
 * whole redundancy group. Nodes that name no site count as one. upload_repair.h reports the
 * uploads that only one site has. Threads: the admin loop. */
#pragma once

struct admin_status_nodes;
struct check_report;

void check_sites_quorum(struct check_report *report, const struct admin_status_nodes *all);

/* Also reports nodes without a site, and a replication.leader_site that no full node has. */
void check_sites_nodes(struct check_report *report, const struct admin_status_nodes *all);
