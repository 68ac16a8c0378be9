/* SPDX-License-Identifier: Apache-2.0 */
/* The stores of two peers, east and west, and the transport of their queues. */
#pragma once

#include "tests/support/store_peer.h"

#define GRACE "grace@demo.example"
#define ROOM  "lobby@conference.demo.example"

enum {
    DONE = STORE__RESULT__OUTCOME__DONE,
    DUPLICATE = STORE__RESULT__OUTCOME__DUPLICATE,
    GAP = STORE__RESULT__OUTCOME__GAP,
    NOT_FOUND = STORE__RESULT__OUTCOME__NOT_FOUND,
    PEER = 7, /* each store's number for the other */
    QUEUED_MAX = 64,
};

static struct store east, west;

struct queued {
    Peering__Item *items[QUEUED_MAX];
    size_t count;
};

static inline struct queued queued(struct store *s)
{
    struct queued q = {0};
    READ_EACH (read_peer_outbox, it, store_view(s), PEER, 0, &s->arena, NULL) {
        q.items[q.count++] = it.row->item;
        if (q.count >= QUEUED_MAX)
            break;
    }
    return q;
}

static inline size_t carry(struct store *from, struct store *to)
{
    const struct queued q = queued(from);
    Store__PeerChange trim = STORE_PEER_STEP(TRIM, PEER);

    for (size_t i = 0; i < q.count; i++) {
        (void)store_peer_receive(to, PEER, q.items[i], trim.position);
        trim.position = q.items[i]->position;
    }
    (void)store_peer_apply(from, trim);
    return q.count;
}

static inline void scan(struct store *s)
{
    while (read_peer(store_view(s), PEER, &s->arena)->is_scanning)
        (void)store_peer_apply(s, STORE_PEER_STEP(SCAN, PEER));
    while (store_peer_continue_move(s, PEER, 0))
        continue;
}

static inline void exchange_all(void)
{
    do {
        scan(&east);
        scan(&west);
    } while (carry(&east, &west) + carry(&west, &east) > 0);
}

static inline int set_up(void **state)
{
    (void)state;
    store_populate(&east);
    store_open(&west);
    (void)store_init(&west);
    (void)store_user(&west, GRACE);
    (void)store_upgrade(&east);
    (void)store_upgrade(&west);
    (void)store_peer_add(&east, PEER, "west");
    (void)store_peer_add(&west, PEER, "east");
    exchange_all();
    return 0;
}

static inline int tear_down(void **state)
{
    (void)state;
    store_close(&east);
    store_close(&west);
    return 0;
}

static inline void open_mirror(void)
{
    Peering__RoomRequest enter = PEERING__ROOM_REQUEST__INIT;
    Peering__Item item = PEERING__ITEM__INIT;

    enter.room = store_text(&east, ROOM);
    enter.from = store_text(&east, GRACE "/desk");
    enter.session_id = store_bytes(store_id(&east, 'g'));
    enter.nick = store_text(&east, "grace");
    enter.is_joining = true;
    item.body_case = PEERING__ITEM__BODY_ROOM_REQUEST;
    item.room_request = &enter;
    item.position = west.stamp_us + STORE_SECOND_US;
    assert_int_equal(store_peer_receive(&east, PEER, &item, 0).outcome, DONE);
    assert_int_not_equal(carry(&east, &west), 0);
}
