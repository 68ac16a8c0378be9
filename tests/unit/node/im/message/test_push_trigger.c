/* SPDX-License-Identifier: Apache-2.0 */
/* Which messages count as unreached and trigger a push notification. Each counts once, also
 * across a restart. */
#include "node/im/message/push_trigger.h"

#include "base/sys/metric.h"
#include "node/im/core/im_worker.h"
#include "node/im/sync/feed.h"
#include "tests/support/imworld.h"

enum { SOON_MS = 300 };
#define BOB "bob@" IMWORLD_DOMAIN

static struct imworld world;
static struct imclient alice, bob;

static int setup(void **state)
{
    (void)state;
    imworld_make(&world);
    world.settings.unreached_after_ms = SOON_MS;
    for (unsigned i = 0; i < IMWORLD_WORKERS; i++)
        feed_load_settings(world.im->workers[i]);
    imclient_bind(&alice, &world, "alice", "x");
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    imworld_remove(&world);
    imclient_free(&alice);
    imclient_free(&bob);
    return 0;
}

static unsigned unreached_count(void)
{
    return (unsigned)metric_value(metric_counter("messages_unreached_total", ""));
}

/* Waits for the expected count, then checks that it rises no further. */
static void await_count(unsigned wanted)
{
    IMWORLD_UNTIL(&world, unreached_count() >= wanted);
    const uint64_t end_ms = monoclock_ms() + 2ULL * SOON_MS;
    IMWORLD_UNTIL(&world, monoclock_ms() > end_ms);
    assert_int_equal(unreached_count(), wanted);
}

static void expect_bobs_worker(void *arg, const struct push_trigger_event *event)
{
    (void)event;
    assert_ptr_equal(arg, im_worker_of(world.im, SPAN(BOB)));
}

static void messages_to_an_offline_user_are_counted(void **state)
{
    (void)state;
    const unsigned before = unreached_count();
    for (unsigned i = 0; i < IMWORLD_WORKERS; i++) {
        struct im_worker *w = world.im->workers[i];
        push_trigger_attach(&w->unreached, expect_bobs_worker, w);
    }
    imclient_say(&alice, BOB, "one");
    imclient_say(&alice, BOB "/gone", "two");
    imclient_hint(&alice, BOB, "typing");
    imclient_send(&alice, (struct packet){.kind = PACKET_CHAT,
                                          .class = PACKET_QUEUE,
                                          .to = SPAN(BOB),
                                          .body = SPAN("not for the archive")});
    await_count(before + 2);
}

/* One of three messages is acknowledged in time. */
static void an_acknowledged_message_is_not_counted(void **state)
{
    (void)state;
    const unsigned before = unreached_count();
    imclient_bind(&bob, &world, "bob", "y");
    session_enable_acks(bob.session, true);
    imclient_show(&bob, PRESENCE_AVAILABLE, 0, NULL);
    imclient_await(&bob, "P " BOB "/y available 0");
    imclient_say(&alice, BOB, "one");
    imclient_say(&alice, BOB, "two");
    imclient_say(&alice, BOB, "three");
    imclient_await(&bob, "M alice@" IMWORLD_DOMAIN "/x one");
    assert_int_equal(session_acked(bob.session, (uint32_t)bob.seqs[bob.read - 1]), 0);
    await_count(before + 2);
}

static void a_restarted_node_counts_pending_messages(void **state)
{
    /* A restarted node counts only recent messages, so the test retries if the restart took too
     * long. */
    for (int attempt = 0; attempt < 10; attempt++) {
        const unsigned before = unreached_count();
        const uint64_t sent_ms = monoclock_ms();
        imclient_say(&alice, BOB, "last words");
        IMWORLD_UNTIL(&world, session_info_safe(alice.session) >= 1 || alice.safe >= 1);
        imworld_close(&world);
        const bool is_uncounted = unreached_count() == before;
        imworld_open(&world);
        if (is_uncounted && monoclock_ms() - sent_ms < PUSH_TRIGGER_GAP_MS) {
            await_count(before + 1);
            return;
        }
        teardown(state);
        setup(state);
    }
    fail_msg("no restart was fast enough");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(messages_to_an_offline_user_are_counted, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(an_acknowledged_message_is_not_counted, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_restarted_node_counts_pending_messages, setup,
                                        teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
