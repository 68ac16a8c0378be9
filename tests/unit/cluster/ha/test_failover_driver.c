/* SPDX-License-Identifier: Apache-2.0 */
/* Failover states on real nodes that back each other up. */
#include "cluster/ha/failover_driver.h"

#include "base/sys/metric.h"
#include "replication/read/read_group.h"
#include "tests/support/clusterworld.h"

/* Whether every running node reports this state for node `id`. */
static bool shows(const struct clusterworld *w, uint64_t id, enum failover_state state,
                  enum failover_reason reason)
{
    for (size_t at = 0; at < 3; at++) {
        struct cluster_nodes *nodes =
            w->nodes[at].cluster ? cluster_nodes(w->nodes[at].cluster) : NULL;
        bool is_so = false;
        for (size_t i = 0; nodes && i < nodes->count; i++)
            is_so = is_so || (nodes->nodes[i].id == id && nodes->nodes[i].state == state &&
                              nodes->nodes[i].state_reason == reason);
        if (nodes)
            shared_ref_unref(&nodes->value);
        if (nodes && !is_so)
            return false;
    }
    return true;
}

static void order(struct clusterworld *w, uint64_t id, Store__OrderKind what)
{
    Store__NodeOrder body = STORE__NODE_ORDER__INIT;
    body.node_id = id;
    body.order = what;
    clusterworld_commit(w, 2, STORE_COMMAND(NODE_ORDER, node_order, &body));
    assert_int_equal(w->outcome, STORE__RESULT__OUTCOME__DONE);
}

static void expect_pair(struct clusterworld *w, enum failover_state one,
                        enum failover_reason one_reason, enum failover_state other,
                        enum failover_reason other_reason)
{
    CLUSTERWORLD_UNTIL(w, shows(w, w->nodes[0].id, one, one_reason) &&
                              shows(w, w->nodes[1].id, other, other_reason));
}

static void expect_normal(struct clusterworld *w)
{
    expect_pair(w, FAILOVER_NORMAL, FAILOVER_NO_REASON, FAILOVER_NORMAL, FAILOVER_NO_REASON);
}

static void put_group(struct clusterworld *w, size_t at, size_t count, bool is_ha, int mode)
{
    uint64_t ids[] = {w->nodes[0].id, w->nodes[1].id};
    Store__GroupPut put = STORE__GROUP_PUT__INIT;
    put.mode = (Store__GroupPut__Mode)mode;
    put.name = (char *)"pair1";
    put.node_ids = ids;
    put.n_node_ids = count;
    put.is_ha = is_ha;
    put.fallback_s = 1;
    clusterworld_commit(w, at, STORE_COMMAND(GROUP_PUT, group_put, &put));
    assert_int_equal(w->outcome, STORE__RESULT__OUTCOME__DONE);
}

/* Starts three nodes. The first two form a redundancy group. */
static void open_pair(struct clusterworld *w)
{
    clusterworld_open(w);
    for (size_t i = 0; i < 3; i++)
        clusterworld_start(w, i);
    clusterworld_found(w);
    clusterworld_add(w, 1);
    clusterworld_add(w, 2);
    CLUSTERWORLD_UNTIL(w, clusterworld_voters(w, 0) == 3 && clusterworld_voters(w, 2) == 3);
    expect_normal(w);
    put_group(w, 2, 2, true, STORE__GROUP_PUT__MODE__CREATE);
}

static void a_pair_fails_over_and_falls_back(void **state)
{
    (void)state;
    struct clusterworld w;
    struct strbuf metrics = {0};
    open_pair(&w);
    order(&w, w.nodes[0].id, STORE__ORDER_KIND__ORDER_FAILOVER);
    expect_pair(&w, FAILOVER_IDLE, FAILOVER_ADMIN_REQUEST, FAILOVER_BACKUP,
                FAILOVER_ADMIN_REQUEST);
    order(&w, w.nodes[0].id, STORE__ORDER_KIND__ORDER_FALLBACK);
    expect_normal(&w);

    clusterworld_stop(&w, 0); /* a clean stop, which it announces */
    expect_pair(&w, FAILOVER_DOWN, FAILOVER_STOPPED, FAILOVER_BACKUP, FAILOVER_PEER_REBOOT);
    metric_render(&metrics, false);
    assert_non_null(strstr(metrics.data, "presenced_cluster_node_state{node=\"n1\","
                                         "state=\"Down\"} 1"));
    strbuf_done(&metrics);
    clusterworld_start(&w, 0);
    expect_normal(&w); /* automatic fallback */
    clusterworld_close(&w);
}

static void open_one(struct clusterworld *w)
{
    clusterworld_open(w);
    clusterworld_start(w, 0);
    clusterworld_found(w);
    CLUSTERWORLD_UNTIL(w, shows(w, w->nodes[0].id, FAILOVER_NORMAL, FAILOVER_NO_REASON));
}

static void a_node_without_a_partner_is_normal(void **state)
{
    (void)state;
    struct clusterworld w;
    open_one(&w);
    put_group(&w, 0, 1, false, STORE__GROUP_PUT__MODE__CREATE);
    CLUSTERWORLD_UNTIL(&w, shows(&w, w.nodes[0].id, FAILOVER_UNKNOWN, FAILOVER_HA_NOT_ENABLED));
    put_group(&w, 0, 1, true, STORE__GROUP_PUT__MODE__REPLACE);
    CLUSTERWORLD_UNTIL(&w, shows(&w, w.nodes[0].id, FAILOVER_NORMAL, FAILOVER_NO_REASON));
    clusterworld_close(&w);
}

/* The first node's epoch while the log marks it as up; otherwise 0. */
static uint64_t epoch_if_up(const struct clusterworld *w)
{
    Store__NodeRow *row = NULL;
    assert_int_equal(read_node(replica_view(w->nodes[0].replica), w->nodes[0].id, &row), 1);
    const uint64_t epoch = row->is_down ? 0 : row->epoch;
    store__node_row__free_unpacked(row, NULL);
    return epoch;
}

/* A node that was partitioned may become leader before the log records its return. */
static void a_leader_never_enters_the_down_state(void **state)
{
    (void)state;
    struct clusterworld w;
    bool is_gone = false;
    Store__NodeDown down = STORE__NODE_DOWN__INIT;
    open_one(&w);
    down.node_id = w.nodes[0].id;
    down.epoch = epoch_if_up(&w);
    clusterworld_commit(&w, 0, STORE_COMMAND(NODE_DOWN, node_down, &down));
    assert_int_equal(w.outcome, STORE__RESULT__OUTCOME__DONE);
    CLUSTERWORLD_UNTIL(&w, epoch_if_up(&w));
    clusterworld_set(&w, 0, "auth.token_days",
                     "3"); /* waits until earlier commands are applied */
    int rc = 0;
    READ_EACH (read_group_events, it, replica_view(w.nodes[0].replica), &rc) {
        is_gone = it.row->to == STORE__NODE_CONDITION__CONDITION_DOWN;
        if (is_gone)
            break;
    }
    assert_int_equal(rc, 0);
    assert_false(is_gone);
    clusterworld_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_pair_fails_over_and_falls_back),
        cmocka_unit_test(a_node_without_a_partner_is_normal),
        cmocka_unit_test(a_leader_never_enters_the_down_state),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
