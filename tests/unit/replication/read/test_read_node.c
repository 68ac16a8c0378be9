/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "replication/read/read_node.h"
#include "tests/support/store.h"

/* Returns false to stop. */
static bool add_name(struct strbuf *names, const Store__NodeRow *row)
{
    strbuf_printf(names, "%s%s ", row->name, row->is_removed ? "-" : "");
    return row->node_id != 3;
}

static void the_table_lists_all_nodes_and_names_find_active_ones(void **state)
{
    (void)state;
    struct store s;
    struct strbuf names = {0};
    Store__NodeRow *row = NULL;
    store_open(&s);
    int rc = 0;
    READ_EACH (read_node_table, it, store_view(&s), &rc)
        if (!add_name(&names, it.row))
            break;
    assert_int_equal(rc, 0);
    assert_int_equal(names.size, 0);
    (void)store_init(&s);
    for (uint64_t id = 2; id <= 4; id++) {
        (void)store_token(&s, (char)id, 60);
        assert_string_equal(store_join(&s, (char)id, id, "n2", 0).reason, "");
        if (id < 4)
            (void)store_node_remove(&s, id, "");
    }
    READ_EACH (read_node_table, it, store_view(&s), &rc)
        if (!add_name(&names, it.row))
            break;
    assert_int_equal(rc, 0);
    assert_string_equal(names.data, "n1 n2- n2- "); /* the loop ended early */
    assert_int_equal(read_node_named(store_view(&s), "n2", &row), 1);
    assert_int_equal(row->node_id, 4);
    store__node_row__free_unpacked(row, NULL);
    assert_int_equal(read_node_named(store_view(&s), "n3", &row), 0);
    strbuf_done(&names);
    store_close(&s);
}

static void tokens_and_the_ca_are_read_if_present(void **state)
{
    (void)state;
    struct store s;
    Store__JoinTokenRow *token = NULL;
    Store__AuthorityRow *authority = NULL;
    const struct span hash = SPAN("tttttttttttttttttttttttttttttttt");
    store_open(&s);
    (void)store_init(&s);
    assert_int_equal(read_node_token(store_view(&s), hash, &token), 0);
    assert_int_equal(read_node_token(store_view(&s), SPAN("t"), &token), 0);
    assert_int_equal(read_node_authority(store_view(&s), &authority), 0);
    (void)store_token(&s, 't', 60);
    (void)store_authority(&s, "0123456789abcdef0123456789abcdef", "");
    assert_int_equal(read_node_token(store_view(&s), hash, &token), 1);
    assert_string_equal(token->created_by, "uid 0");
    assert_int_equal(read_node_authority(store_view(&s), &authority), 1);
    assert_string_equal(authority->key, "key");
    store__join_token_row__free_unpacked(token, NULL);
    store__authority_row__free_unpacked(authority, NULL);
    store_close(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_table_lists_all_nodes_and_names_find_active_ones),
        cmocka_unit_test(tokens_and_the_ca_are_read_if_present),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
