/* SPDX-License-Identifier: Apache-2.0 */
/* The nodes' observations of each other are recorded in the log. */
#include "cluster/ha/leases.h"

#include "cluster/ha/node_view.h"
#include "tests/support/clusterworld.h"

/* Limit for a detection that takes 250 ms, plus an election if the leader died. It allows for a
 * busy machine, but is shorter than a lease. */
enum { SOON_MS = LIVENESS_LEASE_MS - 500 };

/* Whether node `at`'s state marks node `id` as down. */
static bool is_down(const struct clusterworld *w, size_t at, uint64_t id)
{
    Store__NodeRow *row = NULL;
    assert_int_equal(read_node(replica_view(w->nodes[at].replica), id, &row), 1);
    const bool is_down = row->is_down;
    store__node_row__free_unpacked(row, NULL);
    return is_down;
}

static bool shows_down(const struct clusterworld *w, size_t at, uint64_t id)
{
    struct cluster_nodes *nodes = cluster_nodes(w->nodes[at].cluster);
    bool is_down = false;
    for (size_t i = 0; i < nodes->count; i++)
        is_down = is_down || (nodes->nodes[i].id == id && nodes->nodes[i].is_down);
    shared_ref_unref(&nodes->value);
    return is_down;
}

/* Whether every node's table has every node as up, with its current port. Each start uses a new
 * port. */
static bool is_settled(const struct clusterworld *w)
{
    for (size_t at = 0; at < 3; at++)
        for (size_t i = 0; i < 3; i++) {
            Store__NodeRow *row = NULL;
            if (read_node(replica_view(w->nodes[at].replica), w->nodes[i].id, &row) != 1)
                return false;
            const bool is_good =
                !row->is_down && row->port == cluster_port(w->nodes[i].cluster);
            store__node_row__free_unpacked(row, NULL);
            if (!is_good)
                return false;
        }
    return true;
}

static void open_three(struct clusterworld *w)
{
    clusterworld_open(w);
    for (size_t i = 0; i < 3; i++)
        clusterworld_start(w, i);
    clusterworld_found(w);
    clusterworld_add(w, 1);
    clusterworld_add(w, 2);
    CLUSTERWORLD_UNTIL(w, clusterworld_voters(w, 0) == 3 && clusterworld_voters(w, 1) == 3 &&
                              clusterworld_voters(w, 2) == 3);
}

static void kill_and_start(struct clusterworld *w, size_t dead)
{
    const size_t other = dead == 0 ? 1 : 0;
    const uint64_t id = w->nodes[dead].id;
    CLUSTERWORLD_UNTIL(w, is_settled(w));
    clusterworld_stop(w, dead);
    const uint64_t begun_ms = monoclock_ms();
    CLUSTERWORLD_UNTIL(w, is_down(w, other, id));
    assert_true(monoclock_ms() - begun_ms < SOON_MS);
    CLUSTERWORLD_UNTIL(w, shows_down(w, other, id));
    clusterworld_start(w, dead);
}

/* A dead node's links close and its port refuses connections, so it is detected before its
 * lease expires. */
static void a_dead_node_is_detected_at_once(void **state)
{
    (void)state;
    struct clusterworld w;
    open_three(&w);
    for (size_t dead = 3; dead-- > 0;) /* including the leader */
        kill_and_start(&w, dead);
    CLUSTERWORLD_UNTIL(&w, is_settled(&w));
    clusterworld_close(&w);
}

/* A node that the log marks as down reports that it is not ready. */
static void a_node_marked_down_is_not_ready(void **state)
{
    (void)state;
    struct leases l = {.yielded_ms = 0};
    Store__NodeRow row = STORE__NODE_ROW__INIT;
    struct node_view view = {.self = 1, .rows = {&row}, .row_count = 1};
    const struct replica_group group = {.member_count = 1};
    struct cluster_report report = {.epoch = 1, .is_ready = true};
    struct clusterworld w;
    clusterworld_open(&w);
    struct links *links = NULL;
    static const struct links_events events = {.closed = NULL};
    static const char *const addresses[] = {"127.0.0.1"};
    const struct links_config config = {.loop = w.home,
                                        .address = addresses[0],
                                        .product = "test",
                                        .addresses = addresses,
                                        .address_count = 1,
                                        .events = &events};
    assert_int_equal(links_open(&config, &links), 0);
    row.node_id = 1;
    row.epoch = 1;
    leases_report(&l, &view, links, &group, &report, 1000);
    assert_true(report.is_ready);
    row.is_down = true;
    leases_report(&l, &view, links, &group, &report, 1500);
    assert_false(report.is_ready);
    links_close(links);
    clusterworld_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_dead_node_is_detected_at_once),
        cmocka_unit_test(a_node_marked_down_is_not_ready),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
