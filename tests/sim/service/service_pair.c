/* SPDX-License-Identifier: Apache-2.0 */
/* The operator of a pair (replication/pair.h). A node may be stopped, and then hands over its
 * vote. While one node is down, the other may be told to take over. The partner then joins
 * again under a new ID, and keeps only its spool. */
#include <inttypes.h>

#include "replication/raft/command.h"
#include "replication/read/read.h"
#include "tests/sim/service/service_core.h"

enum {
    LOOK_US = 100 * SIM_CLOCK_MS,
    /* Looks until each of these steps, on average. */
    TAKEOVER_LOOKS = 40,
    REJOIN_LOOKS = 20,
    STOP_LOOKS = 30,
    RESTART_LOOKS = 15,
    STOP_US = 8000 * SIM_CLOCK_MS, /* until a stop gives up the handover */
};

static struct service_node *pair_partner_of(const struct service_node *n)
{
    return &n->service->nodes[1 - n->number];
}

static void pair_take_over(struct service_node *survivor)
{
    struct service *s = survivor->service;
    struct service_node *partner = pair_partner_of(survivor);
    const enum pair_takeover answer =
        replicator_pair_take_over(sim_node_replicator(survivor->node));
    /* A power cut before the first flush leaves no state. The refusal says to start the other
     * node. */
    if (answer == PAIR_TAKEOVER_NO_STATE && s->is_healing) {
        partner->is_excluded = false;
        service_node_start(partner);
    }
    if (answer != PAIR_TAKEOVER_BEGUN)
        return;
    SERVICE_TRACE(s, "n%zu takes over", survivor->number + 1);
    s->report->takeovers++;
    partner->is_excluded = true;
}

static void pair_rejoin(struct service_node *survivor)
{
    struct service *s = survivor->service;
    struct service_node *partner = pair_partner_of(survivor);
    const uint64_t former_id = s->ids[partner->number], id = former_id + SERVICE_NODES_MAX;
    char *address = UNCONST("192.0.2.1");
    READ_OWNED Store__NodeRow *former = NULL;
    Store__NodeData data = STORE__NODE_DATA__INIT;
    Store__NodeJoin join = STORE__NODE_JOIN__INIT;

    if (read_node(replica_view(survivor->replica), former_id, &former) != 1)
        return;
    if (former->replaced_by == id) {
        service_node_replace(partner, id);
        service_setup_add_voters(s);
        return;
    }
    if (!former->takeover || !(s->is_healing || service_below(s, REJOIN_LOOKS) == 0))
        return;
    data.addresses = &address;
    data.n_addresses = 1;
    join.node_id = id;
    join.former_id = former_id;
    join.node = &data;
    replica_append(survivor->replica, STORE_COMMAND(NODE_JOIN, node_join, &join));
}

static void pair_look_at(struct service_node *n)
{
    struct service *s = n->service;
    const struct service_node *partner = pair_partner_of(n);
    if (!n->is_running || partner->is_running || s->clock.now_us < n->paused_until_us)
        return;
    const struct membership *members = replicator_membership(sim_node_replicator(n->node));
    if (!partner->is_excluded) {
        if (!s->is_healing && service_below(s, TAKEOVER_LOOKS) == 0)
            pair_take_over(n);
    } else if (membership_find(members, s->ids[partner->number])) {
        pair_take_over(n); /* a crash has lost the first attempt */
    } else if (service_node_leader(s) == n->number) {
        pair_rejoin(n);
    }
}

/* As presence_node.c and cluster_leave.c do: the sessions first, and then the vote. */
static void pair_continue_stop(struct service_node *n)
{
    struct service *s = n->service;
    const struct service_node *partner = pair_partner_of(n);
    struct replicator *r = sim_node_replicator(n->node);
    const bool is_voter = membership_is_voter(replicator_membership(r), s->ids[n->number]);
    const bool is_offering = is_voter &&
                             membership_voter_count(replicator_membership(r)) == 2 &&
                             partner->is_running && !partner->stop_us;
    if (s->clock.now_us < n->stop_us + STOP_US && (!n->is_closed || is_offering)) {
        if (n->is_closed)
            replicator_pair_hand_over(r);
        return;
    }
    s->report->handovers += !is_voter;
    service_node_crash(n, false);
}

/* Any node may stop, also the only voter. */
static void pair_look_at_stop(struct service_node *n)
{
    struct service *s = n->service;
    const struct service_node *partner = pair_partner_of(n);
    if (s->clock.now_us < n->paused_until_us)
        return;
    if (!n->is_running) {
        if (s->is_healing || service_below(s, RESTART_LOOKS) == 0)
            service_node_start(n);
    } else if (n->stop_us) {
        pair_continue_stop(n);
    } else if (!s->is_healing && n->im && partner->im && !partner->stop_us &&
               service_below(s, STOP_LOOKS) == 0) {
        service_judge_stopping(n, partner);
        service_node_stop(n);
    }
}

static void pair_happens(struct sim_clock_event *event, void *arg)
{
    struct service *s = arg;
    sim_clock_set(&s->clock, event, s->clock.now_us + LOOK_US);
    pair_look_at(&s->nodes[0]);
    pair_look_at(&s->nodes[1]);
    if (!(s->faults & SERVICE_FAULT_STOPS))
        return;
    pair_look_at_stop(&s->nodes[0]);
    pair_look_at_stop(&s->nodes[1]);
    service_setup_add_voters(s);
}

void service_pair_begin(struct service *s)
{
    s->pair = (struct sim_clock_event){.happens = pair_happens, .arg = s};
    if (s->node_count == 2)
        sim_clock_set(&s->clock, &s->pair, s->clock.now_us + LOOK_US);
}
