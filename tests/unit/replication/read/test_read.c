/* SPDX-License-Identifier: Apache-2.0 */
/* Iteration over users and sessions: paging, ended sessions and corrupt rows. */
#include "tests/support/unit.h"

#include "replication/read/read.h"
#include "tests/support/store.h"

static void add_user(struct strbuf *out, struct span user)
{
    strbuf_add(out, span_first(user, span_index(user, '@')));
    strbuf_add_byte(out, ' ');
}

static const struct users_case {
    const char *name, *after;
    size_t max;
    const char *users;
} users_cases[] = {
    {"all", NULL, 10, "alice bob carol "},   {"a page", NULL, 2, "alice bob "},
    {"the next", STORE_BOB, 2, "carol "},    {"after an unknown name", "bo", 10, "bob carol "},
    {"after the last", STORE_CAROL, 10, ""}, {"none", NULL, 0, ""},
};

static void users_come_in_pages(void **state)
{
    (void)state;
    struct store s;
    store_populate(&s);
    for (size_t i = 0; i < COUNT_OF(users_cases); i++) {
        const struct users_case *c = &users_cases[i];
        struct strbuf out = {0};
        int rc = 0;
        READ_EACH (read_users, it, store_view(&s), span_text(c->after), c->max, &rc)
            add_user(&out, it.user);
        assert_int_equal(rc, 0);
        if (strcmp(out.data ? out.data : "", c->users) != 0)
            fail_msg("%s: %s", c->name, out.data);
        strbuf_done(&out);
    }
    store_close(&s);
}

static void only_active_sessions_are_listed(void **state)
{
    (void)state;
    struct store s;
    int all = 0, bobs = 0;
    store_populate(&s);
    (void)store_bind(&s, 'a', STORE_ALICE, "a", true);
    (void)store_bind(&s, 'b', STORE_BOB, "b", true);
    (void)store_bind(&s, 'c', STORE_BOB, "c", true);
    (void)store_end(&s, 'c', 1, -1, false);
    int rc = 0;
    READ_EACH (read_sessions, it, store_view(&s), &rc)
        all++;
    assert_int_equal(rc, 0);
    READ_EACH (read_sessions_of, it, store_view(&s), span_text(STORE_BOB), &rc)
        bobs++;
    assert_int_equal(rc, 0);
    assert_int_equal(all, 2);
    assert_int_equal(bobs, 1);
    Store__SessionRow *row = NULL;
    assert_int_equal(read_session(store_view(&s), SPAN("too short"), &row), 0);
    store_close(&s);
}

static void rows_that_cannot_be_read_are_an_error(void **state)
{
    (void)state;
    struct store s;
    struct strbuf key = {0};
    store_populate(&s);
    keyspace_text(&key, KEYSPACE_GROUP, SPAN("broken"));
    struct statedb_batch *batch = statedb_batch_begin(s.db);
    statedb_put(batch, KEYSPACE_USERS, strbuf_span(&key), SPAN("\xff\xff"));
    assert_int_equal(statedb_batch_commit(batch, ++s.index, 1), 0);
    Store__UserRow *row = NULL;
    struct strbuf out = {0};
    assert_int_equal(read_user(store_view(&s), SPAN("broken"), &row), ERR_CORRUPT);
    int rc = 0;
    READ_EACH (read_users, it, store_view(&s), SPAN_NONE, 10, &rc)
        add_user(&out, it.user);
    assert_int_equal(rc, ERR_CORRUPT);
    assert_string_equal(out.data, "alice bob "); /* no row follows the failed one */

    /* A loop that ends before that row succeeds. */
    READ_EACH (read_users, it, store_view(&s), SPAN_NONE, 10, &rc)
        break;
    assert_int_equal(rc, 0);

    /* The applier also reports a corrupt row. */
    Store__UserPut c = STORE__USER_PUT__INIT;
    Store__Result result;
    c.mode = STORE__USER_PUT__MODE__REPLACE;
    c.user = store_text(&s, STORE_ALICE);
    keyspace_text(&key, KEYSPACE_GROUP, SPAN(STORE_ALICE));
    batch = statedb_batch_begin(s.db);
    statedb_put(batch, KEYSPACE_USERS, strbuf_span(&key), SPAN("\xff\xff"));
    const struct command_header h = {0};
    assert_int_equal(applier_apply(batch, ++s.index, &h, STORE_COMMAND(USER_PUT, user_put, &c),
                                   &s.arena, &result),
                     ERR_CORRUPT);
    statedb_batch_abandon(batch);
    strbuf_done(&key);
    strbuf_done(&out);
    store_close(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(users_come_in_pages),
        cmocka_unit_test(only_active_sessions_are_listed),
        cmocka_unit_test(rows_that_cannot_be_read_are_an_error),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
