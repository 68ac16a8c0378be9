/* SPDX-License-Identifier: Apache-2.0 */
/* What a worker proposes and keeps in memory after a read has failed. */
#include "node/im/sync/feed_reread.h"

#include "base/sys/failed_read.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/user.h"
#include "node/im/stream/session_output.h"
#include "node/im/sync/feed.h"
#include "tests/support/failing_reads.h"
#include "tests/support/imcluster.h"

static int setup(void **state)
{
    imcluster_setup(state);
    struct test *t = *state;
    imcluster_sign_in(&t->c, &t->a, N1, "alice", "x");
    return 0;
}

static void a_block_holds_and_the_lists_are_read_again(void **state)
{
    struct test *t = *state;
    struct user *alice = t->a.session->user;
    imcluster_block(&t->a, CAROL, true);
    FAILING_READS_EACH (nth) {
        const bool is_whole = user_refresh(alice) >= 0;
        assert_true(user_blocks(alice, READ_PRIVACY_PRESENCE_OUT, SPAN(CAROL)));
        if (!is_whole)
            feed_reread(alice->worker);
        assert_true(user_contact(alice, SPAN(BOB)).is_from);
        assert_false(user_blocks(alice, READ_PRIVACY_PRESENCE_OUT, SPAN(BOB)));
    }
}

static void a_contact_that_cannot_be_read_gets_no_presence(void **state)
{
    struct test *t = *state;
    struct user *alice = t->a.session->user;
    assert_true(failing_reads_arm(1));
    assert_int_equal(user_refresh_contact(alice, SPAN(BOB)), ERR_STORAGE);
    faults_reset();
    assert_true(user_blocks(alice, READ_PRIVACY_PRESENCE_OUT, SPAN(BOB)));
    IMWORLD_UNTIL(t->a.w, !user_blocks(alice, READ_PRIVACY_PRESENCE_OUT, SPAN(BOB)));
}

static void the_worker_keeps_what_it_knew_of_the_nodes(void **state)
{
    struct im_worker *w = ((struct test *)*state)->a.session->worker;
    const size_t count = w->other_node_count;
    assert_int_equal(count, IMCLUSTER_NODES - 1);
    FAILING_READS_EACH (nth) {
        feed_load_nodes(w);
        assert_int_equal(w->other_node_count, count);
    }
}

static void a_command_that_follows_a_failed_read_is_refused(void **state)
{
    struct test *t = *state;
    const struct span bob = SPAN(BOB);
    char line[32];
    (void)snprintf(line, sizeof(line), "W block %d", ERR_STORAGE);
    failed_read_note();
    session_block(t->a.session, session_count(t->a.session),
                  &(struct session_block_change){.add = &bob, .add_count = 1}, SPAN("block"),
                  imclient_done);
    IMWORLD_UNTIL(t->a.w, imclient_times(&t->a, line) == 1);
    imworld_turn(t->a.w); /* clears the flag */
    imcluster_block(&t->a, CAROL, true);
    assert_int_equal(read_is_blocked(im_view(t->a.w->im), SPAN(ALICE), bob), 0);
}

static void a_message_that_follows_a_failed_read_is_delivered(void **state)
{
    struct test *t = *state;
    failed_read_note();
    imclient_say(&t->a, BOB, "hello");
    imclient_await_stored(&t->a);
    unsigned count = 0;
    READ_EACH (read_inbox, it, im_view(t->a.w->im), SPAN(BOB), 0, NULL)
        count++;
    assert_int_equal(count, 1);
}

static void an_unreadable_contact_is_not_pushed_as_removed(void **state)
{
    struct test *t = *state;
    session_output_roster(t->a.session, SPAN(BOB), 1);
    IMWORLD_UNTIL(t->a.w, imclient_times(&t->a, "R " BOB " both") > 0);
    faults_confine();
    assert_int_equal(faults_arm("statedb.read", 1, 0), 0);
    session_output_roster(t->a.session, SPAN(BOB), 2);
    session_output_pump(t->a.session);
    faults_reset();
    IMWORLD_UNTIL(t->a.w, t->a.is_ended);
    assert_int_equal(imclient_times(&t->a, "R " BOB " removed"), 0);
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, setup, imcluster_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(a_block_holds_and_the_lists_are_read_again),
        CASE(a_contact_that_cannot_be_read_gets_no_presence),
        CASE(the_worker_keeps_what_it_knew_of_the_nodes),
        CASE(a_command_that_follows_a_failed_read_is_refused),
        CASE(an_unreadable_contact_is_not_pushed_as_removed),
        CASE(a_message_that_follows_a_failed_read_is_delivered),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
