/* SPDX-License-Identifier: Apache-2.0 */
/* A node fetches a snapshot when the other nodes have compacted the entries that it needs. */
#include "cluster/transfer/checkpoint_pull.h"

#include "tests/support/clusterworld.h"

enum { ROWS = 300 };

static void set_rows(struct clusterworld *w, size_t at, int from, int to)
{
    for (int i = from; i < to; i++) {
        char name[16];
        (void)snprintf(name, sizeof(name), "k%d", i);
        clusterworld_set(w, at, name, "v");
        assert_int_equal(w->rc, 0);
    }
}

static uint64_t first_index(const struct clusterworld *w, size_t at)
{
    struct replica_status status;
    replica_status(w->nodes[at].replica, &status);
    return status.first_index;
}

static void put_user(struct clusterworld *w)
{
    Store__UserPut user = STORE__USER_PUT__INIT;
    user.user = (char *)"a@sim.example";
    clusterworld_commit(w, 0, STORE_COMMAND(USER_PUT, user_put, &user));
    assert_int_equal(w->rc, 0);
}

static bool has_user(const struct clusterworld *w, size_t at)
{
    Store__UserRow *row = NULL;
    const int rc = read_user(replica_view(w->nodes[at].replica), SPAN("a@sim.example"), &row);
    store__user_row__free_unpacked(row, NULL);
    return rc == 1;
}

static void open_small(struct clusterworld *w)
{
    clusterworld_open(w);
    w->compact_after = w->keep_entries = 20;
    w->flush_size = 4 << 10;
    clusterworld_start(w, 0);
    clusterworld_found(w);
    put_user(w);
    set_rows(w, 0, 0, ROWS);
    CLUSTERWORLD_UNTIL(w, first_index(w, 0) > 100);
}

static void a_new_node_fetches_a_snapshot(void **state)
{
    (void)state;
    struct clusterworld w;
    open_small(&w);
    clusterworld_start(&w, 1);
    clusterworld_add(&w, 1);
    CLUSTERWORLD_UNTIL(&w, clusterworld_voters(&w, 0) == 2 && clusterworld_voters(&w, 1) == 2);
    CLUSTERWORLD_UNTIL(&w,
                       first_index(&w, 1) > 100); /* reported after the snapshot is installed */
    assert_true(clusterworld_has(&w, 1, "k0", "v"));
    clusterworld_set(&w, 1, "after", "1");
    assert_int_equal(w.rc, 0);

    clusterworld_stop(&w, 1); /* the restart moves the staged snapshot into place */
    clusterworld_start(&w, 1);
    CLUSTERWORLD_UNTIL(&w, clusterworld_has(&w, 1, "after", "1"));
    assert_true(clusterworld_has(&w, 1, "k1", "v"));
    clusterworld_set(&w, 1, "and-later", "1");
    assert_int_equal(w.rc, 0);
    clusterworld_close(&w);
}

static void a_lagging_node_fetches_a_snapshot(void **state)
{
    (void)state;
    struct clusterworld w;
    open_small(&w);
    clusterworld_start(&w, 1);
    clusterworld_start(&w, 2);
    clusterworld_add(&w, 1);
    clusterworld_add(&w, 2);
    CLUSTERWORLD_UNTIL(&w, clusterworld_voters(&w, 0) == 3 && clusterworld_voters(&w, 2) == 3);
    clusterworld_stop(&w, 2);
    const uint64_t before = first_index(&w, 0);
    set_rows(&w, 0, ROWS, 2 * ROWS);
    CLUSTERWORLD_UNTIL(&w, first_index(&w, 0) > before + ROWS / 2);
    for (int round = 0; round < 6; round++) { /* stops at various stages of the transfer */
        clusterworld_start(&w, 2);
        (void)poll(NULL, 0, round * 40);
        clusterworld_stop(&w, 2);
    }
    clusterworld_start(&w, 2);
    CLUSTERWORLD_UNTIL(&w, clusterworld_has(&w, 2, "k599", "v"));
    assert_true(clusterworld_has(&w, 2, "k300", "v"));
    clusterworld_set(&w, 2, "after", "1");
    assert_int_equal(w.rc, 0);
    clusterworld_close(&w);
}

/* Checks that the witness has the cluster's settings, but no users. */
static void check_witness(struct clusterworld *w, const char *value)
{
    CLUSTERWORLD_UNTIL(w, clusterworld_has(w, 1, "k0", "v"));
    CLUSTERWORLD_UNTIL(w, first_index(w, 1) > 100);
    assert_true(has_user(w, 0) && !has_user(w, 1));
    clusterworld_set(w, 1, "after", value);
    assert_int_equal(w->rc, 0);
}

static void a_witness_keeps_only_cluster_data(void **state)
{
    (void)state;
    struct clusterworld w;
    open_small(&w);
    w.nodes[1].is_witness = true;
    clusterworld_start(&w, 1);
    clusterworld_add(&w, 1);
    for (int round = 0; round < 2; round++) {
        check_witness(&w, round ? "2" : "1");
        clusterworld_stop(&w, 1);
        clusterworld_start(&w, 1);
    }
    CLUSTERWORLD_UNTIL(&w, clusterworld_has(&w, 1, "after", "2"));
    clusterworld_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_new_node_fetches_a_snapshot),
        cmocka_unit_test(a_lagging_node_fetches_a_snapshot),
        cmocka_unit_test(a_witness_keeps_only_cluster_data),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
