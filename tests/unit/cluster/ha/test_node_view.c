/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "cluster/ha/node_view.h"
#include "replication/replica.h"
#include "tests/support/store.h"

enum { NOW_MS = 5000 };

/* Nodes 1 (this one) and 2, and 3, which was removed. */
static void view_make(struct node_view *v)
{
    *v = (struct node_view){.self = 1, .row_count = 3};
    for (uint64_t i = 0; i < 3; i++) {
        char name[8];
        (void)snprintf(name, sizeof(name), "n%d", (int)i + 1);
        char address[] = "192.0.2.1";
        char *addresses[] = {address};
        Store__NodeRow row = STORE__NODE_ROW__INIT;
        uint8_t bytes[256];
        row.node_id = i + 1;
        row.name = name;
        row.is_removed = i == 2;
        row.addresses = addresses;
        row.n_addresses = 1;
        row.port = 7500;
        v->rows[i] = store__node_row__unpack(NULL, store__node_row__pack(&row, bytes), bytes);
    }
}

/* Over time, more nodes join and leave than a view can hold. */
static void removed_nodes_leave_the_view(void **state)
{
    enum { LAST = CLUSTER_NODES_MAX + 10, STILL_COUNTED = 5 };
    (void)state;
    struct node_view v = {.self = 1};
    struct replica_group group = {.member_count = 1, .members = {{.id = STILL_COUNTED}}};
    struct links_peer peers[CLUSTER_NODES_MAX];
    struct store s;
    store_open(&s);
    (void)store_init(&s);
    for (uint64_t id = 2; id <= LAST; id++) {
        (void)store_token(&s, (char)id, 60);
        assert_string_equal(store_join(&s, (char)id, id, "n2", 0).reason, "");
        if (id < LAST)
            (void)store_node_remove(&s, id, "");
    }
    node_view_read(&v, store_view(&s), &group);
    assert_int_equal(v.row_count, 3);
    assert_non_null(node_view_find(&v, 1));
    assert_int_equal(node_view_peers(&v, peers),
                     2); /* a removed Raft member may still have to vote */
    assert_true(peers[0].id == STILL_COUNTED && peers[0].port == 7500);
    assert_int_equal(peers[1].id, LAST);
    assert_false(node_view_has_left(&v, store_view(&s), STILL_COUNTED));
    group.member_count = 0;
    node_view_read(&v, store_view(&s), &group);
    assert_int_equal(node_view_peers(&v, peers), 1);
    assert_true(node_view_has_left(&v, store_view(&s), STILL_COUNTED));
    assert_false(node_view_has_left(&v, store_view(&s), LAST + 1));
    node_view_done(&v);
    store_close(&s);
}

static void the_picture_shows_links_and_reports(void **state)
{
    (void)state;
    struct node_view v;
    const struct replica_group group = {.member_count = 2,
                                        .members = {{.id = 1, .role = MEMBERSHIP_VOTER},
                                                    {.id = 2, .role = MEMBERSHIP_STANDBY}}};
    const struct cluster_report report = {.applied_index = 7, .version = "1.2"};
    view_make(&v);
    assert_true(node_view_link(&v, 2, false, "connection refused"));
    assert_false(node_view_link(&v, 2, false, "connection refused"));
    struct cluster_nodes *nodes = node_view_picture(&v, &group, NOW_MS);
    assert_int_equal(nodes->count, 2);
    assert_true(nodes->nodes[0].is_self && nodes->nodes[0].is_up && nodes->nodes[0].is_voter);
    const struct cluster_node *other = &nodes->nodes[1];
    assert_true(!other->is_up && other->is_member && !other->is_voter);
    assert_string_equal(other->why, "connection refused");
    assert_string_equal(other->address, "192.0.2.1");
    assert_true(other->silent_ms == UINT64_MAX);
    shared_ref_unref(&nodes->value);

    assert_true(node_view_link(&v, 2, true, ""));
    node_view_report(&v, 2, &report, -20, NOW_MS - 300);
    nodes = node_view_picture(&v, &group, NOW_MS);
    other = &nodes->nodes[1];
    assert_true(other->is_up && other->silent_ms == 300 && other->clock_ahead_ms == -20);
    assert_int_equal(other->report.applied_index, 7);
    assert_string_equal(other->why, "");
    shared_ref_unref(&nodes->value);
    node_view_done(&v);
}

static void removed_nodes_are_left_out_of_the_mesh(void **state)
{
    (void)state;
    struct node_view v;
    struct live_mesh_node nodes[CLUSTER_NODES_MAX];
    uint64_t reached[CLUSTER_NODES_MAX];
    view_make(&v);
    v.rows[1]->role = STORE__NODE_ROLE__NODE_WITNESS;
    (void)node_view_link(&v, 2, true, "");
    (void)node_view_link(&v, 3, false, "it was removed");
    assert_int_equal(node_view_live(&v, nodes), 2);
    assert_true(nodes[0].id == 1 && !nodes[0].is_witness && !nodes[0].is_up);
    assert_true(nodes[1].id == 2 && nodes[1].is_witness && nodes[1].is_up);
    assert_int_equal(node_view_reached(&v, reached), 1);
    assert_int_equal(reached[0], 2);
    node_view_done(&v);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(removed_nodes_leave_the_view),
        cmocka_unit_test(the_picture_shows_links_and_reports),
        cmocka_unit_test(removed_nodes_are_left_out_of_the_mesh),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
