/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "cluster/ha/admission.h"
#include "cluster/ha/placement.h"

static struct cluster_nodes nodes;
static struct placement placement;

/* Decides for node 1, whose partner has this report and this state in the log. */
static struct admission decide(struct admission_input in, const struct cluster_node *other,
                               enum failover_state state)
{
    nodes.count = 2;
    nodes.nodes[0] = (struct cluster_node){.id = 1, .is_self = true};
    nodes.nodes[1] = *other;
    nodes.nodes[1].id = 2;
    placement = (struct placement){
        .nodes = {{.id = 1, .state = FAILOVER_IDLE}, {.id = 2, .state = state}}, .count = 2};
    in.nodes = &nodes;
    in.placement = &placement;
    return admission_evaluate(&in);
}

static void each_reason_has_its_answer(void **state)
{
    static const struct cluster_node healthy = {.report = {.is_serving = true}};
    static const struct {
        const char *name;
        struct admission_input in;
        enum admission_reason reason;
        bool is_unfit;
    } rows[] = {
        {"healthy", {.is_drained = false}, ADMISSION_OPEN, false},
        {"witness", {.is_witness = true}, ADMISSION_WITNESS, true},
        {"removed", {.is_removed = true, .is_drained = true}, ADMISSION_REMOVED, true},
        {"impaired", {.is_releasing = true}, ADMISSION_IMPAIRED, true},
        {"drained", {.is_drained = true}, ADMISSION_DRAINED, false},
        {"both", {.is_releasing = true, .is_drained = true}, ADMISSION_IMPAIRED, true},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        const bool is_closed = rows[i].reason != ADMISSION_OPEN;
        const struct admission a = decide(rows[i].in, &healthy, FAILOVER_BACKUP);
        if (a.reason != rows[i].reason || a.is_refusing != is_closed ||
            a.is_unfit != rows[i].is_unfit || (admission_text(&a)[0] != 0) != is_closed)
            fail_msg("%s", rows[i].name);
    }
}

static void a_drained_node_refuses_only_while_another_serves(void **state)
{
    static const struct {
        const char *name;
        struct cluster_node other;
        enum failover_state state;
        bool is_refusing;
    } rows[] = {
        {"serving", {.report = {.is_serving = true}}, FAILOVER_TAKING_OVER, true},
        {"not heard yet", {.is_awaited = true, .silent_ms = UINT64_MAX}, FAILOVER_BACKUP, true},
        {"drained too", {.report = {.is_serving = true}}, FAILOVER_IDLE, false},
        {"down", {.report = {.is_serving = true}}, FAILOVER_DOWN, false},
        {"silent", {.silent_ms = 5000, .report = {.is_serving = true}}, FAILOVER_BACKUP, false},
        {"stopping",
         {.report = {.is_serving = true, .is_leaving = true}},
         FAILOVER_BACKUP,
         false},
        {"impaired",
         {.report = {.is_serving = true, .impairment = IMPAIRMENT_DISK_HUNG}},
         FAILOVER_BACKUP,
         false},
    };
    const struct admission_input in = {.is_drained = true};
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        const struct admission a = decide(in, &rows[i].other, rows[i].state);
        if (a.is_refusing != rows[i].is_refusing || !a.is_provisional)
            fail_msg("%s", rows[i].name);
    }
    nodes.has_no_quorum = true;
    assert_int_equal(decide(in, &rows[0].other, rows[0].state).reason, ADMISSION_OPEN);
}

static void a_minority_has_not_heard_half_of_the_voters(void **state)
{
    (void)state;
    nodes = (struct cluster_nodes){
        .count = 3,
        .nodes = {{.is_self = true, .is_voter = true},
                  {.is_voter = true, .silent_ms = UINT64_MAX},
                  {.is_voter = true, .silent_ms = ADMISSION_MINORITY_MS - 1}}};
    assert_false(admission_is_in_minority(&nodes));
    nodes.nodes[2].silent_ms++;
    assert_true(admission_is_in_minority(&nodes));
    nodes.nodes[2] = (struct cluster_node){.is_voter = false};
    assert_true(admission_is_in_minority(&nodes));
    nodes.nodes[1].is_voter = false;
    assert_false(admission_is_in_minority(&nodes));
    assert_false(admission_is_in_minority(NULL));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_reason_has_its_answer),
        cmocka_unit_test(a_drained_node_refuses_only_while_another_serves),
        cmocka_unit_test(a_minority_has_not_heard_half_of_the_voters),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
