/* SPDX-License-Identifier: Apache-2.0 */
/* Last activity of users who are online, logged out, connected without presence, or never
 * logged in. */
#include "node/im/presence/last_seen.h"

#include "tests/support/imworld.h"

#define BOB "bob@" IMWORLD_DOMAIN

static struct imworld world;
static struct imclient alice, bob;
static uint64_t seconds_heard;
static bool is_heard;

static void heard(struct im_worker *w, struct session *s, struct span ticket, uint64_t seconds)
{
    assert_ptr_equal(w, session_worker(alice.session));
    assert_true(!s || s == alice.session);
    assert_true(span_is(ticket, "ticket"));
    seconds_heard = seconds;
    is_heard = true;
}

static uint64_t asked_by(const struct session *s, const char *user)
{
    is_heard = false;
    last_seen_ask(session_worker(alice.session), s, span_text(user), SPAN("ticket"), heard);
    assert_false(is_heard);
    IMWORLD_UNTIL(&world, is_heard);
    return seconds_heard;
}

static uint64_t away_s(const char *user)
{
    return asked_by(alice.session, user);
}

/* Waits until the reported number of seconds exceeds `now`. */
static void passes(const char *user, uint64_t now)
{
    IMWORLD_UNTIL(&world, away_s(user) > now);
}

static void last_activity_in_each_state(void **state)
{
    (void)state;
    imclient_bind(&alice, &world, "alice", "x");
    passes(BOB, 0); /* counts from the account's creation */
    imclient_bind(&bob, &world, "bob", "y");
    passes(BOB, 0); /* a session without presence does not count */
    imclient_show(&bob, PRESENCE_AVAILABLE, 0, NULL);
    imclient_await(&bob, "P " BOB "/y available 0");
    assert_int_equal(away_s(BOB), 0);
    assert_int_equal(asked_by(NULL, BOB), 0);
    session_close(bob.session);
    IMWORLD_UNTIL(&world, away_s(BOB) == 0);
    passes(BOB, 0);
    assert_int_equal(away_s("nobody@" IMWORLD_DOMAIN), UINT64_MAX);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(last_activity_in_each_state)};
    imworld_make(&world);
    const int failed = cmocka_run_group_tests(tests, NULL, NULL);
    imworld_remove(&world);
    imclient_free(&alice);
    imclient_free(&bob);
    return failed;
}
