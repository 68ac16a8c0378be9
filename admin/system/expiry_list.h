/* SPDX-License-Identifier: Apache-2.0 */
/* The certificates and credentials that expire: their list, their checks and their metric.
 *
 * Threads: any. Reading a node's part blocks on its disk. */
#pragma once

#include "cluster/services/core/check_report.h"
#include "presenced/admin/v1/diag.pb-c.h"

/* Zeroed except for the arena, which holds the items. */
struct expiry_list {
    struct arena *arena;
    Admin__Expiry **items;
    size_t count, capacity;
};

/* Adds the files of this node, or what the cluster has stored. */
void expiry_list_add_node(struct expiry_list *list, const struct services_context *services);
void expiry_list_add_cluster(struct expiry_list *list, const struct services_context *services);

/* Adds an item, which is borrowed. */
void expiry_list_append(struct expiry_list *list, Admin__Expiry *item);

/* Renewal is due 14 days before the end, or in the last quarter of a shorter life. Seconds
 * since 1970; from_s is 0 if it is unknown. Pure. */
Admin__Expiry__State expiry_list_state(int64_t from_s, int64_t until_s, int64_t now_s);

/* Add the findings "certs.expiry" and "credentials.expiry", and update the metric. */
void expiry_list_check_node(struct check_report *c);
void expiry_list_check_cluster(struct check_report *c);

/* Registers the metric, with nothing that expires. */
void expiry_list_open_metrics(void);
