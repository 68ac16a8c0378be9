/* SPDX-License-Identifier: Apache-2.0 */
/* Whole nodes without front ends, on loopback: a cluster forms, changes and recovers. */
#include "cluster/cluster.h"

#include "tests/support/clusterworld.h"

static void three_nodes_replicate_one_store(void **state)
{
    (void)state;
    struct clusterworld w;
    clusterworld_open(&w);
    for (size_t i = 0; i < 3; i++)
        clusterworld_start(&w, i);
    clusterworld_found(&w);
    clusterworld_set(&w, 0, "first", "1");
    clusterworld_add(&w, 1);
    clusterworld_add(&w, 2);
    CLUSTERWORLD_UNTIL(&w, clusterworld_voters(&w, 0) == 3 && clusterworld_voters(&w, 1) == 3 &&
                               clusterworld_voters(&w, 2) == 3);
    assert_true(clusterworld_has(&w, 1, "first", "1"));

    clusterworld_set(&w, 2, "from-a-follower", "2"); /* completes once node 2 has applied it */
    assert_int_equal(w.rc, 0);
    assert_true(clusterworld_has(&w, 2, "from-a-follower", "2"));
    CLUSTERWORLD_UNTIL(&w, clusterworld_has(&w, 1, "from-a-follower", "2"));

    clusterworld_stop(&w, 0); /* the others continue, whichever was leader */
    clusterworld_set(&w, 1, "without-the-first", "3");
    assert_int_equal(w.rc, 0);
    clusterworld_start(&w, 0); /* on a new port, which it announces */
    CLUSTERWORLD_UNTIL(&w, clusterworld_has(&w, 0, "without-the-first", "3"));
    clusterworld_close(&w);
}

/* Two full nodes and a witness survive the death of one. */
static void a_witness_preserves_the_majority(void **state)
{
    (void)state;
    struct clusterworld w;
    clusterworld_open(&w);
    w.nodes[2].is_witness = true;
    for (size_t i = 0; i < 3; i++)
        clusterworld_start(&w, i);
    clusterworld_found(&w);
    clusterworld_add(&w, 1);
    clusterworld_add(&w, 2);
    CLUSTERWORLD_UNTIL(&w, clusterworld_voters(&w, 0) == 3 && clusterworld_voters(&w, 2) == 3);

    Store__UserPut user = STORE__USER_PUT__INIT;
    user.user = (char *)"a@sim.example";
    const Store__Command *command = STORE_COMMAND(USER_PUT, user_put, &user);
    clusterworld_commit(&w, 2, command);
    assert_int_equal(w.rc, ERR_DENIED);
    clusterworld_set(&w, 2, "of-the-cluster", "1");
    assert_int_equal(w.rc, 0);

    clusterworld_stop(&w, 0);
    clusterworld_commit(&w, 1, command);
    assert_int_equal(w.rc, 0);
    assert_int_equal(w.outcome, STORE__RESULT__OUTCOME__DONE);
    Store__UserRow *row = NULL;
    assert_int_equal(read_user(replica_view(w.nodes[2].replica), SPAN("a@sim.example"), &row),
                     0);
    clusterworld_close(&w);
}

static void assert_refused(struct clusterworld *w, size_t at, const struct join_token *token,
                           const char *says)
{
    clusterworld_join(w, at, token);
    if (w->rc == 0 || !strstr(w->why, says))
        fail_msg("\"%s\" does not say \"%s\"", w->why, says);
}

static void a_refused_join_gives_the_reason(void **state)
{
    (void)state;
    struct clusterworld w;
    struct join_token token, other;
    clusterworld_open(&w);
    (void)snprintf(w.nodes[2].name, sizeof(w.nodes[2].name), "n1"); /* already in use */
    (void)snprintf(w.nodes[3].name, sizeof(w.nodes[3].name),
                   "n_4"); /* not valid in a certificate */
    for (size_t i = 0; i < 4; i++)
        clusterworld_start(&w, i);
    clusterworld_found(&w);
    clusterworld_add(&w, 1);

    clusterworld_make_token(&w, &token);
    other = token;
    other.secret[0] ^= 1;
    assert_refused(&w, 2, &other, "does not know this token");
    other = token;
    other.fingerprint[0] ^= 1;
    assert_refused(&w, 2, &other, "not trusted");
    assert_refused(&w, 3, &token,
                   "a node name has up to 63 of a-z"); /* the token is not consumed */
    assert_refused(&w, 2, &token, "already has a node with this name");
    assert_refused(&w, 1, &token, "is already in a cluster");
    assert_refused(&w, 0, &token, "is already in a cluster");

    clusterworld_remove(&w, 0, "n1"); /* frees the name for the third node */
    clusterworld_join(&w, 2, &token);
    assert_string_equal(w.why, "");
    assert_int_equal(w.rc, 0);
    CLUSTERWORLD_UNTIL(&w, clusterworld_voters(&w, 1) == 2 && clusterworld_voters(&w, 2) == 2);
    CLUSTERWORLD_UNTIL(&w, atomic_cell_get(&w.nodes[0].is_removed));
    clusterworld_stop(&w, 0);
    clusterworld_set(&w, 2, "without-the-removed", "1");
    assert_int_equal(w.rc, 0);
    clusterworld_close(&w);
}

static uint64_t in_flight(const struct clusterworld *w, size_t at)
{
    struct replica_status status;
    replica_status(w->nodes[at].replica, &status);
    return status.in_flight_count;
}

/* Without a majority, a join request is neither accepted nor refused. It must not delay the
 * shutdown of either node. */
static void nodes_stop_while_a_join_is_pending(void **state)
{
    (void)state;
    struct clusterworld w;
    struct join_token token;
    struct cluster_join join;
    clusterworld_open(&w);
    for (size_t i = 0; i < 3; i++)
        clusterworld_start(&w, i);
    clusterworld_found(&w);
    clusterworld_add(&w, 1);
    CLUSTERWORLD_UNTIL(&w, clusterworld_voters(&w, 0) == 2);
    clusterworld_make_token(&w, &token);
    clusterworld_stop(&w, 1);
    CLUSTERWORLD_UNTIL(&w, in_flight(&w, 0) == 0);
    clusterworld_knock(&w, 2, &token, &join);
    CLUSTERWORLD_UNTIL(&w, in_flight(&w, 0) == 1);

    const uint64_t begun_ms = monoclock_ms();
    clusterworld_stop(&w, 2);
    clusterworld_stop(&w, 0);
    assert_true(monoclock_ms() - begun_ms < 10000);
    CLUSTERWORLD_UNTIL(&w, w.is_answered);
    assert_true(w.rc < 0);
    cluster_join_done(&join);
    clusterworld_close(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(three_nodes_replicate_one_store),
        cmocka_unit_test(a_witness_preserves_the_majority),
        cmocka_unit_test(a_refused_join_gives_the_reason),
        cmocka_unit_test(nodes_stop_while_a_join_is_pending),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
