/* SPDX-License-Identifier: Apache-2.0 */
/* Remote domains on three nodes: an external component is reachable from every node, whether it
 * connects to one or to several. */
#include "node/im/remote/remote_domain.h"

#include "replication/read/read_archive.h"
#include "tests/support/outsider.h"

static uint64_t archived(struct test *t, const char *user)
{
    const struct read_archive_query all = {0};
    uint64_t count = 0;
    assert_int_equal(read_archive_count(replica_view(t->c.nodes[N1].replica), span_text(user),
                                        &all, 10, &count),
                     0);
    return count;
}

static void unknown_or_disconnected_domains_return_errors(void **state)
{
    struct test *t = *state;
    imcluster_sign_in(&t->c, &t->a, N1, "alice", "x");
    imclient_request(&t->a, CONTACT, "unknown");
    imclient_await(&t->a, "E unknown remote-server-not-found");
    outsider_allow(&t->c.nodes[N1]);
    imclient_request(&t->a, CONTACT, "away");
    imclient_await(&t->a, "E away remote-server-timeout");
    imclient_say(&t->a, GATE, "not kept");
    imclient_await(&t->a, "E not kept remote-server-timeout");
    assert_int_equal(archived(t, ALICE), 0);
}

static void a_component_on_another_node_exchanges_stanzas(void **state)
{
    struct test *t = *state;
    struct outsider o;
    outsider_allow(&t->c.nodes[N1]);
    imcluster_sign_in(&t->c, &t->a, N1, "alice", "x");
    outsider_open(&o, &t->c.nodes[N2]);
    outsider_reach(&t->a);
    imclient_say(&t->a, CONTACT, "there?");
    outsider_await(&o, "M " ALICE "/x there?");
    outsider_say(&o, PACKET_TRANSIENT, ALICE "/x", "live");
    imclient_await(&t->a, "M " CONTACT " live");
    outsider_say(&o, PACKET_ARCHIVED, ALICE, "kept");
    imclient_await(&t->a, "M " CONTACT " kept");
    assert_int_equal(archived(t, ALICE), 2);
    outsider_say(&o, PACKET_ARCHIVED, "nobody@" IMWORLD_DOMAIN, "lost");
    outsider_await(&o, "M " CONTACT " lost service-unavailable");
    imclient_show(&t->a, PRESENCE_AVAILABLE, 0, CONTACT);
    outsider_await(&o, "P " ALICE "/x " CONTACT " available");
    session_close(t->a.session);
    outsider_await(&o, "P " ALICE "/x " CONTACT " unavailable");
    outsider_close(&o);
}

static void presence_from_a_component_reaches_a_user_on_another_node(void **state)
{
    struct test *t = *state;
    struct outsider o;
    outsider_allow(&t->c.nodes[N1]);
    imcluster_sign_in(&t->c, &t->a, N1, "alice", "x");
    outsider_open(&o, &t->c.nodes[N2]);
    outsider_reach(&t->a);
    outsider_show(&o, PRESENCE_AVAILABLE, ALICE);
    imclient_await(&t->a, "P " CONTACT "/phone available 0");
    outsider_show(&o, PRESENCE_UNAVAILABLE, ALICE);
    imclient_await(&t->a, "P " CONTACT "/phone unavailable");
    outsider_close(&o);
}

/* Persistent messages go through the Raft log and transient stanzas over the node link, but
 * their order is preserved (rule M2). */
static void stanzas_to_a_component_keep_their_order(void **state)
{
    enum { LINES = 40 };
    struct test *t = *state;
    struct outsider o;
    char text[16], line[64];
    outsider_allow(&t->c.nodes[N1]);
    imcluster_sign_in(&t->c, &t->a, N1, "alice", "x");
    outsider_open(&o, &t->c.nodes[N2]);
    outsider_reach(&t->a);
    for (int i = 0; i < LINES; i++) {
        (void)snprintf(text, sizeof(text), "%d", i);
        if (i % 2)
            imclient_hint(&t->a, CONTACT, text);
        else
            imclient_say(&t->a, CONTACT, text);
    }
    for (int i = 0; i < LINES; i++) {
        (void)snprintf(line, sizeof(line), "M " ALICE "/x %d", i);
        outsider_await(&o, line);
    }
    outsider_close(&o);
}

static void messages_to_a_component_have_carbons(void **state)
{
    struct test *t = *state;
    struct outsider o;
    outsider_allow(&t->c.nodes[N1]);
    imcluster_sign_in(&t->c, &t->a, N1, "alice", "x");
    imcluster_sign_in(&t->c, &t->a2, N3, "alice", "y");
    session_set_carbons(t->a2.session, true);
    outsider_open(&o, &t->c.nodes[N2]);
    outsider_reach(&t->a);
    imclient_say(&t->a, CONTACT, "there?");
    outsider_await(&o, "M " ALICE "/x there?");
    imclient_await(&t->a2, "M " ALICE "/x there? [sent]");
    outsider_close(&o);
}

static void a_second_connection_takes_over(void **state)
{
    struct test *t = *state;
    struct outsider first, second, third;
    outsider_allow(&t->c.nodes[N1]);
    imcluster_sign_in(&t->c, &t->a, N1, "alice", "x");
    outsider_open(&first, &t->c.nodes[N2]);
    outsider_open(&second, &t->c.nodes[N3]);
    outsider_open(&third, &t->c.nodes[N2]);
    assert_true(first.is_replaced && !second.is_replaced);
    outsider_close(&first);
    outsider_reach(&t->a);
    imclient_say(&t->a, CONTACT, "one of you");
    outsider_await(&third, "M " ALICE "/x one of you");
    assert_false(outsider_knows(&second, "one of you"));
    outsider_close(&third);
    imclient_say(&t->a, CONTACT, "the other");
    outsider_await(&second, "M " ALICE "/x the other");
    outsider_close(&second);
}

/* The node with the active connection has failed, but this is not detected yet. Messages sent
 * meanwhile are not lost. */
static void messages_in_flight_go_to_the_next_connection(void **state)
{
    struct test *t = *state;
    struct outsider dead, next;
    outsider_allow(&t->c.nodes[N1]);
    imcluster_sign_in(&t->c, &t->a, N1, "alice", "x");
    outsider_open(&dead, &t->c.nodes[N2]);
    outsider_open(&next, &t->c.nodes[N3]);
    outsider_reach(&t->a);
    imclient_say(&t->a, CONTACT, "before");
    outsider_await(&dead, "M " ALICE "/x before");
    t->c.is_dead[N2] = true;
    imcluster_ring(&t->c);
    imclient_say(&t->a, CONTACT, "1");
    imclient_say(&t->a, CONTACT, "2");
    IMWORLD_UNTIL(&t->c.nodes[N1], archived(t, ALICE) == 3);
    assert_false(outsider_knows(&next, "M "));
    imcluster_kill(&t->c, N2);
    outsider_await(&next, "M " ALICE "/x 1");
    outsider_await(&next, "M " ALICE "/x 2");
    imcluster_heal(&t->c, N2);
    outsider_close(&dead);
    outsider_close(&next);
}

/* The archive and offline settings also apply to messages from a component. */
static void messages_from_a_component_obey_the_settings(void **state)
{
    struct test *t = *state;
    struct imworld *w = &t->c.nodes[N1];
    struct outsider o;
    w->settings.has_archive = w->settings.has_offline = false;
    outsider_allow(w); /* changing a setting reloads all of them */
    outsider_open(&o, w);
    IMWORLD_UNTIL(w, !im_worker_settings(im_worker_of(w->im, SPAN(GATE)))->has_archive);
    outsider_say(&o, PACKET_ARCHIVED, BOB, "anybody?");
    outsider_await(&o, "M " CONTACT " anybody? service-unavailable");
    imcluster_sign_in(&t->c, &t->a, N1, "alice", "x");
    outsider_say(&o, PACKET_ARCHIVED, ALICE, "off the record");
    imclient_await(&t->a, "M " CONTACT " off the record");
    imclient_say(&t->a, CONTACT, "neither is this");
    outsider_await(&o, "M " ALICE "/x neither is this");
    assert_int_equal(archived(t, ALICE), 0);
    outsider_close(&o);
}

/* A component can address any number of domains, so unknown ones must not use memory. */
static void no_state_is_kept_for_unknown_domains(void **state)
{
    struct test *t = *state;
    struct im *im = t->c.nodes[N1].im;
    const struct span nowhere = SPAN("nowhere.test");
    struct outsider o;
    outsider_allow(&t->c.nodes[N1]);
    outsider_open(&o, &t->c.nodes[N1]);
    outsider_say(&o, PACKET_TRANSIENT, "x@nowhere.test", "hello");
    outsider_await(&o, "M " CONTACT " hello remote-server-not-found");
    assert_null(hashmap_find(&im_worker_of(im, nowhere)->remote_domains, nowhere));
    outsider_close(&o);
}

static void a_stopping_node_takes_nothing_from_a_component(void **state)
{
    struct test *t = *state;
    struct imworld *w = &t->c.nodes[N2];
    struct outsider o;
    READ_OWNED Store__RosterRow *row = NULL;
    outsider_allow(w);
    outsider_open(&o, w);
    assert_non_null(remote_domain_input(o.remote));
    for (unsigned i = 0; i < IMWORLD_WORKERS; i++)
        im_lifecycle_close_worker(w->im, i, imworld_worker_closed, w);
    assert_null(remote_domain_input(o.remote));
    outsider_say(&o, PACKET_ARCHIVED, ALICE, "late");
    outsider_show(&o, PRESENCE_SUBSCRIBE, ALICE);
    outsider_close(&o);
    IMWORLD_UNTIL(w, w->closed_count == IMWORLD_WORKERS);
    assert_int_equal(archived(t, ALICE), 0);
    assert_int_equal(read_roster_item(im_view(w->im), SPAN(ALICE), SPAN(CONTACT), &row), 0);
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, imcluster_setup, imcluster_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(unknown_or_disconnected_domains_return_errors),
        CASE(a_component_on_another_node_exchanges_stanzas),
        CASE(presence_from_a_component_reaches_a_user_on_another_node),
        CASE(stanzas_to_a_component_keep_their_order),
        CASE(messages_to_a_component_have_carbons),
        CASE(a_second_connection_takes_over),
        CASE(messages_in_flight_go_to_the_next_connection),
        CASE(messages_from_a_component_obey_the_settings),
        CASE(no_state_is_kept_for_unknown_domains),
        CASE(a_stopping_node_takes_nothing_from_a_component),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
