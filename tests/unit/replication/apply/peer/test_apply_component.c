/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "replication/apply/peer/apply_component.h"
#include "replication/read/read_room.h"
#include "tests/support/store_peer.h"

#define LOBBY "lobby@conference.demo.example"

static struct store s;

static void set_secret(const char *secret)
{
    Store__SettingSet set = STORE__SETTING_SET__INIT;

    set.name = store_text(&s, "component.abc");
    set.value = store_text(&s, secret);
    (void)store_apply(&s, STORE_COMMAND(SETTING_SET, setting_set, &set));
}

static void enter(void)
{
    Store__PeerChange c = STORE_PEER_STEP(FEDERATION_RECEIVE, 0);
    Store__PeerLimits limits = STORE__PEER_LIMITS__INIT;
    Peering__RoomRequest request = PEERING__ROOM_REQUEST__INIT;
    Peering__Item item = PEERING__ITEM__INIT;

    request.room = store_text(&s, LOBBY);
    request.from = store_text(&s, "bot@abc/a");
    request.session_id = store_bytes(store_id(&s, 'x'));
    request.nick = store_text(&s, "bot");
    request.is_joining = true;
    item.body_case = PEERING__ITEM__BODY_ROOM_REQUEST;
    item.room_request = &request;
    limits.may_create = true;
    limits.secret = store_bytes("0123456789abcdef0123456789abcdef");
    c.item = &item;
    c.limits = &limits;
    (void)store_peer_apply(&s, c);
}

static void expect_state(int occupants, uint32_t items)
{
    READ_OWNED Store__RoomOccupantRow *row = NULL;
    const Store__PeerQueueRow *queue =
        read_peer_queue(store_view(&s), apply_component_queue(SPAN("abc")), &s.arena);

    assert_int_equal(read_room_nick(store_view(&s), SPAN(LOBBY), SPAN("bot"), &row), occupants);
    assert_int_equal(queue ? queue->count : 0, items);
}

static void occupants_and_queue_end_with_the_component(void **state)
{
    Store__PeerChange done = STORE_PEER_STEP(FEDERATION_DONE, UINT64_C(0xba7816bf8f01cfea));
    Store__PeerChange federation = STORE_PEER_STEP(FEDERATION_SET, 0);
    Store__FederationRow row = STORE__FEDERATION_ROW__INIT;
    (void)state;

    store_populate(&s);
    set_secret("secret");
    enter();
    expect_state(0, 0); /* a node of an earlier release is a member */
    (void)store_upgrade(&s);
    enter();
    expect_state(1, 2); /* its presence and the subject */
    done.position = UINT64_MAX;
    (void)store_peer_apply(&s, done);
    expect_state(1, 0);

    federation.federation = &row;
    federation.queue_max = 100;
    (void)store_peer_apply(&s, federation);
    federation.queue_max = 0;
    (void)store_peer_apply(&s, federation);
    expect_state(1, 0); /* turning federation off does not affect it */

    done.error = store_text(&s, "remote-server-timeout");
    (void)store_message(&s, (struct store_message){.from = STORE_CAROL, .to = "bot@abc"});
    (void)store_peer_apply(&s, done);
    expect_state(0, 1); /* a user's message waits for the next connection */
    enter();
    expect_state(1, 3);
    set_secret("");
    expect_state(0, 0);
    store_close(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(occupants_and_queue_end_with_the_component)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
