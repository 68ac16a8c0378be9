/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "replication/read/routing.h"
#include "tests/support/store_peer.h"

static struct store s;

static void enter(const char *address, const char *nick, const char *wanted)
{
    Store__PeerChange c = STORE_PEER_STEP(FEDERATION_RECEIVE, 0);
    Store__PeerLimits limits = STORE__PEER_LIMITS__INIT;
    Peering__RoomRequest request = PEERING__ROOM_REQUEST__INIT;
    Peering__Item item = PEERING__ITEM__INIT;
    const uint64_t last = read_peer_queue(store_view(&s), ROUTING_FEDERATION, &s.arena)->last;
    struct strbuf updates = {0};

    request.room = store_text(&s, "lobby@conference.demo.example");
    request.from = store_text(&s, address);
    request.session_id = store_bytes(store_id(&s, nick[0]));
    request.nick = store_text(&s, nick);
    request.is_joining = true;
    item.body_case = PEERING__ITEM__BODY_ROOM_REQUEST;
    item.room_request = &request;
    limits.may_create = true;
    limits.secret = store_bytes("0123456789abcdef0123456789abcdef");
    c.item = &item;
    c.limits = &limits;
    (void)store_peer_apply(&s, c);
    /* The kinds of the queued updates as digits, each with the number of its recipients. */
    READ_EACH (read_peer_outbox, it, store_view(&s), ROUTING_FEDERATION, last, &s.arena, NULL)
        strbuf_printf(&updates, "%d:%zu ", it.row->item->room_update->kind,
                      it.row->item->room_update->n_recipients);
    assert_string_equal(strbuf_span(&updates).ptr, wanted);
    strbuf_done(&updates);
}

/* 4: an occupant's event, 1: an occupant that is present, 0: the subject. */
static void an_event_is_queued_once_for_each_domain(void **state)
{
    Store__PeerChange c = STORE_PEER_STEP(FEDERATION_SET, 0);
    Store__FederationRow row = STORE__FEDERATION_ROW__INIT;
    (void)state;

    store_populate(&s);
    (void)store_upgrade(&s);
    c.federation = &row;
    c.queue_max = 100;
    (void)store_peer_apply(&s, c);
    enter("zoe@other.example/a", "x", "4:1 0:1 ");
    enter("zoe@other.example/b", "y", "4:1 1:1 4:1 0:1 ");
    enter("zoe@other.example/c", "z", "4:2 1:1 1:1 4:1 0:1 ");
    enter("alice@demo.example/d", "w", "");
    store_close(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_event_is_queued_once_for_each_domain)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
