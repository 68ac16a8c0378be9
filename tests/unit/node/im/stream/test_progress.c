/* SPDX-License-Identifier: Apache-2.0 */
/* Safe counts that are acknowledged from the session mirrors, without a log entry, on three
 * nodes. */
#include "base/sys/faults.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/session_state.h"
#include "node/im/stream/progress.h"
#include "tests/support/imcluster.h"

/* The session's safe count in the log, as an XEP-0198 h. */
static uint64_t stored_h(struct test *t, const struct imclient *c)
{
    Store__SessionRow *row = NULL;
    const struct span id = span_of(c->id, SESSION_ID_SIZE);
    assert_int_equal(read_session(im_view(t->c.nodes[N1].im), id, &row), 1);
    const uint64_t h = row->is_resumable ? inbound_seq_stored_h(row->safe) : UINT64_MAX;
    store__session_row__free_unpacked(row, NULL);
    return h;
}

/* Bob, on the second node, sends two presences, which are mirrored to other nodes. */
static void show_twice(struct test *t)
{
    imclient_bind(&t->b, &t->c.nodes[N2], "bob", "y");
    const struct session *s = t->b.session;
    session_enable_acks(t->b.session, true);
    IMWORLD_UNTIL(&t->c.nodes[N1], s->safe_applied == s->inbound.safe);
    imclient_show(&t->b, PRESENCE_AVAILABLE, 1, NULL);
    imclient_show(&t->b, PRESENCE_AVAILABLE, 2, NULL);
    IMWORLD_UNTIL(&t->c.nodes[N1], inbound_seq_is_quiet(&s->inbound));
}

static void resume_elsewhere(struct test *t)
{
    imcluster_kill(&t->c, N2);
    imclient_resume(&t->b2, &t->c.nodes[N3], &t->b, 0);
    assert_int_equal(t->b2.resumed, SESSION_RESUMED);
    assert_int_equal(t->b2.resumed_h, 2);
    assert_int_equal(stored_h(t, &t->b), 2);
}

static void presence_schedules_no_entry(void **state)
{
    struct test *t = *state;
    show_twice(t);
    assert_false(t->b.session->is_in_progress);
    assert_int_equal(stored_h(t, &t->b), 0);
    resume_elsewhere(t);
}

static void presence_is_acknowledged_from_the_mirrors(void **state)
{
    struct test *t = *state;
    show_twice(t);
    session_request_ack(t->b.session);
    IMWORLD_UNTIL(&t->c.nodes[N1], t->b.safe == 2);
    assert_int_equal(t->b.session->safe_mirrored, t->b.session->inbound.safe);
    resume_elsewhere(t);
}

static void an_acknowledged_count_reaches_the_log_later(void **state)
{
    struct test *t = *state;
    show_twice(t);
    session_request_ack(t->b.session);
    IMWORLD_UNTIL(&t->c.nodes[N1], t->b.safe == 2);
    struct wheel_timer *timer = &t->b.session->worker->progress.mirrored;
    assert_true(wheel_is_set(timer));
    timer->expired(timer, timer->arg);
    IMWORLD_UNTIL(&t->c.nodes[N1], stored_h(t, &t->b) == 2);
}

static void a_node_without_the_mirror_needs_the_log(void **state)
{
    struct test *t = *state;
    show_twice(t);
    t->c.is_deaf[N3][N2] = true;
    imclient_show(&t->b, PRESENCE_AVAILABLE, 3, NULL);
    session_request_ack(t->b.session);
    IMWORLD_UNTIL(&t->c.nodes[N1], t->b.safe == 3);
    assert_int_equal(stored_h(t, &t->b), 3);
}

/* Bob has received an ack whose count is stored only in the session mirrors. His node fails,
 * and a new login on the third node replaces the session. */
static void an_ended_session_keeps_its_acknowledged_count(void **state)
{
    struct test *t = *state;
    show_twice(t);
    session_request_ack(t->b.session);
    IMWORLD_UNTIL(&t->c.nodes[N1], t->b.safe == 2);
    assert_int_equal(stored_h(t, &t->b), 0);
    imcluster_kill(&t->c, N2);
    imcluster_sign_in(&t->c, &t->b2, N3, "bob", "y");
    imclient_resume(&t->b3, &t->c.nodes[N1], &t->b, 0);
    assert_int_equal(t->b3.resumed, SESSION_RESUME_FAILED);
    assert_int_equal(t->b3.resumed_h, 2);
    IMWORLD_UNTIL(&t->c.nodes[N1], stored_h(t, &t->b) == 2);
}

static void a_stopping_node_repeats_a_refused_update(void **state)
{
    struct test *t = *state;
    show_twice(t);
    assert_int_equal(faults_arm("progress.propose", 1, 3), 0);
    imworld_close_workers(&t->c.nodes[N2]);
    const uint64_t attempts = faults_passed("progress.propose");
    faults_reset();
    assert_int_equal(stored_h(t, &t->b), 2);
    assert_int_equal(attempts, 4);
}

/* Neither Bob's count nor the end of Alice's session can be stored. */
static void a_full_disk_does_not_block_a_stop(void **state)
{
    struct test *t = *state;
    imclient_bind(&t->a, &t->c.nodes[N2], "alice", "x");
    show_twice(t);
    assert_int_equal(faults_arm("freespace.full", 1, 0), 0);
    imworld_close_workers(&t->c.nodes[N2]);
    faults_reset();
    assert_int_equal(stored_h(t, &t->b), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(presence_schedules_no_entry, imcluster_setup,
                                        imcluster_teardown),
        cmocka_unit_test_setup_teardown(presence_is_acknowledged_from_the_mirrors,
                                        imcluster_setup, imcluster_teardown),
        cmocka_unit_test_setup_teardown(an_acknowledged_count_reaches_the_log_later,
                                        imcluster_setup, imcluster_teardown),
        cmocka_unit_test_setup_teardown(a_node_without_the_mirror_needs_the_log,
                                        imcluster_setup, imcluster_teardown),
        cmocka_unit_test_setup_teardown(an_ended_session_keeps_its_acknowledged_count,
                                        imcluster_setup, imcluster_teardown),
        cmocka_unit_test_setup_teardown(a_stopping_node_repeats_a_refused_update,
                                        imcluster_setup, imcluster_teardown),
        cmocka_unit_test_setup_teardown(a_full_disk_does_not_block_a_stop, imcluster_setup,
                                        imcluster_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
