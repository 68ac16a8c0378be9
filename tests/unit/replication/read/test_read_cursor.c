/* SPDX-License-Identifier: Apache-2.0 */
/* Cursors: direction, bounds and errors. */
#include "tests/support/unit.h"

#include "base/util/err.h"
#include "replication/read/read_cursor.h"
#include "tests/support/store.h"

static void assert_users(struct read_cursor c, const char *initials)
{
    while (read_cursor_next(&c))
        assert_int_equal(keyspace_text_at(c.key, 0).ptr[0], *initials++);
    assert_string_equal(initials, "");
    assert_false(read_cursor_next(&c));
    read_cursor_done(&c);
}

static void keys_come_in_order_until_an_error(void **state)
{
    (void)state;
    CLEANUP(strbuf_done) struct strbuf key = {0};
    struct store s;
    int rc = 1;

    store_populate(&s);
    const struct statedb_view *view = store_view(&s);
    strbuf_add_u32be(&key, KEYSPACE_GROUP);
    assert_users(read_cursor_prefix(view, KEYSPACE_USERS, &key, &rc), "abc");
    assert_int_equal(rc, 0);
    assert_users(read_cursor_reverse(view, KEYSPACE_USERS, &key, NULL), "cba");
    strbuf_add_byte(&key, 'b');
    assert_users(read_cursor_prefix(view, KEYSPACE_USERS, &key, NULL), "b");
    assert_users(read_cursor_from(view, KEYSPACE_USERS, &key, key.size - 1, NULL), "bc");

    struct read_cursor failed = read_cursor_prefix(view, KEYSPACE_USERS, &key, &rc);
    assert_false(read_cursor_check(&failed, ERR_STORAGE));
    assert_users(failed, "");
    assert_int_equal(rc, ERR_STORAGE);
    store_close(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(keys_come_in_order_until_an_error),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
