/* SPDX-License-Identifier: Apache-2.0 */
/* Redundancy groups, administrators' orders (failover, fallback, drain), node states and their
 * event history. */
#include "tests/support/unit.h"

#include "replication/apply/apply_group.h"
#include "replication/read/read_group.h"
#include "tests/support/store.h"

enum {
    DONE = STORE__RESULT__OUTCOME__DONE,
    EXISTS = STORE__RESULT__OUTCOME__EXISTS,
    NOT_FOUND = STORE__RESULT__OUTCOME__NOT_FOUND,
    MALFORMED = STORE__RESULT__OUTCOME__MALFORMED,
    CREATE = STORE__GROUP_PUT__MODE__CREATE,
    REPLACE = STORE__GROUP_PUT__MODE__REPLACE,
    NORMAL = STORE__NODE_CONDITION__CONDITION_NORMAL,
    IDLE = STORE__NODE_CONDITION__CONDITION_IDLE,
    BACKUP = STORE__NODE_CONDITION__CONDITION_BACKUP,
    ADMIN_REQUEST = STORE__NODE_REASON__REASON_ADMIN_REQUEST,
    WITNESS = 4, /* its node ID */
};

/* Nodes n1, n2, n3 and the witness w. */
static void open_cluster(struct store *s)
{
    static const char *const names[] = {"n1", "n2", "n3", "w"};
    store_open(s);
    assert_int_equal(store_init(s).outcome, DONE);
    for (uint64_t id = 2; id <= WITNESS; id++) {
        (void)store_token(s, (char)id, 60);
        assert_int_equal(store_join(s, (char)id, id, names[id - 1], id == WITNESS).outcome,
                         DONE);
    }
}

static Store__Result put(struct store *s, int mode, const char *name, uint64_t one,
                         uint64_t other, bool is_ha)
{
    uint64_t ids[] = {one, other, 3};
    Store__GroupPut c = STORE__GROUP_PUT__INIT;
    c.mode = (Store__GroupPut__Mode)mode;
    c.name = store_text(s, name);
    c.node_ids = ids;
    c.n_node_ids = other ? 2 : 1;
    c.is_ha = is_ha;
    c.fallback_s = 300;
    return store_apply(s, STORE_COMMAND(GROUP_PUT, group_put, &c));
}

static Store__Result remove_group(struct store *s, const char *name)
{
    Store__GroupRemove c = STORE__GROUP_REMOVE__INIT;
    c.name = store_text(s, name);
    return store_apply(s, STORE_COMMAND(GROUP_REMOVE, group_remove, &c));
}

static Store__Result order_by(struct store *s, uint64_t node_id, int what, const char *by)
{
    Store__NodeOrder c = STORE__NODE_ORDER__INIT;
    c.node_id = node_id;
    c.order = (Store__OrderKind)what;
    c.by = store_text(s, by);
    return store_apply(s, STORE_COMMAND(NODE_ORDER, node_order, &c));
}

static Store__Result order(struct store *s, uint64_t node_id, int what)
{
    return order_by(s, node_id, what, "uid 0");
}

static Store__Result was_found(struct store *s, uint64_t node_id, int condition, int reason,
                               uint64_t order_us)
{
    Store__NodeStates c = STORE__NODE_STATES__INIT;
    Store__NodeState state = STORE__NODE_STATE__INIT;
    Store__NodeState *states[] = {&state};
    state.node_id = node_id;
    state.condition = (Store__NodeCondition)condition;
    state.reason = (Store__NodeReason)reason;
    state.epoch = 1;
    state.order_us = order_us;
    c.states = states;
    c.n_states = 1;
    return store_apply(s, STORE_COMMAND(NODE_STATES, node_states, &c));
}

static Store__NodeRow node(struct store *s, uint64_t node_id)
{
    Store__NodeRow *row = NULL;
    assert_int_equal(read_node(store_view(s), node_id, &row), 1);
    const Store__NodeRow copy = *row;
    store__node_row__free_unpacked(row, NULL);
    return copy; /* only its numeric fields are valid */
}

/* The rows run in order and share state. */
static const struct put_case {
    const char *name;
    int mode, outcome;
    const char *group;
    uint64_t one, other;
    const char *reason;
} group_puts[] = {
    {"a pair", CREATE, DONE, "pair1", 1, 2, ""},
    {"the same name again", CREATE, EXISTS, "pair1", 3, 0, ""},
    {"a node of another group", CREATE, 0, "pair2", 3, 2, "node-taken"},
    {"a witness", CREATE, 0, "pair2", 3, WITNESS, "node-unknown"},
    {"an unknown node", CREATE, 0, "pair2", 9, 0, "node-unknown"},
    {"replace a missing group", REPLACE, NOT_FOUND, "pair2", 3, 0, ""},
    {"one node", CREATE, DONE, "pair2", 3, 0, ""},
    {"a node twice", CREATE, MALFORMED, "pair3", 3, 3, ""},
    {"no name", CREATE, MALFORMED, "", 3, 0, ""},
    {"a bad name", CREATE, MALFORMED, "a b", 3, 0, ""},
    {"an unknown mode", 2, MALFORMED, "pair2", 3, 0, ""},
    {"replace the nodes", REPLACE, DONE, "pair1", 2, 0, ""},
    {"add the node that was freed", REPLACE, DONE, "pair2", 3, 1, ""},
};

static void expect_groups(struct store *s, const char *names)
{
    struct strbuf found_names = {0};
    strbuf_add_text(&found_names, "");
    int rc = 0;
    READ_EACH (read_group_table, it, store_view(s), &rc)
        strbuf_printf(&found_names, "%s:%d%s ", it.row->name, (int)it.row->n_node_ids,
                      it.row->is_ha ? "" : "-");
    assert_int_equal(rc, 0);
    assert_true(span_is(strbuf_span(&found_names), names));
    strbuf_done(&found_names);
}

static void groups_are_made_of_free_nodes(void **state)
{
    (void)state;
    struct store s;
    open_cluster(&s);
    for (size_t i = 0; i < COUNT_OF(group_puts); i++) {
        const struct put_case *c = &group_puts[i];
        const Store__Result r = put(&s, c->mode, c->group, c->one, c->other, true);
        const int want = c->reason[0] ? STORE__RESULT__OUTCOME__REFUSED : c->outcome;
        if ((int)r.outcome != want || strcmp(r.reason, c->reason) != 0)
            fail_msg("%s: %d %s", c->name, (int)r.outcome, r.reason);
    }
    expect_groups(&s, "pair1:1 pair2:2 ");
    Store__GroupRow *row = NULL;
    assert_int_equal(read_group(store_view(&s), "pair2", &row), 1);
    assert_true(row->node_ids[0] == 3 && row->node_ids[1] == 1 && row->fallback_s == 300);
    store__group_row__free_unpacked(row, NULL);

    assert_int_equal(store_node_remove(&s, 2, "").outcome, DONE); /* removes pair1 too */
    assert_int_equal(store_node_remove(&s, 1, "").outcome, DONE);
    expect_groups(&s, "pair2:1 ");
    assert_int_equal(remove_group(&s, "pair2").outcome, DONE);
    assert_int_equal(remove_group(&s, "pair2").outcome, NOT_FOUND);
    expect_groups(&s, "");
    store_close(&s);
}

static void changing_a_group_resets_node_states(void **state)
{
    (void)state;
    struct store s;
    open_cluster(&s);
    (void)put(&s, CREATE, "pair1", 1, 2, true);
    assert_int_equal(was_found(&s, 1, IDLE, ADMIN_REQUEST, 0).outcome, DONE);
    (void)put(&s, REPLACE, "pair1", 2, 1, true); /* same nodes, reordered */
    assert_int_equal(node(&s, 1).condition, IDLE);
    (void)put(&s, REPLACE, "pair1", 2, 3, true);
    assert_int_equal(node(&s, 1).condition, 0);
    (void)was_found(&s, 2, IDLE, ADMIN_REQUEST, 0);
    (void)put(&s, REPLACE, "pair1", 2, 3, false);
    assert_int_equal(node(&s, 2).condition, 0);
    store_close(&s);
}

static void orders_last_until_they_are_fulfilled(void **state)
{
    (void)state;
    struct store s;
    open_cluster(&s);
    assert_int_equal(order(&s, 9, 1).outcome, NOT_FOUND);
    assert_int_equal(order(&s, 1, 5).outcome, MALFORMED);
    assert_int_equal(order(&s, 1, -1).outcome, MALFORMED);
    assert_int_equal(order(&s, 1, STORE__ORDER_KIND__ORDER_DRAIN).outcome, DONE);
    assert_string_equal(store_feed(&s, s.index - 1), "node:");
    const uint64_t first_us = node(&s, 1).order_us;
    assert_true(first_us == s.stamp_us);
    s.stamp_us += STORE_SECOND_US;
    (void)order(&s, 1, STORE__ORDER_KIND__ORDER_FALLBACK);
    (void)was_found(&s, 1, NORMAL, 0, first_us); /* refers to the superseded order */
    assert_int_equal(node(&s, 1).order, STORE__ORDER_KIND__ORDER_FALLBACK);
    (void)was_found(&s, 1, NORMAL, 0, s.stamp_us);
    assert_int_equal(node(&s, 1).order, 0);
    assert_int_equal(store_node_remove(&s, 1, "").outcome, DONE);
    assert_string_equal(order(&s, 1, 1).reason, "node-removed");
    store_close(&s);
}

static void expect_events(struct store *s, const char *events)
{
    struct strbuf output = {0};
    int rc = 0;
    READ_EACH (read_group_events, it, store_view(s), &rc)
        strbuf_printf(&output, "%s %d>%d%s%s, ", it.row->node_name, (int)it.row->from,
                      (int)it.row->to, it.row->by[0] ? " by " : "", it.row->by);
    assert_int_equal(rc, 0);
    assert_string_equal(output.data, events);
    strbuf_done(&output);
}

static void an_order_is_credited_for_both_nodes_of_a_pair(void **state)
{
    (void)state;
    struct store s;
    open_cluster(&s);
    (void)put(&s, CREATE, "pair1", 1, 2, true);
    (void)order_by(&s, 2, STORE__ORDER_KIND__ORDER_FALLBACK, "uid 7"); /* an earlier order */
    s.stamp_us += STORE_SECOND_US;
    (void)order(&s, 1, STORE__ORDER_KIND__ORDER_FAILOVER);
    (void)was_found(&s, 1, IDLE, ADMIN_REQUEST, 0);
    (void)was_found(&s, 2, BACKUP, ADMIN_REQUEST, 0);
    expect_events(&s, "n2 0>4 by uid 0, n1 0>2 by uid 0, ");
    (void)put(&s, REPLACE, "pair1", 1, 2, false); /* HA off: orders are per node */
    (void)was_found(&s, 2, IDLE, ADMIN_REQUEST, 0);
    expect_events(&s, "n2 0>2 by uid 7, n2 0>4 by uid 0, n1 0>2 by uid 0, ");
    store_close(&s);
}

static void the_event_history_is_bounded(void **state)
{
    (void)state;
    struct store s;
    size_t count = 0;
    open_cluster(&s);
    assert_int_equal(was_found(&s, 1, 99, 0, 0).outcome, MALFORMED);
    assert_int_equal(was_found(&s, 1, 0, 99, 0).outcome, MALFORMED);
    (void)was_found(&s, 1, NORMAL, 0, 0);
    (void)was_found(&s, 1, NORMAL, 0, 0); /* no change */
    assert_string_equal(store_feed(&s, s.index - 1), "");
    (void)order(&s, 1, 1);
    (void)was_found(&s, 1, IDLE, ADMIN_REQUEST, 0);
    expect_events(&s, "n1 3>2 by uid 0, n1 0>3, ");
    for (int i = 0; i < APPLY_GROUP_EVENTS_MAX; i++)
        (void)was_found(&s, 2, i % 2 ? NORMAL : IDLE, 0, 0);
    int rc = 0;
    READ_EACH (read_group_events, it, store_view(&s), &rc)
        count += 1;
    assert_int_equal(rc, 0);
    assert_int_equal(count, APPLY_GROUP_EVENTS_MAX);
    store_close(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(groups_are_made_of_free_nodes),
        cmocka_unit_test(changing_a_group_resets_node_states),
        cmocka_unit_test(orders_last_until_they_are_fulfilled),
        cmocka_unit_test(an_order_is_credited_for_both_nodes_of_a_pair),
        cmocka_unit_test(the_event_history_is_bounded),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
