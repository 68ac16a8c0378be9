/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "replication/raft/proposer.h"

enum { PROPOSALS = 5, RUN_MAX = 8 };

struct desk {
    struct proposer proposer;
    struct proposal proposals[PROPOSALS];
    struct span run[RUN_MAX];
};

static int set_up(void **state)
{
    static struct desk desk;
    desk = (struct desk){.proposer = {.node = 3, .epoch = 7}};
    for (size_t i = 0; i < PROPOSALS; i++) {
        proposal_fill_node_up(&desk.proposals[i], 3, "n3", 7, i + 1, COMMAND_LEVEL);
        proposal_queue_push(&desk.proposer.waiting, &desk.proposals[i]);
    }
    *state = &desk;
    return 0;
}

static int tear_down(void **state)
{
    struct desk *d = *state;
    for (size_t i = 0; i < PROPOSALS; i++)
        proposal_release(&d->proposals[i]);
    return 0;
}

static struct command_header header_of(struct span entry)
{
    struct command_header header;
    assert_int_equal(command_parse_header(entry, &header), 0);
    return header;
}

static void assert_run(struct desk *d, size_t size_max, size_t max, uint64_t first,
                       uint64_t oldest, size_t count)
{
    assert_int_equal(proposer_next_run(&d->proposer, size_max, d->run, max), count);
    for (size_t i = 0; i < count; i++) {
        const struct command_header h = header_of(d->run[i]);
        assert_int_equal(h.proposer_node, 3);
        assert_int_equal(h.proposer_epoch, 7);
        assert_int_equal(h.sequence, first + i);
        assert_int_equal(h.oldest_unanswered, oldest);
    }
}

static struct proposal *apply(struct desk *d, uint64_t epoch, uint64_t sequence)
{
    const struct command_header header = {
        .proposer_node = 3, .proposer_epoch = epoch, .sequence = sequence};
    return proposer_applied(&d->proposer, &header);
}

static void batches_have_limits(void **state)
{
    struct desk *d = *state;
    assert_run(d, SIZE_MAX, RUN_MAX, 0, 0, 0); /* unnumbered proposals are not sent */
    proposer_number(&d->proposer);
    assert_null(d->proposer.waiting.head);
    const size_t size = d->proposals[0].command.size;
    assert_run(d, SIZE_MAX, 2, 1, 1, 2);
    assert_run(d, 1, RUN_MAX, 3, 1, 1); /* at least one */
    assert_run(d, size + 1, RUN_MAX, 4, 1, 2);
    assert_run(d, SIZE_MAX, RUN_MAX, 0, 0, 0);
}

static void unanswered_proposals_are_resent_unchanged(void **state)
{
    struct desk *d = *state;
    proposer_number(&d->proposer);
    assert_run(d, SIZE_MAX, 3, 1, 1, 3);
    assert_ptr_equal(apply(d, 7, 1), &d->proposals[0]);
    proposer_resend(&d->proposer);
    assert_run(d, SIZE_MAX, RUN_MAX, 2, 2, 4);
}

static void an_entry_answers_once_and_in_order(void **state)
{
    struct desk *d = *state;
    proposer_number(&d->proposer);
    assert_run(d, SIZE_MAX, RUN_MAX, 1, 1, PROPOSALS);
    assert_null(apply(d, 6, 1)); /* from an earlier epoch */
    assert_null(apply(d, 7, 2)); /* out of order: it will be resent */
    assert_ptr_equal(apply(d, 7, 1), &d->proposals[0]);
    assert_null(apply(d, 7, 1)); /* a duplicate */
    const struct command_header other = {
        .proposer_node = 4, .proposer_epoch = 7, .sequence = 2};
    assert_null(proposer_applied(&d->proposer, &other));
    assert_ptr_equal(apply(d, 7, 2), &d->proposals[1]);
}

/* The previous leader may have committed a proposal before it is resent to the new one. */
static void answered_proposals_are_not_resent(void **state)
{
    struct desk *d = *state;
    proposer_number(&d->proposer);
    assert_run(d, SIZE_MAX, RUN_MAX, 1, 1, PROPOSALS);
    proposer_resend(&d->proposer);
    assert_ptr_equal(apply(d, 7, 1), &d->proposals[0]);
    assert_run(d, SIZE_MAX, RUN_MAX, 2, 2, PROPOSALS - 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(batches_have_limits, set_up, tear_down),
        cmocka_unit_test_setup_teardown(unanswered_proposals_are_resent_unchanged, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(an_entry_answers_once_and_in_order, set_up, tear_down),
        cmocka_unit_test_setup_teardown(answered_proposals_are_not_resent, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
