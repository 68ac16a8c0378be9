/* SPDX-License-Identifier: Apache-2.0 */
/* One store hosts a room, and the sessions of another are in it. The test delivers, holds back,
 * fills and expires their queues. */
#include "tests/support/unit.h"

#include "replication/apply/peer/apply_inbound.h"
#include "replication/read/read_peer_room.h"
#include "tests/support/roomcase.h"
#include "tests/support/store_peer.h"

enum { PEER = 7, QUEUE_MAX = 10 };

static struct store host, mirror;
static uint64_t seed;

static uint32_t draw(uint32_t limit)
{
    seed = seed * 6364136223846793005U + 1442695040888963407U;
    return (uint32_t)(seed >> 33) % limit;
}

static bool carry_one(struct store *from, struct store *to)
{
    Store__PeerChange trim = STORE_PEER_STEP(TRIM, PEER);
    Peering__Item *item = NULL;

    READ_EACH (read_peer_outbox, it, store_view(from), PEER, 0, &from->arena, NULL) {
        item = it.row->item;
        break;
    }
    if (!item)
        return false;
    (void)store_peer_receive(to, PEER, item, 0);
    trim.position = item->position;
    (void)store_peer_apply(from, trim);
    return true;
}

static bool scan(struct store *s)
{
    if (!read_peer_can_scan(store_view(s), read_peer(store_view(s), PEER, &s->arena)))
        return false;
    (void)store_peer_apply(s, STORE_PEER_STEP(SCAN, PEER));
    return true;
}

static void exchange_all(void)
{
    while (carry_one(&host, &mirror) || carry_one(&mirror, &host) || scan(&host) ||
           scan(&mirror))
        continue;
}

static void expire_messages(struct store *s)
{
    Store__PeerChange trim = STORE_PEER_STEP(TRIM, PEER);

    trim.expire_before_us = read_peer_queue(store_view(s), PEER, &s->arena)->last;
    while (store_peer_apply(s, trim).has_more)
        continue;
}

static void expire_entries(void)
{
    Store__PeerRoomEntries entries = STORE__PEER_ROOM_ENTRIES__INIT;
    Store__PeerChange c = STORE_PEER_STEP(LINK, PEER);

    c.room_entries = &entries;
    (void)store_peer_apply(&mirror, c);
}

static void act(struct store *s, char session, enum roomcase_verb verb, const char *what,
                const char *value)
{
    (void)roomcase_do(
        s, &(struct roomcase){.session = session, .verb = verb, .what = what, .value = value});
}

static void enter(char session)
{
    act(&mirror, session, ROOMCASE_ENTER, (char[]){session, 0}, "");
}

/* is_current: the other store says that it has command level 3. */
static void add_peer(struct store *s, bool is_current)
{
    Peering__Authorities authorities = PEERING__AUTHORITIES__INIT;
    Store__PeerChange describe = STORE_PEER_STEP(DESCRIBE, PEER);
    Store__PeerChange trim = STORE_PEER_STEP(TRIM, PEER);

    (void)store_upgrade(s);
    (void)store_peer_add(s, PEER, "other");
    describe.cluster = read_peer(store_view(s), PEER, &s->arena)->cluster;
    describe.authorities = is_current ? &authorities : NULL;
    (void)store_peer_apply(s, describe);
    (void)store_peer_apply(s, STORE_PEER_STEP(LINK, PEER));
    trim.queue_max = QUEUE_MAX;
    (void)store_peer_apply(s, trim);
}

static void open_stores(bool is_current)
{
    store_open(&host);
    (void)store_init(&host);
    roomcase_populate(&mirror);
    add_peer(&host, is_current);
    add_peer(&mirror, is_current);
    act(&host, 0, ROOMCASE_CREATE, "ps", "");
    exchange_all();
}

static void close_stores(void)
{
    store_close(&host);
    store_close(&mirror);
}

/* What one session of the mirror's store is sent. */
struct client {
    char session;
    struct strbuf events; /* Entered, Left, Fault, Banned, Unanswered, message */
};

static bool client_note(uint64_t index, const Store__FeedRow *row,
                        const Store__MessageRow *message, void *arg)
{
    struct client *c = arg;
    const Store__RoomEvent *event = row->room;
    (void)index, (void)message;

    if (row->kind == STORE__FEED_ROW__KIND__ROOM_MESSAGE)
        strbuf_add_byte(&c->events, 'm');
    if (!event || row->session_id.len == 0 ||
        memcmp(row->session_id.data, store_id(&mirror, c->session), row->session_id.len) != 0)
        return true;
    if (row->kind == STORE__FEED_ROW__KIND__ROOM_UNANSWERED)
        strbuf_add_byte(&c->events, 'U');
    else if (event->cause == STORE__ROOM_EVENT__CAUSE__ENTERED)
        strbuf_add_byte(&c->events, 'E');
    else if (event->cause == STORE__ROOM_EVENT__CAUSE__BANNED)
        strbuf_add_byte(&c->events, 'B');
    else if (event->cause >= STORE__ROOM_EVENT__CAUSE__LEFT)
        strbuf_add_byte(&c->events, event->is_fault ? 'F' : 'L');
    return true;
}

static const char *events_of(char session)
{
    struct client c = {.session = session};
    assert_true(read_feed(store_view(&mirror), 0, client_note, &c) >= 0);
    return roomcase_take_text(&mirror, &c.events);
}

static const char *inside(struct store *s)
{
    const char *text = roomcase_inside(s);
    return text ? text : "";
}

static void say_at_host(void)
{
    act(&mirror, 'a', ROOMCASE_SAY, "", "");
    while (carry_one(&mirror, &host))
        continue;
}

static void no_message_follows_a_gap_and_the_occupant_is_notified(void **state)
{
    (void)state;
    open_stores(true);
    enter('a');
    exchange_all();
    say_at_host();
    expire_messages(&host);
    say_at_host();
    assert_true(carry_one(&host, &mirror));
    assert_string_equal(events_of('a'), "E");
    exchange_all();
    assert_string_equal(events_of('a'), "EF");
    assert_string_equal(inside(&host), "");
    close_stores();
}

static void a_comparison_leaves_a_busy_room_alone(void **state)
{
    (void)state;
    open_stores(true);
    enter('a');
    exchange_all();
    (void)store_peer_apply(&host, STORE_PEER_STEP(SYNC, PEER));
    for (size_t i = 0; i < 20; i++) {
        say_at_host();
        (void)scan(&host);
        (void)scan(&mirror);
        (void)carry_one(&host, &mirror);
        (void)carry_one(&host, &mirror);
    }
    exchange_all();
    assert_string_equal(events_of('a'), "Emmmmmmmmmmmmmmmmmmmm");
    close_stores();
}

static void an_entry_that_has_failed_is_not_shown_later(void **state)
{
    (void)state;
    for (int is_current = 0; is_current < 2; is_current++) {
        open_stores(is_current);
        enter('a');
        exchange_all();
        enter('b');
        expire_entries();
        exchange_all();
        assert_string_equal(events_of('a'), "E");
        assert_string_equal(events_of('b'), "U");
        assert_string_equal(inside(&host), "a=a:np");
        assert_string_equal(inside(&mirror), "a=a:np");
        assert_false(read_peer_room_has_entries(store_view(&mirror), PEER));
        close_stores();
    }
}

static void a_repeated_entry_gets_only_its_own_answer(void **state)
{
    (void)state;
    open_stores(true);
    enter('a');
    expire_entries();
    enter('a');
    exchange_all();
    assert_string_equal(events_of('a'), "UE");
    assert_string_equal(inside(&host), "a=a:np");
    close_stores();
}

static void an_entry_leaves_an_opening_mirror_alone(void **state)
{
    (void)state;
    open_stores(true);
    enter('a');
    while (carry_one(&mirror, &host))
        continue;
    while (!roomcase_inside(&mirror))
        assert_true(carry_one(&host, &mirror));
    enter('b');
    exchange_all();
    assert_string_equal(events_of('a'), "E");
    assert_string_equal(events_of('b'), "E");
    close_stores();
}

static void an_occupant_of_an_unknown_cluster_is_mirrored(void **state)
{
    Peering__DirectoryEntry entry = PEERING__DIRECTORY_ENTRY__INIT, *entries[] = {&entry};
    Peering__DirectoryPage page = PEERING__DIRECTORY_PAGE__INIT;
    Peering__RoomRequest request = PEERING__ROOM_REQUEST__INIT;
    Peering__Item item = PEERING__ITEM__INIT;
    (void)state;

    open_stores(true);
    enter('a');
    exchange_all();
    (void)store_peer_add(&host, PEER + 1, "third");
    entry.address = store_text(&host, "sam@demo.example");
    page.entries = entries;
    page.n_entries = 1;
    item.body_case = PEERING__ITEM__BODY_DIRECTORY;
    item.directory = &page;
    item.position = 1;
    (void)store_peer_receive(&host, PEER + 1, &item, 0);
    request.room = store_text(&host, ROOMCASE_TEA);
    request.from = store_text(&host, "sam@demo.example/desk");
    request.session_id = store_bytes(store_id(&host, 's'));
    request.nick = store_text(&host, "s");
    item.body_case = PEERING__ITEM__BODY_ROOM_REQUEST;
    item.room_request = &request;
    item.position = 2;
    (void)store_peer_receive(&host, PEER + 1, &item, 0);
    (void)store_peer_apply(&host, STORE_PEER_STEP(SYNC, PEER));
    exchange_all();
    assert_string_equal(inside(&mirror), "a=a:np s=s:np");
    assert_string_equal(events_of('a'), "E");
    close_stores();
}

static void random_step(void)
{
    const char session = "abcd"[draw(4)];
    const uint32_t choice = draw(100);

    if (choice < 12)
        enter(session);
    else if (choice < 16)
        act(&mirror, session, ROOMCASE_LEAVE, "", "");
    else if (choice < 40)
        act(&mirror, session, ROOMCASE_SAY, "", draw(5) ? "" : "subject");
    else if (choice < 48)
        act(&host, 0, ROOMCASE_AFFILIATE, STORE_BOB, (char[]){"nOma"[draw(4)], 0});
    else if (choice < 54)
        act(&host, 0, ROOMCASE_CONFIGURE, draw(2) ? "ps" : "psi", "");
    else if (choice < 56)
        expire_messages(draw(2) ? &host : &mirror);
    else if (choice < 57)
        expire_entries();
    else if (choice < 58)
        act(&mirror, 'd', ROOMCASE_END, "", "");
    else if (choice < 62)
        (void)scan(draw(2) ? &host : &mirror);
    else if (choice < 88)
        while (carry_one(&mirror, &host) && draw(3))
            continue;
    else
        while (carry_one(&host, &mirror) && draw(5))
            continue;
}

static void assert_in_step(void)
{
    const struct span room = SPAN(ROOMCASE_TEA);

    assert_string_equal(inside(&host), inside(&mirror));
    assert_int_equal(read_peer_room_sequence(store_view(&host), PEER, room),
                     read_peer_room_sequence(store_view(&mirror), PEER, room));
    for (const char *session = "abc"; *session; session++) {
        const char *events = events_of(*session), *last = "";
        for (; *events; events++)
            last = *events == 'm' || *events == 'U' ? last : events;
        assert_int_equal(*last == 'E',
                         strstr(inside(&host), (char[]){*session, '=', 0}) != NULL);
    }
}

static void both_sides_and_the_clients_agree_after_any_sequence(void **state)
{
    (void)state;
    open_stores(true);
    for (size_t round = 0; round < 60; round++) {
        seed = round;
        for (size_t i = draw(150); i-- > 0;)
            random_step();
        exchange_all();
        assert_in_step();
    }
    expire_entries();
    enter('c');
    exchange_all();
    assert_in_step();
    assert_non_null(strstr(inside(&mirror), "c="));
    close_stores();
}

static void a_time_of_sending_is_taken_only_within_bounds(void **state)
{
    const uint64_t day_us = 86400 * (uint64_t)STORE_SECOND_US, now_us = 20000 * day_us;
    const struct {
        const char *name;
        uint64_t position, stamp_us, sent_us;
    } rows[] = {
        {"just sent", now_us - 1000, now_us - 1000, 0},
        {"from an earlier release", now_us - day_us, 0, now_us - day_us},
        {"renumbered after a restore", now_us, now_us - day_us, now_us - day_us},
        {"from a clock that is ahead", now_us + day_us, now_us + day_us, 0},
        {"from a clock that is far behind", now_us - 32 * day_us, 0, 0},
    };
    Peering__Stanza stanza = PEERING__STANZA__INIT;
    Peering__Item item = PEERING__ITEM__INIT;
    (void)state;

    item.body_case = PEERING__ITEM__BODY_STANZA;
    item.stanza = &stanza;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        item.position = rows[i].position;
        stanza.stamp_us = rows[i].stamp_us;
        if (apply_inbound_sent_us(&item, now_us) != rows[i].sent_us)
            fail_msg("%s", rows[i].name);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(no_message_follows_a_gap_and_the_occupant_is_notified),
        cmocka_unit_test(a_comparison_leaves_a_busy_room_alone),
        cmocka_unit_test(an_entry_that_has_failed_is_not_shown_later),
        cmocka_unit_test(a_repeated_entry_gets_only_its_own_answer),
        cmocka_unit_test(an_entry_leaves_an_opening_mirror_alone),
        cmocka_unit_test(an_occupant_of_an_unknown_cluster_is_mirrored),
        cmocka_unit_test(both_sides_and_the_clients_agree_after_any_sequence),
        cmocka_unit_test(a_time_of_sending_is_taken_only_within_bounds),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
