/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "cluster/ha/state_repair.h"

enum { SELF = 5, NOW_MS = 100000 };

#define NODE(id_, integrity_, applied)                                                         \
    {.id = (id_),                                                                              \
     .applied_index = (applied),                                                               \
     .integrity = CLUSTER_INTEGRITY_##integrity_,                                              \
     .has_state = true}

static const struct row {
    const char *name;
    struct state_repair_node others[2];
    uint64_t former, silent_ms, source;
} rows[] = {
    {"the node that is furthest ahead", {NODE(1, INTACT, 7), NODE(2, INTACT, 8)}, .source = 2},
    {"a damaged node is no source", {NODE(1, DAMAGED, 9), NODE(2, INTACT, 8)}, .source = 2},
    {"a witness has no state", {{.id = 1, .integrity = CLUSTER_INTEGRITY_INTACT}}, .source = 0},
    {"all copies are damaged", {NODE(1, DAMAGED, 7), NODE(2, DAMAGED, 8)}, .source = 0},
    {"waits for another repair", {NODE(1, INTACT, 7), NODE(9, REPAIRING, 8)}, .source = 0},
    {"of two, the lower id goes on",
     {NODE(1, INTACT, 7), NODE(9, REPAIRING, 8)},
     1,
     .source = 1},
    {"and the higher one steps back",
     {NODE(1, INTACT, 7), NODE(2, REPAIRING, 8)},
     1,
     .source = 0},
    {"a silent source is awaited", {{0}}, 1, STATE_REPAIR_TIMEOUT_MS - 1, .source = 1},
    {"but not for long", {{0}}, 1, STATE_REPAIR_TIMEOUT_MS, .source = 0},
    {"a damaged source is not", {NODE(1, DAMAGED, 7)}, 1, .source = 0},
};

static void chooses_the_source(void **state)
{
    (void)state;
    for (const struct row *row = rows; row < rows + COUNT_OF(rows); row++) {
        struct state_repair r = {.source = row->former, .seen_ms = NOW_MS - row->silent_ms};
        state_repair_plan(&r, SELF, row->others, COUNT_OF(row->others), NOW_MS);
        if (r.source != row->source)
            fail_msg("%s: source %d", row->name, (int)r.source);
    }
}

static void a_failed_copy_gives_up_its_turn(void **state)
{
    const struct state_repair_node intact = NODE(1, INTACT, 7);
    struct state_repair r = {.source = 1, .is_backing_off = true};
    (void)state;
    state_repair_plan(&r, SELF, &intact, 1, NOW_MS);
    assert_int_equal(r.source, 0);
    r.is_backing_off = false;
    state_repair_plan(&r, SELF, &intact, 1, NOW_MS);
    assert_int_equal(r.source, 1);
}

static void a_witness_is_recognised_without_the_node_table(void **state)
{
    struct cluster_report report = {.applied_index = 7, .integrity = CLUSTER_INTEGRITY_INTACT};
    Store__NodeRow row = {.role = STORE__NODE_ROLE__NODE_FULL};
    (void)state;
    assert_false(state_repair_has_state(NULL, &report));
    assert_true(state_repair_has_state(&row, &report));
    report.is_serving = true;
    assert_true(state_repair_has_state(NULL, &report));
    row.role = STORE__NODE_ROLE__NODE_WITNESS;
    assert_false(state_repair_has_state(&row, &report));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(chooses_the_source), cmocka_unit_test(a_failed_copy_gives_up_its_turn),
        cmocka_unit_test(a_witness_is_recognised_without_the_node_table)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
