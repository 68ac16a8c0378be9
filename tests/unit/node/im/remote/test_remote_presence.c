/* SPDX-License-Identifier: Apache-2.0 */
/* Presence and subscriptions of contacts served by an external component. The user is on the
 * first node, the component on the second. */
#include "node/im/remote/remote_presence.h"

#include "tests/support/outsider.h"

/* Creates a mutual subscription between Alice and the contact. */
static void befriend(struct test *t, struct outsider *o)
{
    imclient_show(&t->a, PRESENCE_SUBSCRIBE, 0, CONTACT);
    imclient_await(&t->a, "R " CONTACT " none asked");
    outsider_await(o, "P " ALICE " " CONTACT " ask");
    outsider_show(o, PRESENCE_SUBSCRIBED, ALICE);
    outsider_show(o, PRESENCE_AVAILABLE, ALICE);
    imclient_await(&t->a, "P " CONTACT " grant");
    imclient_await(&t->a, "R " CONTACT " to");
    imclient_await(&t->a, "P " CONTACT "/phone available 0"); /* only after the approval */
    outsider_show(o, PRESENCE_SUBSCRIBE, ALICE);
    imclient_await(&t->a, "P " CONTACT " ask");
    imclient_show(&t->a, PRESENCE_SUBSCRIBED, 0, CONTACT);
    imclient_await(&t->a, "R " CONTACT " both");
    outsider_await(o, "P " ALICE " " CONTACT " grant");
    outsider_await(o, "P " ALICE "/x " CONTACT " available");
}

static void begin(struct test *t, struct outsider *o)
{
    outsider_allow(&t->c.nodes[N1]);
    imcluster_sign_in(&t->c, &t->a, N1, "alice", "x");
    session_want_roster(t->a.session);
    outsider_open(o, &t->c.nodes[N2]);
    outsider_reach(&t->a);
    befriend(t, o);
}

static void login_and_logout_are_sent_to_a_remote_contact(void **state)
{
    struct test *t = *state;
    struct outsider o;
    begin(t, &o);
    imcluster_sign_in(&t->c, &t->a2, N3, "alice", "y");
    IMWORLD_UNTIL(o.w, outsider_knows(&o, "P " ALICE "/y " CONTACT " available") &&
                           outsider_knows(&o, "P " ALICE "/y " CONTACT " probe"));
    outsider_show(&o, PRESENCE_AVAILABLE, ALICE "/y");
    imclient_await(&t->a2, "P " CONTACT "/phone available 0");
    session_close(t->a2.session);
    outsider_await(&o, "P " ALICE "/y " CONTACT " unavailable");
    outsider_close(&o);
}

static void a_remote_contact_can_probe(void **state)
{
    struct test *t = *state;
    struct outsider o;
    begin(t, &o);
    outsider_show(&o, PRESENCE_PROBE, ALICE);
    outsider_await(&o, "P " ALICE "/x " CONTACT "/phone available");
    outsider_show(&o, PRESENCE_PROBE, BOB); /* no subscription to Bob */
    outsider_await(&o, "P " BOB " " CONTACT " deny");
    outsider_show(&o, PRESENCE_PROBE, "nobody@" IMWORLD_DOMAIN);
    outsider_await(&o, "P nobody@" IMWORLD_DOMAIN " " CONTACT " deny");
    outsider_close(&o);
}

static void subscriptions_can_be_cancelled(void **state)
{
    struct test *t = *state;
    struct outsider o;
    begin(t, &o);
    imclient_show(&t->a, PRESENCE_UNSUBSCRIBED, 0, CONTACT);
    imclient_await(&t->a, "R " CONTACT " to");
    outsider_await(&o, "P " ALICE " " CONTACT " deny");
    outsider_show(&o, PRESENCE_UNSUBSCRIBED, ALICE);
    imclient_await(&t->a, "P " CONTACT " deny");
    imclient_await(&t->a, "R " CONTACT " none");
    outsider_close(&o);
}

/* When a component disconnects, its contacts become unavailable. When it reconnects, it gets
 * the current presence, probes and pending requests. */
static void a_component_disconnects_and_reconnects(void **state)
{
    struct test *t = *state;
    struct outsider o;
    begin(t, &o);
    outsider_close(&o);
    imclient_await(&t->a, "P " CONTACT "/phone unavailable");
    imclient_show(&t->a, PRESENCE_SUBSCRIBE, 0, "y@" GATE); /* no component is connected */
    imclient_await(&t->a, "R y@" GATE " none asked");
    outsider_open(&o, &t->c.nodes[N3]);
    IMWORLD_UNTIL(o.w, outsider_knows(&o, "P " ALICE "/x " CONTACT " available") &&
                           outsider_knows(&o, "P " ALICE "/x " CONTACT " probe") &&
                           outsider_knows(&o, "P " ALICE " y@" GATE " ask"));
    outsider_close(&o);
}

static void a_node_failure_makes_remote_contacts_unavailable(void **state)
{
    struct test *t = *state;
    struct outsider o;
    begin(t, &o);
    imcluster_kill(&t->c, N2);
    imclient_await(&t->a, "P " CONTACT "/phone unavailable");
    imcluster_heal(&t->c, N2);
    outsider_await(&o, "P " ALICE "/x " CONTACT " probe");
    outsider_close(&o);
}

static void a_blocked_remote_contact_gets_unavailable(void **state)
{
    struct test *t = *state;
    struct outsider o;
    const struct span contact = SPAN(CONTACT);
    const struct session_block_change block = {.add = &contact, .add_count = 1};
    const struct session_block_change unblock = {.remove = &contact, .remove_count = 1};
    begin(t, &o);
    session_block(t->a.session, session_count(t->a.session), &block, SPAN("1"), imclient_done);
    outsider_await(&o, "P " ALICE "/x " CONTACT " unavailable");
    session_block(t->a.session, session_count(t->a.session), &unblock, SPAN("2"),
                  imclient_done);
    outsider_await(&o, "P " ALICE "/x " CONTACT " available");
    outsider_close(&o);
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, imcluster_setup, imcluster_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(login_and_logout_are_sent_to_a_remote_contact),
        CASE(a_remote_contact_can_probe),
        CASE(subscriptions_can_be_cancelled),
        CASE(a_component_disconnects_and_reconnects),
        CASE(a_node_failure_makes_remote_contacts_unavailable),
        CASE(a_blocked_remote_contact_gets_unavailable),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
