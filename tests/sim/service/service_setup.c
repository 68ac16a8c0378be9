/* SPDX-License-Identifier: Apache-2.0 */
/* The setup of a run: the nodes become voters of one Raft group, and then a domain, users and
 * their rosters are committed. */
#include <stdlib.h>

#include "base/util/mem.h"
#include "cluster/ha/voter_plan.h"
#include "replication/raft/command.h"
#include "replication/replicator.h"
#include "tests/sim/service/service_core.h"

enum { PLAN_US = 20 * SIM_CLOCK_MS };

static void setup_propose(struct service *s, const Store__Command *command)
{
    struct proposal *p = mem_zeroed(1, sizeof(*p));
    proposal_fill(p, command);
    s->setup_count++;
    replicator_propose(sim_node_replicator(s->nodes[0].node), p);
}

void service_setup_answered(struct service *s, struct proposal *p)
{
    if (p->rc < 0 || p->result->outcome != STORE__RESULT__OUTCOME__DONE)
        sim_history_broken(&s->history, "the cluster cannot be set up: %d", p->rc);
    else if (p->result->index > s->setup_index)
        s->setup_index = p->result->index;
    s->setup_done++;
    proposal_release(p);
    free(p);
}

static void setup_domain(struct service *s)
{
    static uint8_t id[] = "0123456789abcdef";
    Store__ClusterInit init = STORE__CLUSTER_INIT__INIT;
    init.cluster_id = (ProtobufCBinaryData){.len = sizeof(id) - 1, .data = id};
    init.domain = UNCONST(SERVICE_DOMAIN);
    init.node_id = 1;
    init.node_name = UNCONST("n");
    setup_propose(s, STORE_COMMAND(CLUSTER_INIT, cluster_init, &init));
}

static void setup_user(struct service *s, size_t user)
{
    char name[SERVICE_ADDRESS_SIZE];
    Store__UserPut put = STORE__USER_PUT__INIT;
    service_user_name(user, name);
    put.user = name;
    setup_propose(s, STORE_COMMAND(USER_PUT, user_put, &put));
}

static void setup_subscribe(struct service *s, size_t from, size_t to,
                            Store__SubscribeKind kind)
{
    char from_name[SERVICE_ADDRESS_SIZE], to_name[SERVICE_ADDRESS_SIZE];
    Store__Subscribe subscribe = STORE__SUBSCRIBE__INIT;
    service_user_name(from, from_name);
    service_user_name(to, to_name);
    subscribe.from = from_name;
    subscribe.to = to_name;
    subscribe.kind = kind;
    setup_propose(s, STORE_COMMAND(SUBSCRIBE, subscribe, &subscribe));
}

static void setup_commands(struct service *s)
{
    setup_domain(s);
    for (size_t i = 0; i < SERVICE_USERS; i++)
        setup_user(s, i);
    for (size_t i = 0; i < SERVICE_USERS; i++)
        for (size_t k = 0; k < SERVICE_USERS; k++)
            if (i != k) {
                setup_subscribe(s, i, k, STORE__SUBSCRIBE_KIND__SUBSCRIBE_ASK);
                setup_subscribe(s, k, i, STORE__SUBSCRIBE_KIND__SUBSCRIBE_GRANT);
            }
}

bool service_setup_is_done(const struct service *s)
{
    return s->setup_count > 0 && s->setup_done == s->setup_count;
}

static void setup_do(struct replicator *r, const struct voter_plan_step *step)
{
    if (step->action == VOTER_PLAN_ADD)
        replicator_change(r, CONSENSUS_MEMBER_SET, step->node, MEMBERSHIP_STANDBY);
    else if (step->action == VOTER_PLAN_CATCH_UP)
        replicator_change(r, CONSENSUS_CATCH_UP, step->node, MEMBERSHIP_VOTER);
    else if (step->action == VOTER_PLAN_PROMOTE)
        replicator_change(r, CONSENSUS_MEMBER_SET, step->node, MEMBERSHIP_VOTER);
}

static void plan_happens(struct sim_clock_event *event, void *arg)
{
    struct service *s = arg;
    const size_t leader = service_node_leader(s);
    sim_clock_set(&s->clock, event, s->clock.now_us + PLAN_US);
    if (leader == s->node_count || s->clock.now_us < s->nodes[leader].paused_until_us)
        return;
    struct voter_plan_node table[SERVICE_NODES_MAX];
    struct replicator *r = sim_node_replicator(s->nodes[leader].node);
    const struct membership members = *replicator_membership(r);
    struct replica_group group;
    replicator_look(r, &group);
    for (size_t i = 0; i < s->node_count; i++) {
        const struct replica_member *member = replica_group_member(&group, s->ids[i]);
        table[i] =
            (struct voter_plan_node){.id = s->ids[i],
                                     .group = "",
                                     .is_alive = s->nodes[i].is_running && !s->nodes[i].stop_us,
                                     .is_removed = s->nodes[i].is_excluded,
                                     .is_caught_up = member && member->is_caught_up};
    }
    if (membership_voter_count(&members) == s->node_count) {
        sim_clock_cancel(&s->clock, event);
        if (s->setup_count == 0)
            setup_commands(s);
        return;
    }
    const struct voter_plan plan = {.nodes = table,
                                    .node_count = s->node_count,
                                    .members = &members,
                                    .leader = s->ids[leader],
                                    .is_changing = group.is_changing,
                                    .now_ms = s->clock.now_us / SIM_CLOCK_MS};
    const struct voter_plan_step step = voter_plan_next(&plan);
    setup_do(r, &step);
}

void service_setup_add_voters(struct service *s)
{
    sim_clock_set(&s->clock, &s->plan, s->clock.now_us + PLAN_US);
}

void service_setup_begin(struct service *s)
{
    s->plan = (struct sim_clock_event){.happens = plan_happens, .arg = s};
    service_setup_add_voters(s);
}
