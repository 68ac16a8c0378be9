/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "replication/read/routing.h"
#include "tests/support/store_peer.h"

#define REMOTE "zoe@other.example"

static struct store s;

static void switch_to(uint32_t queue_max, const char *secret)
{
    Store__PeerChange c = STORE_PEER_STEP(FEDERATION_SET, 0);
    Store__FederationRow row = STORE__FEDERATION_ROW__INIT;

    row.secret = store_bytes(secret);
    c.federation = &row;
    c.queue_max = queue_max;
    assert_int_equal(store_peer_apply(&s, c).outcome, STORE__RESULT__OUTCOME__DONE);
}

static const Store__PeerQueueRow *queue(void)
{
    return read_peer_queue(store_view(&s), ROUTING_FEDERATION, &s.arena);
}

static Store__Result write_to(const char *address)
{
    return store_message(&s, (struct store_message){.from = STORE_ALICE, .to = address});
}

static void finish(uint64_t position, const char *error)
{
    Store__PeerChange c = STORE_PEER_STEP(FEDERATION_DONE, 0);

    c.positions = &position;
    c.n_positions = 1;
    c.error = store_text(&s, error);
    (void)store_peer_apply(&s, c);
}

static int set_up(void **state)
{
    (void)state;
    store_populate(&s);
    (void)store_upgrade(&s);
    switch_to(2, "first");
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    store_close(&s);
    return 0;
}

static void only_remote_domains_are_federated(void **state)
{
    const struct span own = SPAN("demo.example");
    (void)state;

    assert_int_equal(routing_peer(store_view(&s), own, SPAN(REMOTE)), ROUTING_FEDERATION);
    assert_int_equal(routing_peer(store_view(&s), own, SPAN("nobody@demo.example")), 0);
    assert_int_equal(routing_peer(store_view(&s), own, SPAN("r@conference.demo.example")), 0);
    switch_to(0, "second");
    assert_int_equal(routing_peer(store_view(&s), own, SPAN(REMOTE)), 0);
    assert_memory_equal(read_peer_federation(store_view(&s), &s.arena)->secret.data, "first",
                        5);
}

static void items_leave_in_any_order_and_bounce_once(void **state)
{
    (void)state;
    (void)write_to(REMOTE);
    const uint64_t first = queue()->last;
    (void)write_to("yan@third.example");
    assert_string_equal(write_to(REMOTE).reason, "queue-full");
    finish(queue()->last, "");
    assert_int_equal(queue()->count, 1);
    assert_true(queue()->trimmed < first);
    finish(first, "remote-server-timeout");
    finish(first, "remote-server-timeout");
    assert_int_equal(queue()->count, 0);
    assert_int_equal(queue()->size, 0);
    const char *waiting = store_inbox(&s, STORE_ALICE);
    assert_true(waiting[0] && !strchr(waiting, ' '));
}

static Store__Result receive_addressed(const char *to)
{
    Store__PeerChange c = STORE_PEER_STEP(FEDERATION_RECEIVE, 0);
    Store__PeerLimits limits = STORE__PEER_LIMITS__INIT;
    Peering__Stanza stanza = PEERING__STANZA__INIT;
    Peering__Item item = PEERING__ITEM__INIT;

    stanza.from = store_text(&s, "far@conference.other.example/Zoe");
    stanza.to = store_text(&s, to);
    item.body_case = PEERING__ITEM__BODY_STANZA;
    item.stanza = &stanza;
    limits.is_addressed = true;
    limits.inbox_max = 1;
    c.item = &item;
    c.limits = &limits;
    return store_peer_apply(&s, c);
}

static void addressed_stanzas_end_with_their_session(void **state)
{
    (void)state;
    (void)store_bind(&s, 'a', STORE_ALICE, "desk", true);
    assert_string_equal(receive_addressed(STORE_ALICE "/phone").reason, "no-such-session");
    assert_string_equal(receive_addressed(STORE_ALICE).reason, "no-such-session");
    assert_string_equal(store_inbox(&s, STORE_ALICE), "");
    for (int i = 0; i < 2; i++) /* they do not count as offline messages */
        assert_int_equal(receive_addressed(STORE_ALICE "/desk").outcome,
                         STORE__RESULT__OUTCOME__DONE);
    assert_non_null(strchr(store_inbox(&s, STORE_ALICE), ' '));
    (void)store_end(&s, 'a', 1, -1, false);
    assert_string_equal(store_inbox(&s, STORE_ALICE), "");
    assert_int_equal(store_count_keys(&s, "far@"), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(only_remote_domains_are_federated, set_up, tear_down),
        cmocka_unit_test_setup_teardown(addressed_stanzas_end_with_their_session, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(items_leave_in_any_order_and_bounce_once, set_up,
                                        tear_down)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
