/* SPDX-License-Identifier: Apache-2.0 */
/* Which sessions of a lost node appear offline while the other nodes have a quorum. */
#include "node/im/core/im_worker.h"
#include "node/im/core/session_state.h"
#include "node/im/sync/session_mirror.h"
#include "node/im/sync/suspension.h"
#include "tests/support/imcluster.h"

/* Bob enables stream management after his last presence. Then his node fails. */
static bool is_suspended_after_a_failure(struct test *t, bool is_resumable)
{
    struct im_worker *w = im_worker_of(t->c.nodes[N3].im, SPAN(BOB));
    imclient_bind(&t->b, &t->c.nodes[N2], "bob", "y");
    const struct session *s = t->b.session;
    imclient_show(&t->b, PRESENCE_AVAILABLE, 0, NULL);
    IMWORLD_UNTIL(&t->c.nodes[N1], inbound_seq_is_quiet(&s->inbound));
    session_enable_acks(t->b.session, is_resumable);
    IMWORLD_UNTIL(&t->c.nodes[N1], !is_resumable || s->safe_applied == s->inbound.safe);

    imcluster_kill(&t->c, N2);
    IMWORLD_UNTIL(&t->c.nodes[N1], !im_worker_has_peer(w, t->c.nodes[N2].node_id, 1));
    for (size_t i = 0; i < w->live_receive.peer_count; i++)
        if (w->live_receive.peers[i].node == t->c.nodes[N2].node_id)
            w->live_receive.peers[i].lost_ms -= SUSPENSION_AFTER_MS;
    session_mirror_sweep(w, false);
    const struct live_session *l = hashmap_find(&w->mirrors, span_of(t->b.id, SESSION_ID_SIZE));
    assert_non_null(l);
    return l->is_suspended;
}

static void a_resumable_session_stays_online(void **state)
{
    assert_false(is_suspended_after_a_failure(*state, true));
}

static void any_other_session_appears_offline(void **state)
{
    assert_true(is_suspended_after_a_failure(*state, false));
}

static void a_session_ends_only_when_its_node_has_restarted(void **state)
{
    struct test *t = *state;
    struct im_worker *w = im_worker_of(t->c.nodes[N3].im, SPAN(BOB));
    Store__NodeUp up = STORE__NODE_UP__INIT;
    READ_OWNED Store__SessionRow *row = NULL;
    assert_true(is_suspended_after_a_failure(t, false));
    const struct span id = span_of(t->b.id, SESSION_ID_SIZE);
    imworld_set(&t->c.nodes[N1], "roster.max", "7"); /* follows what the sweep has proposed */
    assert_int_equal(read_session(im_view(w->im), id, &row), 1);
    assert_int_equal(row->ended_us, 0);
    up.node_id = t->c.nodes[N2].node_id;
    up.node_name = UNCONST("n2");
    up.epoch = 2;
    up.level = COMMAND_LEVEL;
    imworld_commit(&t->c.nodes[N1], STORE_COMMAND(NODE_UP, node_up, &up));
    session_mirror_sweep(w, false);
    IMWORLD_UNTIL(&t->c.nodes[N1], !hashmap_find(&w->mirrors, id));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_resumable_session_stays_online, imcluster_setup,
                                        imcluster_teardown),
        cmocka_unit_test_setup_teardown(any_other_session_appears_offline, imcluster_setup,
                                        imcluster_teardown),
        cmocka_unit_test_setup_teardown(a_session_ends_only_when_its_node_has_restarted,
                                        imcluster_setup, imcluster_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
