/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "replication/read/read_archive.h"
#include "replication/read/read_archive_ends.h"
#include "tests/support/store.h"

static void send_chat(struct store *s, const char *from, const char *to)
{
    const struct store_message m = {.from = from, .to = to};
    assert_int_equal(store_message(s, m).outcome, STORE__RESULT__OUTCOME__DONE);
}

static void expect_exact(struct store *s, struct read_archive_ends *ends, const char *user)
{
    uint64_t wanted = 0, got = 0;

    assert_int_equal(read_archive_end(store_view(s), span_text(user), &wanted), 1);
    assert_int_equal(
        read_archive_ends_get(ends, store_view(s), span_text(user), UINT64_MAX, &got), 0);
    assert_int_equal(got, wanted);
}

static void new_messages_move_both_ends(void **state)
{
    struct read_archive_ends ends = {0};
    struct store s;
    uint64_t us = 1;
    (void)state;
    store_populate(&s);
    send_chat(&s, STORE_ALICE "/laptop", STORE_BOB);

    assert_int_equal(read_archive_ends_update(&ends, store_view(&s)), 0);
    expect_exact(&s, &ends, STORE_ALICE);
    assert_int_equal(read_archive_ends_get(&ends, store_view(&s), SPAN(STORE_CAROL), 5, &us),
                     0);
    assert_int_equal(us, 0);

    send_chat(&s, STORE_ALICE "/laptop", STORE_CAROL "/phone");
    assert_int_equal(read_archive_ends_update(&ends, store_view(&s)), 0);
    expect_exact(&s, &ends, STORE_ALICE);
    expect_exact(&s, &ends, STORE_BOB);
    expect_exact(&s, &ends, STORE_CAROL);
    read_archive_ends_done(&ends);
    store_close(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(new_messages_move_both_ends)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
