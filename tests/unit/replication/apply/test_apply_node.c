/* SPDX-License-Identifier: Apache-2.0 */
/* Cluster creation, node membership, epochs, join tokens and the cluster CA. */
#include "tests/support/unit.h"

#include "replication/apply/apply_node.h"
#include "replication/read/read_node.h"
#include "tests/support/store.h"

enum {
    DONE = STORE__RESULT__OUTCOME__DONE,
    DUPLICATE = STORE__RESULT__OUTCOME__DUPLICATE,
    STALE = STORE__RESULT__OUTCOME__STALE,
    EXISTS = STORE__RESULT__OUTCOME__EXISTS,
    NOT_FOUND = STORE__RESULT__OUTCOME__NOT_FOUND,
    MALFORMED = STORE__RESULT__OUTCOME__MALFORMED,
    FULL = STORE__NODE_ROLE__NODE_FULL,
    WITNESS = STORE__NODE_ROLE__NODE_WITNESS,
};

static Store__Result up(struct store *s, uint64_t node_id, const char *name, uint64_t epoch,
                        uint64_t boot_id)
{
    Store__NodeUp c = STORE__NODE_UP__INIT;
    c.node_id = node_id;
    c.node_name = store_text(s, name);
    c.epoch = epoch;
    c.boot_id = boot_id;
    return store_apply(s, STORE_COMMAND(NODE_UP, node_up, &c));
}

static Store__Result put(struct store *s, uint64_t node_id, const char *group)
{
    Store__NodePut c = STORE__NODE_PUT__INIT;
    c.node_id = node_id;
    c.node = store_node_data(s, group);
    return store_apply(s, STORE_COMMAND(NODE_PUT, node_put, &c));
}

/* Returns the row of a node, which must exist. */
static Store__NodeRow node(struct store *s, uint64_t node_id)
{
    Store__NodeRow *row = NULL;
    assert_int_equal(read_node(store_view(s), node_id, &row), 1);
    Store__NodeRow copy = *row;
    copy.name = store_text(s, row->name);
    copy.group = store_text(s, row->group);
    store__node_row__free_unpacked(row, NULL);
    copy.addresses = NULL;
    return copy;
}

/* A cluster of n1 with a token `t`. */
static void open_cluster(struct store *s)
{
    store_open(s);
    assert_int_equal(store_init(s).outcome, DONE);
    assert_int_equal(store_token(s, 't', 3600).outcome, DONE);
}

static void cluster_is_initialized_once(void **state)
{
    (void)state;
    struct store s;
    store_open(&s);
    Store__ClusterInit c = STORE__CLUSTER_INIT__INIT;
    c.cluster_id = store_bytes("0123456789abcdef");
    c.domain = store_text(&s, "demo.example");
    c.node_id = 1;
    c.node_name = store_text(&s, "n1");
    c.node = store_node_data(&s, "pair1");
    c.node->n_addresses = 0;
    assert_int_equal(store_apply(&s, STORE_COMMAND(CLUSTER_INIT, cluster_init, &c)).outcome,
                     MALFORMED);
    c.node->n_addresses = 1;
    assert_int_equal(up(&s, 1, "n1", 1, 5).outcome, DONE); /* NodeUp precedes it in every log */
    assert_int_equal(store_apply(&s, STORE_COMMAND(CLUSTER_INIT, cluster_init, &c)).outcome,
                     DONE);
    const Store__NodeRow row = node(&s, 1);
    assert_string_equal(row.group, "pair1");
    assert_int_equal(row.epoch, 1);
    assert_int_equal(row.boot_id, 5);
    assert_int_equal(row.port, 7500);
    assert_true(row.joined_us == s.stamp_us);
    assert_string_equal(store_feed(&s, s.index - 1), "node:");
    assert_string_equal(store_init(&s).reason, "has-domain");
    store_close(&s);
}

static void epochs_are_consecutive(void **state)
{
    (void)state;
    struct store s;
    store_open(&s);
    assert_int_equal(up(&s, 0, "n1", 1, 0).outcome, MALFORMED);
    assert_int_equal(up(&s, 1, "n1", 2, 0).outcome, STALE);
    assert_int_equal(up(&s, 1, "n1", 1, 0).outcome, DONE);
    assert_int_equal(store_init(&s).outcome, DONE); /* keeps the epoch */
    assert_int_equal(up(&s, 1, "n1", 1, 0).outcome, STALE);
    assert_int_equal(up(&s, 1, "n1", 2, 0).outcome, DONE);
    assert_string_equal(store_feed(&s, 0), ""); /* no feed row without a boot_id */
    store_close(&s);
}

static void node_up_is_idempotent(void **state)
{
    (void)state;
    struct store s;
    open_cluster(&s);
    assert_int_equal(up(&s, 1, "n1", 1, 7).outcome, DONE);
    assert_string_equal(store_feed(&s, s.index - 1), "node:");
    assert_int_equal(up(&s, 1, "n1", 1, 7).outcome, DONE);
    assert_string_equal(store_feed(&s, s.index - 1), "");   /* nothing has changed */
    assert_int_equal(up(&s, 1, "n1", 1, 8).outcome, STALE); /* another process */
    assert_int_equal(up(&s, 1, "n1", 2, 7).outcome, DONE);
    assert_int_equal(up(&s, 1, "n1", 1, 7).outcome, STALE);
    store_close(&s);
}

static Store__Result down(struct store *s, uint64_t node_id, uint64_t epoch)
{
    Store__NodeDown c = STORE__NODE_DOWN__INIT;
    c.node_id = node_id;
    c.epoch = epoch;
    return store_apply(s, STORE_COMMAND(NODE_DOWN, node_down, &c));
}

static void a_node_goes_down_once_and_can_return_in_its_epoch(void **state)
{
    (void)state;
    struct store s;
    open_cluster(&s);
    assert_int_equal(down(&s, 1, 0).outcome, MALFORMED); /* it was never up */
    assert_int_equal(up(&s, 1, "n1", 1, 7).outcome, DONE);
    assert_int_equal(node(&s, 1).up_us, s.stamp_us);
    assert_int_equal(down(&s, 0, 1).outcome, MALFORMED);
    assert_int_equal(down(&s, 9, 1).outcome, NOT_FOUND);
    assert_int_equal(down(&s, 1, 2).outcome, STALE);
    assert_false(node(&s, 1).is_down);

    s.stamp_us += STORE_SECOND_US;
    assert_int_equal(down(&s, 1, 1).outcome, DONE);
    assert_string_equal(store_feed(&s, s.index - 1), "node:");
    assert_true(node(&s, 1).is_down && node(&s, 1).down_us == s.stamp_us);
    assert_int_equal(down(&s, 1, 1).outcome, DUPLICATE);
    assert_string_equal(store_feed(&s, s.index - 1), "");

    s.stamp_us += STORE_SECOND_US;
    assert_int_equal(up(&s, 1, "n1", 1, 8).outcome, STALE); /* another process */
    assert_int_equal(up(&s, 1, "n1", 1, 7).outcome, DONE);  /* it was only partitioned */
    assert_string_equal(store_feed(&s, s.index - 1), "node:");
    assert_true(!node(&s, 1).is_down && node(&s, 1).up_us == s.stamp_us);
    assert_int_equal(node(&s, 1).epoch, 1);

    assert_int_equal(down(&s, 1, 1).outcome, DONE);
    s.stamp_us += STORE_SECOND_US;
    assert_int_equal(up(&s, 1, "n1", 2, 8).outcome, DONE); /* a restart */
    assert_true(!node(&s, 1).is_down && node(&s, 1).up_us == s.stamp_us);
    assert_int_equal(down(&s, 1, 1).outcome, STALE); /* for the previous epoch */

    assert_int_equal(store_join(&s, 't', 2, "n2", FULL).outcome, DONE);
    assert_int_equal(store_node_remove(&s, 1, "").outcome, DONE);
    assert_string_equal(down(&s, 1, 2).reason, "node-removed");
    store_close(&s);
}

static void active_nodes_have_unique_names(void **state)
{
    (void)state;
    struct store s;
    open_cluster(&s);
    assert_int_equal(store_join(&s, 't', 2, "n2", FULL).outcome, DONE);
    assert_int_equal(up(&s, 2, "n1", 1, 1).outcome, DONE);
    assert_string_equal(node(&s, 2).name, "n2"); /* the name n1 is in use */
    assert_int_equal(up(&s, 2, "n3", 2, 1).outcome, DONE);
    assert_string_equal(node(&s, 2).name, "n3");
    store_close(&s);
}

static void node_put_updates_the_node(void **state)
{
    (void)state;
    struct store s;
    open_cluster(&s);
    assert_int_equal(put(&s, 1, "pair9").outcome, DONE);
    assert_string_equal(node(&s, 1).group, "pair9");
    assert_string_equal(store_feed(&s, s.index - 1), "node:");
    assert_int_equal(put(&s, 2, "").outcome, NOT_FOUND);
    const Store__NodePut nothing = STORE__NODE_PUT__INIT;
    Store__NodePut c = nothing;
    assert_int_equal(store_apply(&s, STORE_COMMAND(NODE_PUT, node_put, &c)).outcome, MALFORMED);
    store_close(&s);
}

/* Each row is a join request. The rows run in order in a cluster of n1, n2 (ID 2) and the
 * removed n0 (ID 9). Token t lasts an hour, e has expired, and u was used by n2. */
static const struct join_case {
    const char *name;
    char token;
    uint64_t node_id;
    const char *node_name;
    const char *reason; /* NULL: accepted */
} joins[] = {
    {"an unknown token", 'x', 3, "n3", "token-unknown"},
    {"an expired token", 'e', 3, "n3", "token-expired"},
    {"used by another node", 'u', 3, "n3", "token-used"},
    {"a retry by the same node", 'u', 2, "n2", NULL},
    {"the same node under another name", 'u', 2, "n3", "token-used"},
    {"the name of an active node", 't', 3, "n2", "name-taken"},
    {"the id of an active node", 't', 2, "n3", "node-known"},
    {"the id of a removed node", 't', 9, "n3", "node-removed"},
    {"the name of a removed node", 't', 3, "n0", NULL},
    {"the token again", 't', 4, "n4", "token-used"},
};

static void join_is_accepted_or_refused_with_a_reason(void **state)
{
    (void)state;
    struct store s;
    open_cluster(&s);
    (void)store_token(&s, 'r', 3600);
    (void)store_token(&s, 'u', 3600);
    assert_int_equal(store_join(&s, 'r', 9, "n0", FULL).outcome, DONE);
    assert_int_equal(store_node_remove(&s, 9, "").outcome, DONE);
    assert_int_equal(store_join(&s, 'r', 9, "n0", FULL).outcome,
                     STORE__RESULT__OUTCOME__REFUSED);
    assert_int_equal(store_join(&s, 'u', 2, "n2", FULL).outcome, DONE);
    (void)store_token(&s, 'e', 1);
    s.stamp_us += STORE_SECOND_US;
    for (size_t i = 0; i < COUNT_OF(joins); i++) {
        const struct join_case *c = &joins[i];
        const Store__Result r = store_join(&s, c->token, c->node_id, c->node_name, FULL);
        const char *reason = r.outcome == STORE__RESULT__OUTCOME__DONE ? "done" : r.reason;
        if (strcmp(reason, c->reason ? c->reason : "done") != 0)
            fail_msg("%s: %s", c->name, reason);
    }
    assert_int_equal(up(&s, 2, "n2", 1, 1).outcome, DONE);
    /* n2 has started since */
    assert_string_equal(store_join(&s, 'u', 2, "n2", FULL).reason, "token-used");
    assert_int_equal(store_join(&s, 'x', 0, "n5", FULL).outcome, MALFORMED);
    assert_int_equal(store_join(&s, 'x', 5, "", FULL).outcome, MALFORMED);
    assert_int_equal(store_join(&s, 'x', 5, "n5", 2).outcome, MALFORMED);
    store_close(&s);
}

static void a_cluster_has_at_most_seven_nodes(void **state)
{
    (void)state;
    struct store s;
    open_cluster(&s);
    for (uint64_t id = 2; id <= APPLY_NODE_MAX + 1; id++) {
        char name[] = {'n', (char)('0' + (char)id), '\0'};
        const char token = (char)('A' + (char)id);
        (void)store_token(&s, token, 3600);
        const Store__Result r = store_join(&s, token, id, name, FULL);
        assert_string_equal(r.reason, id <= APPLY_NODE_MAX ? "" : "cluster-full");
    }
    assert_int_equal(store_node_remove(&s, 0, "n4").outcome, DONE);
    assert_int_equal(store_join(&s, 't', 20, "n4", FULL).outcome, DONE); /* a replacement */
    store_close(&s);
}

static void removed_node_never_returns(void **state)
{
    (void)state;
    struct store s;
    open_cluster(&s);
    (void)store_token(&s, 'w', 3600);
    assert_string_equal(store_node_remove(&s, 1, "").reason, "last-node");
    assert_int_equal(store_join(&s, 'w', 3, "w", WITNESS).outcome, DONE);
    /* a witness has no data */
    assert_string_equal(store_node_remove(&s, 1, "").reason, "last-node");
    assert_int_equal(store_join(&s, 't', 2, "n2", FULL).outcome, DONE);
    assert_int_equal(store_node_remove(&s, 0, "n7").outcome, NOT_FOUND);
    assert_int_equal(store_node_remove(&s, 7, "").outcome, NOT_FOUND);
    assert_int_equal(store_node_remove(&s, 0, "n1").outcome, DONE);
    assert_string_equal(store_feed(&s, s.index - 1), "node:");
    assert_int_equal(store_node_remove(&s, 1, "").outcome, DUPLICATE);
    assert_int_equal(store_node_remove(&s, 0, "n1").outcome, NOT_FOUND);
    assert_string_equal(up(&s, 1, "n1", 1, 1).reason, "node-removed");
    assert_string_equal(put(&s, 1, "").reason, "node-removed");
    assert_string_equal(store_node_remove(&s, 2, "").reason, "last-node");
    assert_int_equal(store_node_remove(&s, 3, "").outcome, DONE);
    store_close(&s);
}

static Store__Result rejoin(struct store *s, uint64_t former_id, uint64_t node_id)
{
    Store__NodeJoin c = STORE__NODE_JOIN__INIT;
    c.former_id = former_id;
    c.node_id = node_id;
    c.node = store_node_data(s, "");
    return store_apply(s, STORE_COMMAND(NODE_JOIN, node_join, &c));
}

static void only_a_node_that_is_down_is_replaced(void **state)
{
    (void)state;
    struct store s;
    Store__NodeUp first = STORE__NODE_UP__INIT;
    open_cluster(&s);
    first.node_id = 1;
    first.node_name = store_text(&s, "n1");
    first.epoch = node(&s, 1).epoch + 1;
    first.boot_id = 77;
    first.level = 3;
    assert_int_equal(store_apply(&s, STORE_COMMAND(NODE_UP, node_up, &first)).outcome, DONE);
    assert_string_equal(rejoin(&s, 1, 10).reason, "node-running");
    assert_int_equal(store_join(&s, 't', 2, "n2", FULL).outcome, DONE);
    assert_string_equal(rejoin(&s, 2, 1).reason, "node-known");
    assert_int_equal(rejoin(&s, 2, 20).outcome, DONE);
    assert_int_equal(rejoin(&s, 2, 20).outcome, DONE);
    assert_string_equal(rejoin(&s, 2, 21).reason, "node-removed");
    assert_int_equal(rejoin(&s, 20, 21).outcome, DONE);
    assert_true(node(&s, 2).is_removed && node(&s, 20).is_removed);
    assert_int_equal(node(&s, 20).replaced_by, 21);
    assert_int_equal(node(&s, 21).first_id, 2);
    assert_string_equal(node(&s, 21).name, "n2");
    store_close(&s);
}

static Store__Result recover(struct store *s, uint64_t node_id)
{
    Store__ClusterRecover c = STORE__CLUSTER_RECOVER__INIT;
    c.node_id = node_id;
    return store_apply(s, STORE_COMMAND(CLUSTER_RECOVER, cluster_recover, &c));
}

static Store__Result enroll(struct store *s, uint64_t node_id, const char *name)
{
    Store__NodeJoin c = STORE__NODE_JOIN__INIT;
    c.is_by_secret = true;
    c.node_id = node_id;
    c.node_name = store_text(s, name);
    c.node = store_node_data(s, "");
    return store_apply(s, STORE_COMMAND(NODE_JOIN, node_join, &c));
}

static void the_secret_admits_no_name_that_was_removed(void **state)
{
    (void)state;
    struct store s;
    Store__NodeUp first = STORE__NODE_UP__INIT;
    Store__NodeRemove removal = STORE__NODE_REMOVE__INIT;
    open_cluster(&s);
    first.node_id = 1;
    first.node_name = store_text(&s, "n1");
    first.epoch = node(&s, 1).epoch + 1;
    first.level = 3;
    assert_int_equal(store_apply(&s, STORE_COMMAND(NODE_UP, node_up, &first)).outcome, DONE);
    assert_int_equal(enroll(&s, 2, "n2").outcome, DONE);
    assert_int_equal(enroll(&s, 2, "n2").outcome, DONE);
    assert_string_equal(enroll(&s, 3, "n2").reason, "name-taken");
    assert_int_equal(rejoin(&s, 2, 9).outcome, DONE);
    removal.node_id = 9;
    assert_int_equal(store_apply(&s, STORE_COMMAND(NODE_REMOVE, node_remove, &removal)).outcome,
                     DONE);
    assert_string_equal(enroll(&s, 4, "n2").reason, "name-removed");
    assert_int_equal(store_join(&s, 't', 4, "n2", FULL).outcome, DONE);
    /* A recovery bars no name. */
    assert_int_equal(enroll(&s, 5, "n3").outcome, DONE);
    assert_int_equal(recover(&s, 1).outcome, DONE);
    assert_int_equal(enroll(&s, 6, "n3").outcome, DONE);
    store_close(&s);
}

static void recovery_removes_all_other_nodes(void **state)
{
    (void)state;
    struct store s;
    open_cluster(&s);
    assert_int_equal(store_token(&s, 'u', 3600).outcome, DONE);
    assert_int_equal(store_join(&s, 't', 2, "n2", WITNESS).outcome, DONE);
    assert_int_equal(store_join(&s, 'u', 3, "n3", FULL).outcome, DONE);
    assert_int_equal(store_node_remove(&s, 2, "").outcome, DONE);
    assert_int_equal(recover(&s, 7).outcome, NOT_FOUND);
    assert_string_equal(recover(&s, 2).reason, "node-removed");
    assert_int_equal(recover(&s, 1).outcome, DONE);
    assert_string_equal(store_feed(&s, s.index - 1), "node:");
    assert_false(node(&s, 1).is_removed);
    assert_true(node(&s, 2).is_removed && !node(&s, 2).is_lost); /* removed earlier */
    assert_true(node(&s, 3).is_removed && node(&s, 3).is_lost);
    assert_string_equal(up(&s, 3, "n3", 1, 1).reason, "node-removed");
    assert_int_equal(recover(&s, 1).outcome, DONE); /* already the only node */
    assert_string_equal(store_feed(&s, s.index - 1), "");
    store_close(&s);
}

static void join_tokens_are_limited_and_expire(void **state)
{
    (void)state;
    struct store s;
    open_cluster(&s);
    assert_int_equal(store_token(&s, 't', 3600).outcome, EXISTS);
    assert_string_equal(store_token(&s, 'u', 0).reason, "token-expired");
    for (int i = 1; i < APPLY_NODE_TOKENS_MAX; i++)
        assert_int_equal(store_token(&s, (char)(-i), 60).outcome, DONE);
    assert_string_equal(store_token(&s, 'u', 60).reason, "too-many-tokens");
    s.stamp_us += 60ULL * STORE_SECOND_US;
    assert_int_equal(store_token(&s, 'u', 60).outcome, DONE);
    Store__JoinTokenRow *row = NULL;
    char hash[KEYSPACE_TOKEN_SIZE];
    memset(hash, -1, sizeof(hash));
    assert_int_equal(read_node_token(store_view(&s), span_of(hash, sizeof(hash)), &row), 0);
    store_close(&s);
}

static void replacing_the_ca_needs_its_fingerprint(void **state)
{
    (void)state;
    static const char first[] = "0123456789abcdef0123456789abcdef";
    static const char second[] = "abcdef0123456789abcdef0123456789";
    struct store s;
    open_cluster(&s);
    assert_int_equal(store_authority(&s, "short", "").outcome, MALFORMED);
    assert_string_equal(store_authority(&s, first, second).reason, "other-authority");
    assert_int_equal(store_authority(&s, first, "").outcome, DONE);
    assert_string_equal(store_feed(&s, s.index - 1), "authority:");
    assert_int_equal(store_authority(&s, second, "").outcome, EXISTS);
    assert_string_equal(store_authority(&s, second, second).reason, "other-authority");
    assert_int_equal(store_authority(&s, second, first).outcome, DONE);
    Store__AuthorityRow *row = NULL;
    assert_int_equal(read_node_authority(store_view(&s), &row), 1);
    assert_memory_equal(row->fingerprint.data, second, sizeof(second) - 1);
    assert_string_equal(row->former,
                        "certificate"); /* for nodes that trust only the first CA */
    assert_int_equal(row->index, s.index);
    store__authority_row__free_unpacked(row, NULL);
    store_close(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(cluster_is_initialized_once),
        cmocka_unit_test(epochs_are_consecutive),
        cmocka_unit_test(node_up_is_idempotent),
        cmocka_unit_test(a_node_goes_down_once_and_can_return_in_its_epoch),
        cmocka_unit_test(active_nodes_have_unique_names),
        cmocka_unit_test(node_put_updates_the_node),
        cmocka_unit_test(join_is_accepted_or_refused_with_a_reason),
        cmocka_unit_test(a_cluster_has_at_most_seven_nodes),
        cmocka_unit_test(removed_node_never_returns),
        cmocka_unit_test(only_a_node_that_is_down_is_replaced),
        cmocka_unit_test(the_secret_admits_no_name_that_was_removed),
        cmocka_unit_test(recovery_removes_all_other_nodes),
        cmocka_unit_test(join_tokens_are_limited_and_expire),
        cmocka_unit_test(replacing_the_ca_needs_its_fingerprint),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
