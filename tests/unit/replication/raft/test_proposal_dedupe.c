/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "replication/raft/proposal_dedupe.h"

enum { STEPS_MAX = 8 };

struct filter_step {
    uint64_t term, node, epoch, sequence, oldest;
    bool is_taken;
};

struct filter_case {
    const char *name;
    struct filter_step steps[STEPS_MAX]; /* ends at a step with term 0 */
};

static const struct filter_case cases[] = {
    {"each proposal passes once",
     {{1, 2, 1, 1, 1, true}, {1, 2, 1, 2, 1, true}, {1, 2, 1, 1, 1, false}}},
    {"an unknown node starts at its oldest", {{1, 2, 1, 5, 4, false}, {1, 2, 1, 4, 4, true}}},
    {"a proposal after a gap is dropped",
     {{1, 2, 1, 1, 1, true},
      {1, 2, 1, 3, 1, false},
      {1, 2, 1, 2, 1, true},
      {1, 2, 1, 3, 1, true}}},
    {"answered proposals leave no gap",
     /* A late copy of an old batch arrives first; its successors were committed long ago. */
     {{7, 2, 1, 8, 8, true}, {7, 2, 1, 12, 12, true}, {7, 2, 1, 13, 12, true}}},
    {"an old batch does not rewind the sequence",
     {{1, 2, 1, 12, 12, true}, {1, 2, 1, 8, 8, false}, {1, 2, 1, 13, 12, true}}},
    {"a new term resets the sequence", {{1, 2, 1, 1, 1, true}, {2, 2, 1, 1, 1, true}}},
    {"a new epoch resets the sequence",
     {{1, 2, 1, 9, 9, true}, {1, 2, 2, 1, 1, true}, {1, 2, 1, 10, 10, false}}},
    {"a new epoch starts at its oldest", {{1, 2, 1, 9, 9, true}, {1, 2, 2, 2, 1, false}}},
    {"nodes are independent",
     {{1, 2, 1, 1, 1, true},
      {1, 3, 1, 1, 1, true},
      {1, 2, 1, 2, 1, true},
      {1, 3, 1, 2, 1, true}}},
    {"entries without a proposer always pass", {{1, 0, 0, 0, 0, true}, {1, 0, 0, 0, 0, true}}},
};

static void filtering(void **state)
{
    const struct filter_case *c = *state;
    struct proposal_dedupe f = {.term = 0};
    for (size_t i = 0; i < STEPS_MAX && c->steps[i].term; i++) {
        const struct filter_step *s = &c->steps[i];
        const struct command_header header = {.proposer_node = s->node,
                                              .proposer_epoch = s->epoch,
                                              .sequence = s->sequence,
                                              .oldest_unanswered = s->oldest};
        assert_int_equal(proposal_dedupe_take(&f, s->term, &header), s->is_taken);
    }
}

static bool take_first(struct proposal_dedupe *f, uint64_t node)
{
    const struct command_header header = {
        .proposer_node = node, .proposer_epoch = 1, .sequence = 1, .oldest_unanswered = 1};
    return proposal_dedupe_take(f, 1, &header);
}

static void a_full_table_evicts_a_node(void **state)
{
    (void)state;
    struct proposal_dedupe f = {.term = 0};
    for (uint64_t node = 1; node <= MEMBERSHIP_MAX + 1; node++)
        assert_true(take_first(&f, node));
    assert_false(take_first(&f, 2));
    assert_true(take_first(&f, 1)); /* evicted: the applier drops the duplicate */
}

static void a_reset_forgets_all_nodes(void **state)
{
    (void)state;
    struct proposal_dedupe f = {.term = 0};
    assert_true(take_first(&f, 2));
    proposal_dedupe_reset(&f);
    assert_true(take_first(&f, 2));
}

int main(void)
{
    struct CMUnitTest rows[COUNT_OF(cases) + 2];
    for (size_t i = 0; i < COUNT_OF(cases); i++)
        rows[i] = (struct CMUnitTest){
            .name = cases[i].name, .test_func = filtering, .initial_state = (void *)&cases[i]};
    rows[COUNT_OF(cases)] = (struct CMUnitTest)cmocka_unit_test(a_full_table_evicts_a_node);
    rows[COUNT_OF(cases) + 1] = (struct CMUnitTest)cmocka_unit_test(a_reset_forgets_all_nodes);
    return cmocka_run_group_tests(rows, NULL, NULL);
}
