/* SPDX-License-Identifier: Apache-2.0 */
/* A client that exceeds its CPU time limit is paused, and loses no stanzas. */
#include "node/im/core/im_worker.h"
#include "node/xmpp/session/xmpp_cpu_limit.h"
#include "tests/support/turnedclock.h"
#include "tests/support/xmppworld.h"

#define BOB "bob@" IMWORLD_DOMAIN
#define SM  "xmlns='urn:xmpp:sm:3'"

/* WORK_MS is the limit per second; the requests need more */
enum { REQUESTS = 400, WORK_MS = 1 };

static struct imworld world;
static struct xmppclient alice, bob;

static int share_setup(void **state)
{
    (void)state;
    imworld_make(&world);
    xmppclient_sign_in(&bob, &world, "bob", "y");
    xmppclient_sign_in(&alice, &world, "alice", "x");
    im_worker_of(world.im, SPAN("alice@" IMWORLD_DOMAIN))->settings.cpu_ms_per_second = WORK_MS;
    return 0;
}

static int share_teardown(void **state)
{
    (void)state;
    xmppclient_done(&alice);
    xmppclient_done(&bob);
    imworld_remove(&world);
    return 0;
}

/* Sends many pings and then a message, all at once. */
static void ask_much(void)
{
    char text[128];
    for (int i = 0; i < REQUESTS; i++) {
        (void)snprintf(text, sizeof(text),
                       "<iq type='get' id='q%d.'><ping xmlns='urn:xmpp:ping'/></iq>", i);
        xmppclient_send(&alice, text);
    }
    xmppclient_send(&alice, "<message to='" BOB "'><body>after all</body></message>");
}

static void a_client_over_its_cpu_limit_is_paused(void **state)
{
    char id[16];
    (void)state;
    ask_much();
    IMWORLD_UNTIL(&world, alice.is_paused);
    xmppclient_lacks(&bob, "after all");
    turnedclock_add(60000);
    for (int i = 0; i < REQUESTS; i++) {
        (void)snprintf(id, sizeof(id), "'q%d.'", i);
        while (!strstr(alice.wire.data + alice.read, id)) {
            turnedclock_add(100);
            imworld_turn(&world);
        }
        xmppclient_wants(&alice, id); /* the results arrive in order */
    }
    xmppclient_wants(&bob, "after all");
    IMWORLD_UNTIL(&world, !alice.is_paused);
}

static void queued_stanzas_are_processed_after_a_disconnect(void **state)
{
    (void)state;
    ask_much();
    xmppclient_leave(&alice, false);
    assert_true(alice.is_paused); /* some stanzas are still queued */
    xmppclient_wants(&bob, "after all");
}

/* With stream management the client resends the stanzas that h does not cover. */
static void queued_stanzas_of_a_resumable_stream_are_dropped(void **state)
{
    char id[40];
    (void)state;
    xmppclient_send(&alice, "<enable " SM " resume='true'/>");
    xmppclient_wants(&alice, "id='");
    (void)snprintf(id, sizeof(id), "%.32s", alice.wire.data + alice.read);
    ask_much();
    xmppclient_leave(&alice, false);
    strbuf_done(&alice.wire);
    xmppclient_open(&alice, &world, "alice");
    stream_channel_resume(alice.channel, span_text(id), 0);
    IMWORLD_UNTIL(&world, alice.answer_count == 1);
    assert_int_equal(alice.answer, STREAM_CHANNEL_RESUMED);
    assert_true(alice.h <= REQUESTS); /* 0 if <enable/> used up the limit */
    xmppclient_send(&alice, "<message to='" BOB "'><body>again</body></message>");
    xmppclient_wants(&bob, "again");
    assert_null(strstr(bob.wire.data, "after all"));
}

static void queued_stanzas_of_a_closed_page_are_processed(void **state)
{
    (void)state;
    xmppclient_send(&alice, "<enable " SM " resume='true'/>");
    xmppclient_wants(&alice, "id='");
    ask_much();
    xmppclient_send(&alice,
                    "<iq type='set' id='c'><closing xmlns='urn:presenced:session:0'/></iq>");
    xmppclient_send(&alice, "<message to='" BOB "'><body>the last</body></message>");
    xmppclient_leave(&alice, false);
    assert_true(alice.is_paused);
    xmppclient_wants(&bob, "after all");
    xmppclient_wants(&bob, "the last");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_client_over_its_cpu_limit_is_paused, share_setup,
                                        share_teardown),
        cmocka_unit_test_setup_teardown(queued_stanzas_are_processed_after_a_disconnect,
                                        share_setup, share_teardown),
        cmocka_unit_test_setup_teardown(queued_stanzas_of_a_resumable_stream_are_dropped,
                                        share_setup, share_teardown),
        cmocka_unit_test_setup_teardown(queued_stanzas_of_a_closed_page_are_processed,
                                        share_setup, share_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
