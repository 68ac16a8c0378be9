/* SPDX-License-Identifier: Apache-2.0 */
/* Input from a session is paused while its presence fan-out exceeds the rate limit. */
#include "node/im/stream/fanout_limit.h"

#include "node/im/core/im_worker.h"
#include "tests/support/imworld.h"

enum { RATE = 1000, BURST = FANOUT_LIMIT_BURST_S * RATE };

static void input_pauses_over_the_limit(void **state)
{
    struct imworld world = {0};
    struct imclient alice = {0};
    (void)state;
    imworld_make(&world);
    imworld_befriend(&world, "alice@" IMWORLD_DOMAIN, "bob@" IMWORLD_DOMAIN);
    imclient_bind(&alice, &world, "alice", "a");
    session_worker(alice.session)->settings.recipients_per_second = RATE;

    fanout_limit_add(alice.session, BURST - 1);
    imclient_show(&alice, PRESENCE_AVAILABLE, 0, NULL); /* this uses up the burst */
    assert_false(alice.is_window_closed);
    fanout_limit_add(alice.session, 100);
    assert_true(fanout_limit_is_ahead(alice.session));
    imclient_show(&alice, PRESENCE_AVAILABLE, 1, NULL);
    assert_true(alice.is_window_closed);
    IMWORLD_UNTIL(&world, !alice.is_window_closed);
    assert_false(fanout_limit_is_ahead(alice.session));

    fanout_limit_add(alice.session, BURST); /* the session ends while paused */
    imworld_remove(&world);
    imclient_free(&alice);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(input_pauses_over_the_limit)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
