/* SPDX-License-Identifier: Apache-2.0 */
/* A drained node hands its clients over to other nodes. */
#include "node/im/session/drain.h"

#include "cluster/ha/admission.h"
#include "node/im/core/im_worker.h"
#include "tests/support/imcluster.h"

enum { MOMENT_MS = 2 * DRAIN_TICK_MS };

static void second_becomes(struct test *t, enum admission_reason reason)
{
    struct im *im = t->c.nodes[N2].im;
    for (unsigned i = 0; i < im->config.worker_count; i++)
        drain_set(im, i, &(struct admission){.reason = reason});
}

static struct drain *drain_of(struct test *t, const char *user)
{
    return &im_worker_of(t->c.nodes[N2].im, span_text(user))->drain;
}

static void clients_resume_on_another_node(void **state)
{
    struct test *t = *state;
    imcluster_sign_in(&t->c, &t->a, N1, "alice", "x");
    imcluster_sign_in(&t->c, &t->b, N2, "bob", "y");
    imclient_bind(&t->carol, &t->c.nodes[N2], "carol", "z"); /* has no stream management */
    imclient_await(&t->a, "P " BOB "/y available 0");

    second_becomes(t, ADMISSION_DRAINED);
    IMWORLD_UNTIL(&t->c.nodes[N1], t->b.is_ended && t->carol.is_ended);
    assert_int_equal(t->b.end, SESSION_END_ELSEWHERE);
    assert_int_equal(t->carol.end, SESSION_END_SHUTDOWN);
    imclient_say(&t->a, BOB, "on your way");
    IMWORLD_UNTIL(&t->c.nodes[N1], t->a.safe == 2); /* it is stored before Bob resumes */

    imclient_resume(&t->b2, &t->c.nodes[N3], &t->b, (uint32_t)t->b.seqs[t->b.count - 1]);
    assert_int_equal(t->b2.resumed, SESSION_RESUMED);
    imclient_await(&t->b2, "M " ALICE "/x on your way [late]");
    imclient_say(&t->b2, ALICE, "here I am");
    imclient_await(&t->a, "M " BOB "/y here I am");
    assert_int_equal(imclient_times(&t->a, "P " BOB "/y unavailable"), 0);
}

static void a_late_client_that_cannot_resume_is_served(void **state)
{
    struct test *t = *state;
    imclient_bind(&t->b, &t->c.nodes[N2], "bob", "y");
    second_becomes(t, ADMISSION_DRAINED);
    IMWORLD_UNTIL(&t->c.nodes[N1], t->b.is_ended);

    drain_of(t, BOB)->since_ms -= DRAIN_GRACE_MS;
    imclient_bind(&t->b2, &t->c.nodes[N2], "bob", "y");
    imcluster_sign_in(&t->c, &t->a, N2, "alice", "x");
    IMWORLD_UNTIL(&t->c.nodes[N1], t->a.is_ended); /* she can resume on another node */
    const uint64_t until_ms = monoclock_ms() + MOMENT_MS;
    IMWORLD_UNTIL(&t->c.nodes[N1], monoclock_ms() > until_ms);
    assert_false(t->b2.is_ended);

    second_becomes(t, ADMISSION_OPEN);
    IMWORLD_UNTIL(&t->c.nodes[N1], drain_of(t, BOB)->since_ms == 0);
}

static void clients_stay_if_no_other_node_is_reachable(void **state)
{
    struct test *t = *state;
    imcluster_sign_in(&t->c, &t->b, N2, "bob", "y");
    imcluster_link_all(&t->c, N2, false);
    second_becomes(t, ADMISSION_DRAINED);
    IMWORLD_UNTIL(&t->c.nodes[N1], drain_of(t, BOB)->since_ms != 0);
    const uint64_t until_ms = monoclock_ms() + MOMENT_MS;
    IMWORLD_UNTIL(&t->c.nodes[N1], monoclock_ms() > until_ms);
    assert_false(t->b.is_ended);
    imcluster_link_all(&t->c, N2, true);
    IMWORLD_UNTIL(&t->c.nodes[N1], t->b.is_ended);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(clients_resume_on_another_node, imcluster_setup,
                                        imcluster_teardown),
        cmocka_unit_test_setup_teardown(a_late_client_that_cannot_resume_is_served,
                                        imcluster_setup, imcluster_teardown),
        cmocka_unit_test_setup_teardown(clients_stay_if_no_other_node_is_reachable,
                                        imcluster_setup, imcluster_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
