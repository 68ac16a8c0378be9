/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/err.h"
#include "base/util/mem.h"
#include "replication/raft/read_index.h"

static struct membership voters(uint64_t count)
{
    struct membership m = {.count = 0};
    for (uint64_t id = 1; id <= count; id++)
        assert_int_equal(membership_set(&m, id, MEMBERSHIP_VOTER), 0);
    return m;
}

/* ---- The reader's side ------------------------------------------------------------------ */

static void one_request_serves_all_waiting_reads(void **state)
{
    (void)state;
    struct read_index r = {.round = 100};
    struct read_index_read reads[3];
    assert_false(read_index_ask(&r)); /* no reads are waiting */
    assert_int_equal(read_index_add(&r, &reads[0]), 0);
    assert_int_equal(read_index_add(&r, &reads[1]), 0);
    assert_true(read_index_ask(&r));
    assert_int_equal(r.round, 101);
    assert_int_equal(read_index_add(&r, &reads[2]), 0);
    assert_false(read_index_ask(&r)); /* one request at a time */
    read_index_answered(&r, 101, 7);
    assert_null(read_index_pop(&r, 6));
    assert_ptr_equal(read_index_pop(&r, 7), &reads[0]);
    assert_ptr_equal(read_index_pop(&r, 7), &reads[1]);
    assert_null(read_index_pop(&r, 7)); /* added after the request */
    assert_true(read_index_ask(&r));
    read_index_answered(&r, 102, 7);
    assert_ptr_equal(read_index_pop(&r, 7), &reads[2]);
    assert_null(read_index_drop(&r));
}

static void a_late_response_serves_only_its_own_reads(void **state)
{
    (void)state;
    struct read_index r = {.round = 0};
    struct read_index_read reads[2];
    assert_int_equal(read_index_add(&r, &reads[0]), 0);
    assert_true(read_index_ask(&r));
    read_index_again(&r);
    assert_int_equal(read_index_add(&r, &reads[1]), 0);
    assert_true(read_index_ask(&r));
    read_index_answered(&r, 1, 5);
    assert_ptr_equal(read_index_pop(&r, 5), &reads[0]);
    assert_null(read_index_pop(&r, 5));
    assert_false(read_index_ask(&r)); /* the second request is still pending */
    read_index_answered(&r, 3, 9);    /* an unknown round */
    assert_null(read_index_pop(&r, 9));
    read_index_answered(&r, 2, 6);
    assert_ptr_equal(read_index_pop(&r, 6), &reads[1]);
}

static void waiting_reads_are_limited(void **state)
{
    (void)state;
    struct read_index r = {.round = 0};
    struct read_index_read *reads = mem_zeroed(READ_INDEX_READS_MAX + 1, sizeof(*reads));
    for (size_t i = 0; i < READ_INDEX_READS_MAX; i++)
        assert_int_equal(read_index_add(&r, &reads[i]), 0);
    assert_int_equal(read_index_add(&r, &reads[READ_INDEX_READS_MAX]), ERR_FULL);
    for (size_t i = 0; i < READ_INDEX_READS_MAX; i++)
        assert_ptr_equal(read_index_drop(&r), &reads[i]);
    assert_null(read_index_drop(&r));
    assert_int_equal(read_index_add(&r, &reads[0]), 0);
    free(reads);
}

/* ---- The leader's side ------------------------------------------------------------------ */

static void a_majority_confirms_the_term(void **state)
{
    (void)state;
    struct read_index r = {.round = 0};
    const struct membership five = voters(5);
    assert_false(read_index_begin(&r, 3, 10)); /* no requests */
    assert_int_equal(read_index_asked(&r, 4, 70), 0);
    assert_int_equal(read_index_asked(&r, 4, 71), 0); /* replaces the node's earlier request */
    assert_true(read_index_begin(&r, 3, 10));
    assert_int_equal(read_index_asked(&r, 2, 5), 0); /* for the next round */
    assert_false(read_index_begin(&r, 3, 12));

    const uint64_t round = r.term_round;
    assert_false(read_index_agreed(&r, 1, round, 3, &five, 1));
    assert_false(read_index_agreed(&r, 2, round, 4, &five, 1));     /* another term */
    assert_false(read_index_agreed(&r, 2, round - 1, 3, &five, 1)); /* an earlier round */
    assert_false(read_index_agreed(&r, 9, round, 3, &five, 1));     /* not a voter */
    assert_false(read_index_agreed(&r, 2, round, 3, &five, 1));
    assert_false(read_index_agreed(&r, 2, round, 3, &five, 1)); /* a duplicate */
    assert_true(read_index_agreed(&r, 3, round, 3, &five, 1));
    assert_int_equal(r.asking_count, 1);
    assert_int_equal(r.asking[0].node, 4);
    assert_int_equal(r.asking[0].round, 71);
    assert_int_equal(r.index, 10);
    read_index_end(&r);
    assert_false(read_index_agreed(&r, 5, round, 3, &five, 1)); /* the round is over */
    assert_true(read_index_begin(&r, 3, 12));
    assert_int_equal(r.asking[0].node, 2);
}

static void a_new_term_drops_waiting_requests(void **state)
{
    (void)state;
    struct read_index r = {.round = 0};
    const struct membership three = voters(3);
    assert_int_equal(read_index_asked(&r, 2, 1), 0);
    assert_true(read_index_begin(&r, 3, 10));
    const uint64_t round = r.term_round;
    assert_false(read_index_begin(&r, 5, 11)); /* the reader will retry */
    assert_false(read_index_agreed(&r, 3, round, 5, &three, 1));
}

static void requests_beyond_the_member_limit_are_refused(void **state)
{
    (void)state;
    struct read_index r = {.round = 0};
    for (uint64_t node = 1; node <= MEMBERSHIP_MAX; node++)
        assert_int_equal(read_index_asked(&r, node, 1), 0);
    assert_int_equal(read_index_asked(&r, MEMBERSHIP_MAX + 1, 1), ERR_FULL);
    assert_int_equal(read_index_asked(&r, 1, 2), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_request_serves_all_waiting_reads),
        cmocka_unit_test(a_late_response_serves_only_its_own_reads),
        cmocka_unit_test(waiting_reads_are_limited),
        cmocka_unit_test(a_majority_confirms_the_term),
        cmocka_unit_test(a_new_term_drops_waiting_requests),
        cmocka_unit_test(requests_beyond_the_member_limit_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
