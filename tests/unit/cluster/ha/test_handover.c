/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "cluster/ha/handover.h"
#include "cluster/ha/node_view.h"
#include "replication/raft/level_past.h"
#include "replication/replica.h"

enum { NOW_MS = 10000 };

static struct {
    Store__NodeRow rows[2];
    struct node_view view;
    struct replica_group group;
} p;

static void make_healthy_pair(void)
{
    for (size_t i = 0; i < 2; i++) {
        p.rows[i] = (Store__NodeRow){
            .node_id = i + 1, .role = STORE__NODE_ROLE__NODE_FULL, .level = LEVEL_PAIR};
        p.view.rows[i] = &p.rows[i];
    }
    p.view.row_count = 2;
    p.view.sighting_count = 1;
    p.view.sightings[0] = (struct node_view_sighting){
        .id = 2,
        .is_up = true,
        .heard_ms = NOW_MS,
        .report = {
            .is_ready = true, .is_serving = true, .integrity = CLUSTER_INTEGRITY_INTACT}};
    p.group =
        (struct replica_group){.member_count = 2, .history = {.is_voter = true, .partner = 2}};
}

static enum handover_verdict judge_and_reset(void)
{
    const enum handover_verdict verdict = handover_judge(&p.view, &p.group, NOW_MS);
    make_healthy_pair();
    return verdict;
}

static void only_a_healthy_partner_gets_the_vote(void **state)
{
    (void)state;
    struct node_view_sighting *seen = &p.view.sightings[0];
    make_healthy_pair();
    assert_int_equal(judge_and_reset(), HANDOVER_OFFER);
    p.group.member_count = 3;
    assert_int_equal(judge_and_reset(), HANDOVER_NONE);
    p.rows[1].role = STORE__NODE_ROLE__NODE_WITNESS;
    assert_int_equal(judge_and_reset(), HANDOVER_NONE);
    p.rows[1].level = LEVEL_PAIR - 1;
    assert_int_equal(judge_and_reset(), HANDOVER_NONE);
    p.rows[1].is_removed = true;
    assert_int_equal(judge_and_reset(), HANDOVER_NONE);
    p.group.history.partner = 0;
    assert_int_equal(judge_and_reset(), HANDOVER_NONE);
    seen->is_up = false;
    assert_int_equal(judge_and_reset(), HANDOVER_NONE);
    seen->heard_ms = 1;
    assert_int_equal(judge_and_reset(), HANDOVER_NONE);
    seen->report.is_leaving = true;
    assert_int_equal(judge_and_reset(), HANDOVER_NONE);
    seen->report.is_ready = false;
    assert_int_equal(judge_and_reset(), HANDOVER_WAIT);
    seen->report.is_serving = false;
    assert_int_equal(judge_and_reset(), HANDOVER_WAIT);
    seen->report.impairment = IMPAIRMENT_DISK_HUNG;
    assert_int_equal(judge_and_reset(), HANDOVER_WAIT);
    seen->report.integrity = CLUSTER_INTEGRITY_DAMAGED;
    assert_int_equal(judge_and_reset(), HANDOVER_WAIT);
    seen->report.behind = VOTERS_BEHIND_MAX + 1;
    assert_int_equal(judge_and_reset(), HANDOVER_WAIT);
    p.group.history.is_voter = false;
    assert_int_equal(judge_and_reset(), HANDOVER_DONE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_healthy_partner_gets_the_vote),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
