/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include <stdio.h>

#include "cluster/ha/placement.h"
#include "tests/support/store.h"

enum { USERS = 3000 };

static struct placement_home of(const struct placement *p, int user)
{
    char name[64];
    const int size = snprintf(name, sizeof(name), "user%d@demo.example", user);
    return placement_find(p, span_of(name, (size_t)size));
}

static size_t at_home(const struct placement *p, uint64_t id)
{
    size_t count = 0;
    for (int i = 0; i < USERS; i++)
        count += of(p, i).home == id;
    return count;
}

static struct placement nodes(size_t count)
{
    struct placement p = {.count = count};
    for (size_t i = 0; i < count; i++)
        p.nodes[i] = (struct placement_node){.id = i + 1, .state = FAILOVER_NORMAL};
    return p;
}

static void users_are_spread_evenly(void **state)
{
    (void)state;
    const struct placement none = {.count = 0};
    struct placement p = nodes(3);
    assert_int_equal(of(&none, 1).home, 0);
    assert_int_equal(of(&none, 1).serving, 0);
    for (uint64_t id = 1; id <= 3; id++)
        assert_in_range(at_home(&p, id), USERS / 4, USERS / 2);
    for (int i = 0; i < USERS; i++) {
        const struct placement_home home = of(&p, i);
        assert_true(home.backup != 0 && home.backup != home.home && home.serving == home.home);
    }
}

/* Only the users of the removed node get a new home node, which is their former backup. */
static void few_move_when_a_node_leaves(void **state)
{
    (void)state;
    const struct placement before = nodes(4), after = nodes(3);
    for (int i = 0; i < USERS; i++) {
        const struct placement_home home = of(&before, i);
        assert_int_equal(of(&after, i).home, home.home == 4 ? home.backup : home.home);
    }
}

static void the_backup_is_in_another_site(void **state)
{
    (void)state;
    const struct placement plain = nodes(5);
    struct placement p = plain;
    p.nodes[3].site = p.nodes[4].site = 1;
    for (int i = 0; i < USERS; i++) {
        const struct placement_home home = of(&p, i);
        assert_int_equal(home.home, of(&plain, i).home);
        assert_true((home.home > 3) != (home.backup > 3));
    }
}

static void groups_keep_their_users(void **state)
{
    (void)state;
    struct placement p = nodes(6);
    p.has_groups = true;
    for (size_t i = 0; i < 4; i++)
        p.nodes[i].group = 10 + i / 2; /* pairs 1+2 and 3+4; 5 has no group; 6 is manual */
    p.nodes[2].is_active_standby = p.nodes[3].is_active_standby = true;
    p.nodes[2].is_first = true;
    p.nodes[5].group = 20;
    p.nodes[5].is_by_hand = true;
    assert_in_range(at_home(&p, 1), USERS / 4, USERS / 2);
    assert_in_range(at_home(&p, 2), USERS / 4, USERS / 2);
    assert_in_range(at_home(&p, 3), USERS / 4, USERS / 2);
    assert_int_equal(at_home(&p, 4) + at_home(&p, 5) + at_home(&p, 6), 0);
    for (int i = 0; i < USERS; i++) {
        const struct placement_home home = of(&p, i);
        static const uint64_t partners[] = {0, 2, 1, 4};
        assert_int_equal(home.backup, partners[home.home]);
    }
}

static void the_backup_serves_while_the_home_is_down(void **state)
{
    (void)state;
    struct placement p = nodes(3);
    int user = 0;
    while (of(&p, user).home != 1)
        user++;
    const uint64_t backup = of(&p, user).backup;
    p.nodes[0].state = FAILOVER_FAILED_OVER;
    assert_true(of(&p, user).home == 1 && of(&p, user).serving == backup);
    p.nodes[backup - 1].state = FAILOVER_DOWN;
    assert_int_equal(of(&p, user).serving, 5 - backup); /* the remaining node */
    p.nodes[4 - backup].state = FAILOVER_DOWN;
    assert_int_equal(of(&p, user).serving, 0);
}

static void the_tables_are_read(void **state)
{
    (void)state;
    struct store s;
    struct placement p;
    uint64_t ids[] = {2, 3};
    Store__GroupPut put = STORE__GROUP_PUT__INIT;
    store_open(&s);
    (void)store_init(&s);
    for (uint64_t id = 1; id <= 4; id++) {
        Store__NodeUp up = STORE__NODE_UP__INIT;
        (void)store_token(&s, (char)id, 60);
        if (id > 1)
            (void)store_join(&s, (char)id, id, id == 4 ? "w" : id == 3 ? "n3" : "n2", id == 4);
        up.node_id = id;
        up.node_name = store_text(&s, id == 4 ? "w" : id == 3 ? "n3" : id == 2 ? "n2" : "n1");
        up.epoch = 1;
        up.boot_id = 1;
        (void)store_apply(&s, STORE_COMMAND(NODE_UP, node_up, &up));
    }
    assert_int_equal(placement_read(store_view(&s), &p), 0);
    assert_true(p.count == 3 && !p.has_groups); /* a witness has no users */
    put.name = store_text(&s, "pair1");
    put.node_ids = ids;
    put.n_node_ids = 2;
    put.assignment = STORE__GROUP_ASSIGNMENT__ASSIGN_ACTIVE_STANDBY;
    assert_string_equal(store_apply(&s, STORE_COMMAND(GROUP_PUT, group_put, &put)).reason, "");
    assert_int_equal(placement_read(store_view(&s), &p), 0);
    assert_true(p.has_groups && of(&p, 1).home == 2 && of(&p, 1).backup == 3);

    const struct span user = SPAN("user1@demo.example");
    const struct placement_home assigned = placement_find_assigned(&p, user, "n3");
    assert_true(assigned.home == 3 && assigned.backup == 2 && assigned.serving == 3);
    assert_int_equal(placement_find_assigned(&p, user, "n1").backup, 0); /* it is in no group */
    assert_int_equal(placement_find_assigned(&p, user, "w").home, 2);
    const struct placement_home none = placement_find_assigned(&p, user, PLACEMENT_UNASSIGNED);
    assert_true(none.home == 0 && none.serving != 0);
    store_close(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(users_are_spread_evenly),
        cmocka_unit_test(few_move_when_a_node_leaves),
        cmocka_unit_test(the_backup_is_in_another_site),
        cmocka_unit_test(groups_keep_their_users),
        cmocka_unit_test(the_backup_serves_while_the_home_is_down),
        cmocka_unit_test(the_tables_are_read),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
