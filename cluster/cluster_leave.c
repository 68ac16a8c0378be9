/* SPDX-License-Identifier: Apache-2.0 */
/* The cluster thread's part in a clean stop. It gives up leadership and, in a pair, the vote.
 * Then it closes the links. */
#include "base/event/loop.h"
#include "base/sys/log.h"
#include "base/util/cleanup.h"
#include "cluster/cluster_core.h"
#include "cluster/ha/handover.h"

enum {
    CLUSTER_TRANSFER_MS = 1000, /* wait for a leadership transfer */
    CLUSTER_HANDOVER_MS = 5000, /* wait for the partner to take the vote */
    CLUSTER_LEAVE_LOOK_MS = 20,
    CLUSTER_REPLICA_MS = 1500, /* wait for the replica to report the Raft group */
    CLUSTER_ANSWER_MS = 1000,  /* wait for other nodes' open calls */
};

static void cluster_go(struct cluster *c)
{
    wheel_cancel(loop_wheel(c->loop), &c->look);
    wheel_cancel(loop_wheel(c->loop), &c->look_overdue);
    if (!c->links)
        return;
    if (c->joining)
        join_client_cancel(c->joining);
    links_close(STEAL(c->links));
    loop_timer_after(c->loop, &c->leave_end, CLUSTER_ANSWER_MS);
}

/* Returns whether the handover needs more time. */
static bool cluster_hand_over(struct cluster *c, uint64_t now_ms)
{
    node_view_read(&c->view, replica_view(c->replica), &c->group);
    const enum handover_verdict verdict = handover_judge(&c->view, &c->group, now_ms);
    if (verdict == HANDOVER_NONE)
        return false;
    if (verdict == HANDOVER_DONE && (c->group.is_committed || c->group.leader == 0)) {
        log_info("cluster: the partner has the only vote");
        return false;
    }
    if (now_ms - c->leaving_ms >= CLUSTER_HANDOVER_MS) {
        log_warn(
            "cluster: the partner has not taken this node's vote, and may lose its quorum");
        return false;
    }
    if (verdict == HANDOVER_OFFER)
        replica_pair_hand_over(c->replica);
    loop_timer_after(c->loop, &c->leave_end, CLUSTER_HANDOVER_MS);
    return true;
}

/* A leader transfers leadership, so that the others need not wait for an election timeout. */
void cluster_leave_step(struct cluster *c)
{
    const uint64_t now_ms = loop_now_ms(c->loop);
    const bool is_first = c->leaving_ms == 0;
    size_t voter_count = 0;
    for (size_t i = 0; i < c->group.member_count; i++)
        voter_count += c->group.members[i].role == MEMBERSHIP_VOTER;
    if (is_first)
        c->leaving_ms = now_ms;
    const bool is_transferring =
        c->group.is_leader && voter_count > 1 && now_ms - c->leaving_ms < CLUSTER_TRANSFER_MS;
    if (is_first && is_transferring)
        replica_change(c->replica, CONSENSUS_TRANSFER, 0, MEMBERSHIP_VOTER);
    if (c->links && c->group.member_count > 1 &&
        (is_first || cluster_hand_over(c, now_ms) || is_transferring))
        loop_timer_after(c->loop, &c->look, CLUSTER_LEAVE_LOOK_MS);
    else
        cluster_go(c);
}

/* Shutdown timed out. If the links are open, the replica was closed first and no longer reports
 * the Raft group. Otherwise a joining node's call is waiting for a commit, and without a quorum
 * only closing the replica ends it. */
static void cluster_leave_overdue(struct wheel_timer *timer, void *arg)
{
    struct cluster *c = arg;
    (void)timer;
    if (c->links)
        cluster_go(c);
    else
        replica_close(c->replica);
}

void cluster_leave_begin(struct cluster *c)
{
    if (c->config.read_limits && c->view.row_count > 1)
        c->config.read_limits(&c->service.limits, c->config.arg);
    c->leave_end = (struct wheel_timer){.expired = cluster_leave_overdue, .arg = c};
    loop_timer_after(c->loop, &c->leave_end, CLUSTER_REPLICA_MS);
}
