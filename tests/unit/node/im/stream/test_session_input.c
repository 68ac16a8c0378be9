/* SPDX-License-Identifier: Apache-2.0 */
/* What a client gets when the log, the state machine or a setting refuses its stanza. */
#include "node/im/stream/session_input.h"

#include "node/im/core/im_worker.h"
#include "replication/raft/proposal_queue.h"
#include "replication/read/read_archive.h"
#include "tests/support/imcluster.h"

/* The log answers the session's next proposals with rc. */
static _Thread_local struct {
    const struct session *session;
    int rc;
    unsigned count;
} refusing;

/* NOLINTBEGIN(readability-identifier-naming): ld names them. */
int __real_replica_propose(struct replica *r, struct proposal *p);
int __wrap_replica_propose(struct replica *r, struct proposal *p);

int __wrap_replica_propose(struct replica *r, struct proposal *p)
{
    const struct pending_op *op = refusing.count ? TAILQ_FIRST(&refusing.session->ops) : NULL;
    if (!op || p != &op->proposal)
        return __real_replica_propose(r, p);
    refusing.count--;
    proposal_queue_answer(p, refusing.rc);
    return 0;
}
/* NOLINTEND(readability-identifier-naming) */

static void refuse(const struct imclient *c, int rc, unsigned count)
{
    refusing.session = c->session;
    refusing.rc = rc;
    refusing.count = count;
}

static void sign_in(struct test *t)
{
    imcluster_sign_in(&t->c, &t->a, N1, "alice", "x");
    imcluster_sign_in(&t->c, &t->carol, N1, "carol", "z");
}

static void a_message_waits_for_the_log(void **state)
{
    static const int passing[] = {ERR_FULL, ERR_NOT_LEADER, ERR_UNKNOWN};
    struct test *t = *state;
    sign_in(t);
    for (size_t i = 0; i < COUNT_OF(passing); i++) {
        refuse(&t->a, passing[i], 1);
        imclient_say(&t->a, CAROL, "m");
        imclient_expect(&t->carol, "M " ALICE "/x m");
        IMWORLD_UNTIL(t->a.w, t->a.safe == i + 2);
        assert_int_equal(refusing.count, 0);
    }
    assert_int_equal(t->a.read, t->a.count);
    refuse(&t->a, ERR_NO_SPACE, 1);
    imclient_say(&t->a, CAROL, "big");
    imclient_expect(&t->a, "E big resource-constraint");
}

static void the_message_of_a_closed_stream_waits_too(void **state)
{
    static const int passing[] = {ERR_FULL, ERR_NOT_LEADER, ERR_UNKNOWN};
    struct test *t = *state;
    imcluster_sign_in(&t->c, &t->carol, N1, "carol", "z");
    for (size_t i = 0; i < COUNT_OF(passing); i++) {
        imclient_bind(&t->a, &t->c.nodes[N1], "alice", "x");
        refuse(&t->a, passing[i], 1);
        imclient_say(&t->a, CAROL, "m");
        session_close(t->a.session);
        imclient_expect(&t->carol, "M " ALICE "/x m");
        assert_int_equal(refusing.count, 0);
    }
}

static void a_stopping_node_does_not_wait_for_a_full_log(void **state)
{
    struct test *t = *state;
    imclient_bind(&t->a, &t->c.nodes[N2], "alice", "x");
    refuse(&t->a, ERR_FULL, 1);
    imclient_say(&t->a, CAROL, "m");
    imworld_close_workers(t->a.w);
    refusing.count = 0;
    uint64_t count = 1;
    assert_int_equal(read_archive_count(im_view(t->a.w->im), SPAN(CAROL),
                                        &(struct read_archive_query){0}, 1, &count),
                     0);
    assert_int_equal(count, 0);
}

static void a_refused_subscription_gets_its_error_at_once(void **state)
{
    struct test *t = *state;
    sign_in(t);
    refuse(&t->a, ERR_FULL, 1);
    imclient_show(&t->a, PRESENCE_SUBSCRIBE, 0, CAROL);
    imclient_expect(&t->a, "P " CAROL " error resource-constraint");
    imcluster_block(&t->a, CAROL, true);
    imclient_await(&t->a, "W block 0");
    imclient_show(&t->a, PRESENCE_SUBSCRIBE, 0, ALICE); /* ignored */
    imclient_show(&t->a, PRESENCE_SUBSCRIBE, 0, CAROL);
    imclient_expect(&t->a, "P " CAROL " error blocked");
    imclient_show(&t->a, PRESENCE_SUBSCRIBE, 0, "x@elsewhere.test");
    imclient_expect(&t->a, "P x@elsewhere.test error remote-server-not-found");
}

static void without_messaging_only_requests_pass(void **state)
{
    struct test *t = *state;
    sign_in(t);
    t->c.nodes[N1].settings.has_messages = false;
    imcluster_share_settings(&t->c);
    imclient_send(&t->a, (struct packet){.kind = PACKET_ERROR,
                                         .class = PACKET_QUEUE,
                                         .to = SPAN(CAROL "/z"),
                                         .body = SPAN("gets no error")});
    imclient_hint(&t->a, CAROL, "typing");
    imclient_expect(&t->a, "E typing service-unavailable");
    imclient_request(&t->a, CAROL "/z", "request");
    imclient_expect(&t->carol, "M " ALICE "/x request");
    imclient_say(&t->a, CAROL, "m");
    imclient_expect(&t->a, "E m service-unavailable");
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, imcluster_setup, imcluster_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(a_message_waits_for_the_log),
        CASE(the_message_of_a_closed_stream_waits_too),
        CASE(a_stopping_node_does_not_wait_for_a_full_log),
        CASE(a_refused_subscription_gets_its_error_at_once),
        CASE(without_messaging_only_requests_pass),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
