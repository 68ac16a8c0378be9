/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "replication/read/read_source.h"
#include "tests/support/store.h"

static Store__SourceRow *stored(struct store *s, const char *contact, struct arena *arena)
{
    return read_source(store_view(s), KEYSPACE_SOURCE_CONTACT, STORE_ALICE, contact, 2, arena);
}

static void a_row_is_stored_only_with_its_change(void **state)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct store store, *s = &store;
    (void)state;
    store_populate(s);
    (void)store_upgrade(s);
    Store__RosterSet set = STORE__ROSTER_SET__INIT;
    Store__Command command = *STORE_COMMAND(ROSTER_SET, roster_set, &set);
    Store__SourceRow *row = stored(s, STORE_BOB, &arena);

    row->as_of_us = 7;
    row->values[row->n_values++] = read_source_digest(SPAN("Bob"));
    read_source_attach(&command, row, &arena);
    set.contact = store_text(s, STORE_BOB);
    set.user = store_text(s, "nobody@nowhere.example");
    assert_int_not_equal(store_apply(s, &command).outcome, STORE__RESULT__OUTCOME__DONE);
    assert_int_equal(stored(s, STORE_BOB, &arena)->n_values, 0);

    set.user = store_text(s, STORE_ALICE);
    assert_int_equal(store_apply(s, &command).outcome, STORE__RESULT__OUTCOME__DONE);
    assert_int_equal(stored(s, STORE_BOB, &arena)->values[0], row->values[0]);
    assert_int_equal(stored(s, STORE_CAROL, &arena)->as_of_us, 0);

    row->as_of_us = 8;
    (void)store_apply(s, read_source_command(row, &arena));
    assert_int_equal(stored(s, STORE_BOB, &arena)->as_of_us, 8);
    store_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_row_is_stored_only_with_its_change)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
