/* SPDX-License-Identifier: Apache-2.0 */
/* The TLS ticket secret is replaced by compare-and-set, so concurrent proposals have one
 * winner. */
#include "tests/support/unit.h"

#include "replication/apply/apply_ticket.h"
#include "tests/support/store.h"

static Store__Result put_secret(struct store *s, const char *secret, uint64_t replaces)
{
    Store__TicketKeyPut c = STORE__TICKET_KEY_PUT__INIT;
    c.secret = store_bytes(secret);
    c.replaces = replaces;
    return store_apply(s, STORE_COMMAND(TICKET_KEY_PUT, ticket_key_put, &c));
}

static void the_first_of_two_wins(void **state)
{
    static const char one[] = "11111111111111111111111111111111";
    static const char two[] = "22222222222222222222222222222222";
    static const char three[] = "33333333333333333333333333333333";
    (void)state;
    struct store s;
    Store__TicketKeyRow *row = NULL;
    store_populate(&s);
    assert_int_equal(read_ticket_key(store_view(&s), &row), 0);
    assert_int_equal(put_secret(&s, "short", 0).outcome, STORE__RESULT__OUTCOME__MALFORMED);
    const uint64_t first = put_secret(&s, one, 0).index;
    assert_string_equal(put_secret(&s, two, 0).reason, "replaced");
    const uint64_t second = put_secret(&s, three, first).index;
    assert_string_equal(put_secret(&s, two, first).reason, "replaced");

    assert_int_equal(read_ticket_key(store_view(&s), &row), 1);
    assert_int_equal(row->index, second);
    assert_memory_equal(row->secret.data, three, APPLY_TICKET_SECRET_SIZE);
    assert_memory_equal(row->former.data, one, APPLY_TICKET_SECRET_SIZE);
    assert_int_equal(row->created_us, s.stamp_us);
    store__ticket_key_row__free_unpacked(row, NULL);
    store_close(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_first_of_two_wins)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
