/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/system/capacity.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "cluster/ha/observed_state.h"

#define CAPACITY_RAISE_HINT "; if the hardware allows more, raise capacity.node_sessions"

double capacity_ratio(struct capacity_usage usage)
{
    return usage.total ? (double)usage.used / (double)usage.total : 0;
}

/* subject: the beginning of the alarm's sentence, such as "n1 has". */
static void capacity_compare(struct capacity *c, enum capacity_scope scope,
                             struct capacity_usage usage, const char *subject)
{
    static const char *const hints[] = {
        [CAPACITY_NODE] = "spread the clients (presencectl group rebalance), or add "
                          "nodes" CAPACITY_RAISE_HINT,
        [CAPACITY_FAILOVER] =
            "add nodes, then: presencectl group rebalance" CAPACITY_RAISE_HINT,
        [CAPACITY_CLUSTER] = "add nodes, or restart those that are down" CAPACITY_RAISE_HINT,
    };
    if (capacity_ratio(usage) >= capacity_ratio(c->worst[scope]))
        c->worst[scope] = usage;
    if (usage.used * 100 <= usage.total * c->alarm_percent)
        return;
    assert(usage.total > 0);
    struct capacity_alarm *alarm = &c->alarms[c->alarm_count++];
    alarm->scope = scope;
    (void)snprintf(alarm->word.text, sizeof(alarm->word.text),
                   "%.300s %" PRIu64 " client sessions, %" PRIu64
                   "%% of the capacity of %" PRIu64,
                   subject, usage.used, usage.used * 100 / usage.total, usage.total);
    (void)snprintf(alarm->word.hint, sizeof(alarm->word.hint), "%s", hints[scope]);
}

/* The index of the other node in this node's group, or count if there is none or it is down. */
static size_t capacity_partner(const struct capacity *c, const struct cluster_node *nodes,
                               size_t count, size_t node)
{
    for (size_t i = 0; nodes[node].group[0] && i < count; i++)
        if (i != node && c->nodes[i].total && strcmp(nodes[i].group, nodes[node].group) == 0)
            return i;
    return count;
}

static void capacity_assess_failover(struct capacity *c, const struct cluster_node *nodes,
                                     size_t count, struct capacity_usage cluster)
{
    char subject[CLUSTER_HEALTH_TEXT_SIZE];
    bool has_single = false;

    for (size_t i = 0; i < count; i++) {
        if (!c->nodes[i].total)
            continue;
        const size_t partner = capacity_partner(c, nodes, count, i);
        has_single = has_single || partner == count;
        if (partner == count || partner < i)
            continue;
        (void)snprintf(subject, sizeof(subject),
                       "after a failover in group %s, the remaining node would have",
                       nodes[i].group);
        const struct capacity_usage pair = {c->nodes[i].used + c->nodes[partner].used,
                                            c->node_sessions};
        capacity_compare(c, CAPACITY_FAILOVER, pair, subject);
    }
    cluster.total -= c->node_sessions;
    if (has_single)
        capacity_compare(c, CAPACITY_FAILOVER, cluster,
                         "after a node failure, the remaining nodes would have");
}

void capacity_assess(struct capacity *c, const struct cluster_node *nodes, size_t count)
{
    struct capacity_usage cluster = {0};
    char subject[CLUSTER_HEALTH_TEXT_SIZE];

    for (size_t i = 0; i < count; i++) {
        const struct cluster_node *node = &nodes[i];
        if (node->is_witness || node->is_removed || !observed_state_answers(node))
            continue;
        cluster.used += node->report.session_count;
        if (failover_is_taken_out(node->state)) /* its sessions move to the others */
            continue;
        c->nodes[i] = (struct capacity_usage){node->report.session_count, c->node_sessions};
        cluster.total += c->nodes[i].total;
        (void)snprintf(subject, sizeof(subject), "%s has", node->name);
        capacity_compare(c, CAPACITY_NODE, c->nodes[i], subject);
    }
    c->worst[CAPACITY_CLUSTER] = cluster;
    if (cluster.total <= c->node_sessions) /* a single node: the node alarm suffices */
        return;
    capacity_assess_failover(c, nodes, count, cluster);
    capacity_compare(c, CAPACITY_CLUSTER, cluster, "the cluster has");
}
