/* SPDX-License-Identifier: Apache-2.0 */
/* Which incarnations of nodes have failed, and which node ranks first for a key. */
#include "tests/support/unit.h"

#include "base/util/macros.h"
#include "node/im/record/record_peers.h"

static void a_lost_or_succeeded_incarnation_has_failed(void **state)
{
    static const struct {
        uint64_t id, epoch;
        bool has_failed;
    } rows[] = {
        {1, 4, true},  {1, 5, false}, {1, 6, false}, /* this node */
        {2, 4, true},  {2, 5, false}, {2, 6, false}, /* a reachable one */
        {3, 4, true},  {3, 5, true},  {3, 6, false}, /* a lost one */
        {4, 0, false},                               /* one that was never reached */
    };
    struct record_peers p = {.self = {1, 5, true}};
    (void)state;
    record_peers_update(&p, (struct record_peers_node){2, 5, true});
    record_peers_update(&p, (struct record_peers_node){3, 5, true});
    assert_false(record_peers_has_unreachable(&p));
    record_peers_update(&p, (struct record_peers_node){3, 9, false});
    record_peers_update(&p, (struct record_peers_node){4, 9, false});
    assert_true(record_peers_has_unreachable(&p));
    assert_int_equal(record_peers_reachable(&p), record_peers_bit(&p, 2));
    assert_int_equal(record_peers_bit(&p, 4), 0);
    for (size_t i = 0; i < COUNT_OF(rows); i++)
        if (record_peers_has_failed(&p, rows[i].id, rows[i].epoch) != rows[i].has_failed)
            fail_msg("row %zu", i);
}

/* Nodes of different releases must agree, so the result is fixed. */
static void one_reachable_node_ranks_first(void **state)
{
    struct record_peers one = {.self.id = 1}, two = {.self.id = 2};
    char firsts[] = "abcdefgh";
    (void)state;
    record_peers_update(&one, (struct record_peers_node){2, 1, true});
    record_peers_update(&two, (struct record_peers_node){1, 1, true});
    for (char *key = firsts; *key; key++) {
        const bool is_first = record_peers_is_first(&one, span_of(key, 1));
        assert_true(is_first != record_peers_is_first(&two, span_of(key, 1)));
        *key = is_first ? '1' : '2';
    }
    assert_string_equal(firsts, "22211121");
    record_peers_update(&one, (struct record_peers_node){2, 1, false});
    for (const char *key = "abcdefgh"; *key; key++)
        assert_true(record_peers_is_first(&one, span_of(key, 1)));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_lost_or_succeeded_incarnation_has_failed),
        cmocka_unit_test(one_reachable_node_ranks_first),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
