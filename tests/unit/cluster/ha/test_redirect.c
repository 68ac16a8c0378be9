/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include <stdio.h>

#include "cluster/ha/redirect.h"
#include "tests/support/store.h"

#define N FAILOVER_NORMAL

/* Three nodes as node 1 sees them; node 3 has no direct TLS. */
static struct redirect three(enum failover_state one, enum failover_state two,
                             enum failover_state three)
{
    const enum failover_state states[] = {one, two, three};
    struct redirect s = {.self = 1, .count = 3, .placement = {.count = 3}};
    for (size_t i = 0; i < 3; i++) {
        s.placement.nodes[i] = (struct placement_node){.id = i + 1, .state = states[i]};
        s.nodes[i] = (struct redirect_node){
            .id = i + 1, .port = 5222, .tls_port = (uint16_t)(i == 2 ? 0 : 5223)};
        (void)snprintf(s.nodes[i].address, sizeof(s.nodes[i].address), "192.0.2.%zu", i + 1);
    }
    return s;
}

/* Finds a user with this home node and backup node. */
static struct span user_of(const struct redirect *s, uint64_t home, uint64_t backup,
                           char buffer[32])
{
    for (int i = 0; i < 1000; i++) {
        const struct span user =
            span_of(buffer, (size_t)snprintf(buffer, 32, "user%d@demo.example", i));
        const struct placement_home found = placement_find(&s->placement, user);
        if (found.home == home && found.backup == backup)
            return user;
    }
    fail_msg("no user has home node %d", (int)home);
    return SPAN_NONE;
}

static uint64_t id_of(const struct redirect_node *node)
{
    return node ? node->id : 0;
}

static void the_failover_target_is_another_serving_node(void **state)
{
    static const struct {
        uint64_t home, backup;
        enum failover_state two, three;
        bool is_direct;
        uint64_t want;
    } rows[] = {
        {1, 2, N, N, false, 2},             /* this node is the home: the backup */
        {2, 3, N, N, false, 2},             /* another node is the home: that node */
        {2, 3, FAILOVER_DOWN, N, false, 3}, /* the home is down */
        {1, 3, N, N, true, 2},              /* the backup has no direct TLS port */
        {1, 2, FAILOVER_DOWN, FAILOVER_IDLE, false, 0},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        char buffer[32];
        const struct redirect s = three(N, rows[i].two, rows[i].three);
        const struct span user = user_of(&s, rows[i].home, rows[i].backup, buffer);
        if (id_of(redirect_failover_target(&s, user, rows[i].is_direct)) != rows[i].want)
            fail_msg("row %zu", i);
    }
}

static void the_failover_target_is_in_another_site(void **state)
{
    (void)state;
    char buffer[32];
    struct redirect s = three(N, N, N);
    s.placement.nodes[2].site = 1;
    assert_int_equal(id_of(redirect_failover_target(&s, user_of(&s, 2, 3, buffer), false)), 3);
    assert_int_equal(id_of(redirect_failover_target(&s, user_of(&s, 3, 2, buffer), false)), 3);
}

static void serving_nodes_are_listed(void **state)
{
    static const struct {
        enum failover_state one, two, three;
        uint64_t want[4]; /* ends with 0 */
    } rows[] = {
        {N, N, N, {1, 2, 3}},
        {N, FAILOVER_DOWN, N, {1, 3}},
        {FAILOVER_IDLE, N, N, {2, 3}},
        {FAILOVER_IDLE,
         FAILOVER_DOWN,
         FAILOVER_DOWN,
         {1, 2, 3}}, /* none serves: all are listed */
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        const struct redirect s = three(rows[i].one, rows[i].two, rows[i].three);
        const struct redirect_node *nodes[PLACEMENT_NODES_MAX];
        const size_t count = redirect_open(&s, nodes);
        for (size_t k = 0; k <= count; k++)
            if ((k < count ? nodes[k]->id : 0) != rows[i].want[k])
                fail_msg("row %zu, place %zu", i, k);
    }
    struct redirect last = three(N, N, N);
    const struct redirect_node *nodes[PLACEMENT_NODES_MAX];
    last.self = 3;
    assert_int_equal(redirect_open(&last, nodes), 3);
    assert_int_equal(nodes[0]->id, 3);
}

static void a_drained_node_redirects_clients(void **state)
{
    char buffer[32];
    (void)state;
    const struct redirect s = three(FAILOVER_IDLE, N, N);
    assert_int_equal(id_of(redirect_choose(&s, user_of(&s, 3, 1, buffer), false)), 3);
    assert_int_equal(id_of(redirect_choose(&s, user_of(&s, 1, 2, buffer), false)), 2);
    assert_int_equal(id_of(redirect_choose(&s, user_of(&s, 3, 1, buffer), true)), 2);
}

static void the_home_comes_first_while_it_serves(void **state)
{
    const struct redirect_node *homes[2];
    char buffer[32];
    (void)state;
    struct redirect s = three(N, N, N);
    assert_int_equal(redirect_homes(&s, user_of(&s, 2, 1, buffer), homes), 2);
    assert_true(homes[0]->id == 2 && homes[1]->id == 1);
    s = three(N, FAILOVER_DOWN, N);
    assert_int_equal(redirect_homes(&s, user_of(&s, 2, 1, buffer), homes), 2);
    assert_true(homes[0]->id == 1 && homes[1]->id == 2);
    s.count = 1;
    assert_int_equal(redirect_homes(&s, user_of(&s, 2, 1, buffer), homes), 0);
}

static void addresses_are_written_for_clients(void **state)
{
    struct strbuf out = {0};
    const struct redirect_node four = {.address = "192.0.2.1", .port = 5222, .tls_port = 5223};
    const struct redirect_node six = {.address = "2001:db8::1", .port = 1, .tls_port = 2};
    (void)state;
    redirect_format(&four, false, &out);
    strbuf_add_byte(&out, ' ');
    redirect_format(&six, true, &out);
    assert_string_equal(out.data, "192.0.2.1:5222 [2001:db8::1]:2");
    strbuf_done(&out);
}

static void the_tables_are_read(void **state)
{
    struct store s;
    struct redirect post;
    (void)state;
    store_open(&s);
    (void)store_init(&s);
    for (uint64_t id = 1; id <= 2; id++) {
        Store__NodeUp up = STORE__NODE_UP__INIT;
        up.node_id = id;
        up.epoch = up.boot_id = 1;
        up.node_name = store_text(&s, id == 1 ? "n1" : "n2");
        if (id == 2) {
            (void)store_token(&s, 2, 60);
            (void)store_join(&s, 2, 2, "n2", false);
        }
        (void)store_apply(&s, STORE_COMMAND(NODE_UP, node_up, &up));
    }
    assert_int_equal(redirect_read(store_view(&s), 1, &post), 0);
    assert_true(post.count == 0 &&
                post.placement.count ==
                    2); /* nodes of an older version have no client address */

    Store__NodePut put = STORE__NODE_PUT__INIT;
    put.node_id = 2;
    put.node = store_node_data(&s, "");
    put.node->client_address = store_text(&s, "192.0.2.2");
    put.node->xmpp_port = 5222;
    put.node->xmpps_port = 70000;
    assert_int_equal(store_apply(&s, STORE_COMMAND(NODE_PUT, node_put, &put)).outcome,
                     STORE__RESULT__OUTCOME__MALFORMED);
    put.node->xmpps_port = 5223;
    assert_int_equal(store_apply(&s, STORE_COMMAND(NODE_PUT, node_put, &put)).outcome,
                     STORE__RESULT__OUTCOME__DONE);
    assert_int_equal(redirect_read(store_view(&s), 1, &post), 0);
    assert_int_equal(post.count, 1);
    assert_string_equal(post.nodes[0].name, "n2");
    assert_string_equal(post.nodes[0].address, "192.0.2.2");
    assert_true(post.nodes[0].port == 5222 && post.nodes[0].tls_port == 5223);
    store_close(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_failover_target_is_another_serving_node),
        cmocka_unit_test(the_failover_target_is_in_another_site),
        cmocka_unit_test(serving_nodes_are_listed),
        cmocka_unit_test(a_drained_node_redirects_clients),
        cmocka_unit_test(the_home_comes_first_while_it_serves),
        cmocka_unit_test(addresses_are_written_for_clients),
        cmocka_unit_test(the_tables_are_read),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
