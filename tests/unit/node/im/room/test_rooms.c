/* SPDX-License-Identifier: Apache-2.0 */
/* Multi-user chat as clients see it, with a real store. Change feed rows become stanzas, which
 * only occupants receive. */
#include "tests/support/unit.h"

#include "node/im/core/im_worker.h"
#include "node/im/room/room_catchup.h"
#include "node/im/room/rooms.h"
#include "tests/support/xmppworld.h"

#define SERVICE "conference." IMWORLD_DOMAIN
#define ROOM    "tea@" SERVICE
#define MUC     "http://jabber.org/protocol/muc"

static struct imworld world;
static struct xmppclient alice, bob, carol;

static int rooms_setup(void **state)
{
    (void)state;
    imworld_make(&world);
    xmppclient_sign_in(&alice, &world, "alice", "a");
    xmppclient_sign_in(&bob, &world, "bob", "b");
    xmppclient_sign_in(&carol, &world, "carol", "c");
    return 0;
}

static int rooms_teardown(void **state)
{
    (void)state;
    xmppclient_done(&alice);
    xmppclient_done(&bob);
    xmppclient_done(&carol);
    imworld_remove(&world);
    return 0;
}

/* ---- Client actions ---------------------------------------------------------------------- */

static void enter(struct xmppclient *c, const char *nick, const char *more)
{
    char text[512];
    (void)snprintf(text, sizeof(text),
                   "<presence to='" ROOM "/%s'><x xmlns='" MUC "'>%s</x></presence>", nick,
                   more);
    xmppclient_send(c, text);
}

/* Alice creates the room and unlocks it, with the default configuration or one option. */
static void open_room(const char *option)
{
    char text[512];
    enter(&alice, "Al", "");
    xmppclient_wants(&alice, "<subject");
    (void)snprintf(text, sizeof(text),
                   "<iq type='set' id='open' to='" ROOM "'><query xmlns='" MUC
                   "#owner'><x xmlns='jabber:x:data' type='submit'>%s</x></query></iq>",
                   option);
    xmppclient_send(&alice, text);
    xmppclient_wants(&alice, "id='open'");
}

static void say(struct xmppclient *c, const char *to, const char *type, const char *words)
{
    char text[512];
    (void)snprintf(text, sizeof(text),
                   "<message to='%s' type='%s' id='%s'><body>%s</body></message>", to, type,
                   words, words);
    xmppclient_send(c, text);
}

static unsigned times(const struct xmppclient *c, const char *text)
{
    unsigned count = 0;
    for (const char *at = c->wire.data; at && (at = strstr(at, text)); at++)
        count++;
    return count;
}

/* ---- Tests ------------------------------------------------------------------------------ */

static void a_new_occupant_gets_presence_history_and_subject_in_order(void **state)
{
    (void)state;
    imworld_set(&world, "rooms.default_non_anonymous", "false");
    open_room("");
    say(&alice, ROOM, "groupchat", "earlier");
    xmppclient_wants(&alice, ">earlier<");
    enter(&bob, "Bo", "");
    xmppclient_wants(&bob, "<presence from='" ROOM "/Al'");
    xmppclient_wants(&bob, "<presence from='" ROOM "/Bo'");
    xmppclient_wants(&bob, "<status code='110'/>");
    xmppclient_wants(&bob, ">earlier<");
    xmppclient_wants(&bob, "<delay xmlns='urn:xmpp:delay' from='" ROOM "'");
    xmppclient_wants(&bob, "<subject></subject>");
    xmppclient_wants(&alice, "<presence from='" ROOM "/Bo'");
    assert_null(strstr(bob.wire.data, "alice@")); /* only moderators see real JIDs */
    assert_non_null(strstr(alice.wire.data, "jid='bob@" IMWORLD_DOMAIN "/b'"));
}

static void only_a_join_returns_to_a_room_that_was_left(void **state)
{
    (void)state;
    open_room("");
    enter(&bob, "Bo", "");
    xmppclient_wants(&bob, "<subject></subject>");
    xmppclient_send(&bob, "<presence to='" ROOM "/Bo'><status>inside</status></presence>");
    xmppclient_wants(&alice, ">inside<");
    xmppclient_send(&bob, "<presence to='" ROOM "/Bo' type='unavailable'/>");
    xmppclient_wants(&bob, "type='unavailable'");
    xmppclient_send(&bob, "<presence to='" ROOM "/Bo'><status>outside</status></presence>");
    enter(&bob, "Back", "");
    xmppclient_wants(&alice, "<presence from='" ROOM "/Back'");
    xmppclient_wants(&bob, "<subject></subject>");
    assert_int_equal(times(&alice, ">outside<"), 0);
}

static void a_new_occupant_can_limit_the_history(void **state)
{
    static const struct {
        const char *wish;
        unsigned count;
    } cases[] = {
        {"<history maxstanzas='0'/>", 0},
        {"<history maxstanzas='2'/>", 2},
        {"<history maxchars='0'/>", 0},
        {"<history since='2999-01-01T00:00:00Z'/>", 0},
        {"", 3},
    };
    (void)state;
    open_room("");
    for (int i = 0; i < 3; i++) {
        say(&alice, ROOM, "groupchat", "word");
        xmppclient_wants(&alice, ">word<");
    }
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        const unsigned before = times(&bob, ">word<");
        enter(&bob, "Bo", cases[i].wish);
        xmppclient_wants(&bob, "<subject></subject>");
        assert_int_equal(times(&bob, ">word<") - before, cases[i].count);
    }
}

static void a_message_reaches_each_occupant_once(void **state)
{
    (void)state;
    open_room("");
    enter(&bob, "Bo", "");
    xmppclient_wants(&bob, "<subject></subject>");
    xmppclient_send(&bob, "<iq type='set' id='c'><enable xmlns='urn:xmpp:carbons:2'/></iq>");
    say(&bob, ROOM, "groupchat", "hello");
    say(&bob, ROOM, "groupchat", "over");
    xmppclient_wants(&alice, ">over<");
    xmppclient_wants(&bob, ">over<");
    xmppclient_settle(&carol);
    assert_int_equal(times(&alice, ">hello<"), 1);
    assert_int_equal(times(&bob, ">hello<"), 1);
    assert_int_equal(times(&carol, ">hello<"), 0);
    assert_int_equal(times(&bob, "<forwarded"), 0);
    say(&carol, ROOM, "groupchat", "intruder");
    xmppclient_wants(&carol, "<not-acceptable");
}

static void private_messages_obey_the_block_list(void **state)
{
    (void)state;
    open_room("");
    enter(&bob, "Bo", "");
    xmppclient_wants(&bob, "<subject></subject>");
    say(&bob, ROOM "/Al", "chat", "psst");
    xmppclient_wants(&alice, "<message from='" ROOM "/Bo'");
    xmppclient_wants(&alice, ">psst<");
    xmppclient_wants(&alice, "by='alice@" IMWORLD_DOMAIN "'"); /* its ID in her archive */
    assert_int_equal(times(&alice, "<stanza-id"), 1);
    xmppclient_send(&alice, "<iq type='set' id='b'><block xmlns='urn:xmpp:blocking'><item "
                            "jid='bob@" IMWORLD_DOMAIN "'/></block></iq>");
    xmppclient_wants(&alice, "id='b'");
    say(&bob, ROOM "/Al", "chat", "hidden");
    xmppclient_wants(&bob, "<service-unavailable");
    say(&bob, ROOM, "groupchat", "public");
    xmppclient_wants(&alice, ">public<");
    assert_int_equal(times(&alice, ">hidden<"), 0);
}

static void iqs_are_relayed_between_occupants(void **state)
{
    (void)state;
    open_room("");
    enter(&bob, "Bo", "");
    xmppclient_wants(&bob, "<subject></subject>");
    xmppclient_send(&bob, "<iq type='get' id='v' to='" ROOM
                          "/Al'><query xmlns='jabber:iq:version'/></iq>");
    xmppclient_wants(&alice, "<iq from='" ROOM "/Bo' to='alice@" IMWORLD_DOMAIN "/a' id='v'");
    xmppclient_send(&alice, "<iq type='result' id='v' to='" ROOM
                            "/Bo'><query xmlns='jabber:iq:version'/></iq>");
    xmppclient_wants(&bob, "<iq from='" ROOM "/Al' to='bob@" IMWORLD_DOMAIN "/b' id='v'");
    xmppclient_send(&bob, "<iq type='get' id='p' to='" ROOM
                          "/Bo'><ping xmlns='urn:xmpp:ping'/></iq>"); /* XEP-0410 */
    xmppclient_wants(&bob, "id='p' type='result'");
    xmppclient_send(&carol, "<iq type='get' id='p' to='" ROOM
                            "/Bo'><ping xmlns='urn:xmpp:ping'/></iq>");
    xmppclient_wants(&carol, "<not-acceptable");
}

static size_t rooms_known(void)
{
    size_t count = 0;
    for (unsigned i = 0; i < IMWORLD_WORKERS; i++)
        count += hashmap_count(&world.im->workers[i]->rooms);
    return count;
}

/* A session that becomes unavailable or ends leaves its rooms. An empty room uses no memory. */
static void unavailable_presence_leaves_all_rooms(void **state)
{
    (void)state;
    open_room("");
    enter(&bob, "Bo", "");
    enter(&carol, "Ca", "");
    xmppclient_wants(&bob, "<subject></subject>");
    xmppclient_wants(&carol, "<subject></subject>");
    xmppclient_send(&bob, "<presence type='unavailable'/>");
    xmppclient_wants(&alice, "<presence from='" ROOM "/Bo' type='unavailable'");
    xmppclient_leave(&carol, true);
    xmppclient_wants(&alice, "<presence from='" ROOM "/Ca' type='unavailable'");
    assert_true(rooms_known() > 0);
    xmppclient_send(&alice, "<presence type='unavailable' to='" ROOM "/Al'/>");
    xmppclient_wants(&alice, "<status code='110'/>");
    IMWORLD_UNTIL(&world, rooms_known() == 0);
}

/* After a disconnect and resume, missed messages arrive once and other occupants see no
 * leave. */
static void resumed_client_misses_nothing(void **state)
{
    struct xmppclient again = {0};
    char id[64];
    (void)state;
    open_room("");
    xmppclient_send(&bob, "<enable xmlns='urn:xmpp:sm:3' resume='true'/>");
    xmppclient_wants(&bob, "<enabled ");
    const char *at = strstr(strstr(bob.wire.data, "<enabled "), " id='") + 5;
    (void)snprintf(id, sizeof(id), "%.*s", (int)strcspn(at, "'"), at);
    const size_t enabled = bob.read;
    enter(&bob, "Bo", "");
    xmppclient_wants(&bob, "<subject></subject>");
    say(&alice, ROOM, "groupchat", "before");
    xmppclient_wants(&bob, ">before<");
    xmppclient_settle(&bob);
    struct xmppclient since = {.wire = {.data = bob.wire.data + enabled}};
    const unsigned h =
        times(&since, "<iq ") + times(&since, "<presence ") + times(&since, "<message ");
    xmppclient_leave(&bob, false);
    say(&alice, ROOM, "groupchat", "meanwhile");
    xmppclient_wants(&alice, ">meanwhile<");
    xmppclient_open(&again, &world, "bob");
    stream_channel_resume(again.channel, span_text(id), h);
    IMWORLD_UNTIL(&world, again.answer_count > 0);
    assert_int_equal(again.answer, STREAM_CHANNEL_RESUMED);
    xmppclient_wants(&again, ">meanwhile<");
    xmppclient_settle(&again);
    assert_int_equal(times(&again, ">before<"), 0);
    assert_int_equal(times(&again, ">meanwhile<"), 1);
    assert_int_equal(times(&alice, "type='unavailable'"), 0);
    xmppclient_done(&again);
}

/* The change feed was trimmed past a worker's position. Occupants are sent the events that the
 * worker skipped. */
static void occupants_catch_up_after_a_feed_trim(void **state)
{
    (void)state;
    open_room("");
    enter(&bob, "Bo", "");
    xmppclient_wants(&bob, "<subject></subject>");
    struct im_worker *w = im_worker_of(world.im, span_text(bob.user));
    const uint64_t position = w->feed.position;
    say(&alice, ROOM, "groupchat", "passed");
    xmppclient_wants(&bob, ">passed<");
    enter(&carol, "Ca", "");
    xmppclient_wants(&bob, "<presence from='" ROOM "/Ca'");

    const uint64_t now = w->feed.position;
    w->feed.position = position;
    room_catchup_resync(w);
    assert_int_equal(w->feed.position, position);
    w->feed.position = now;
    xmppclient_wants(&bob, ">passed<");
    xmppclient_wants(&bob, "<presence from='" ROOM "/Ca'");
    say(&alice, ROOM, "groupchat", "after");
    xmppclient_wants(&bob, ">after<");
    assert_int_equal(times(&bob, "<subject>"), 1);
}

static void an_occupant_with_two_sessions_is_listed_once(void **state)
{
    struct xmppclient phone = {0};
    (void)state;
    open_room("");
    enter(&bob, "Bo", "");
    xmppclient_wants(&bob, "<subject></subject>");
    xmppclient_sign_in(&phone, &world, "bob", "p");
    enter(&phone, "Bo", "");
    xmppclient_wants(&phone, "<subject></subject>");
    xmppclient_send(&alice, "<iq type='get' id='who' to='" ROOM
                            "'><query xmlns='http://jabber.org/protocol/disco#items'/></iq>");
    xmppclient_wants(&alice, "id='who'");
    assert_int_equal(times(&alice, "jid='" ROOM "/Bo'"), 1);
    xmppclient_done(&phone);
}

/* Repeated leaves with large status texts use bounded memory. */
static void the_departure_log_has_a_size_limit(void **state)
{
    static char words[8 << 10];
    static struct im_worker worker;
    Store__FeedRow row = STORE__FEED_ROW__INIT;
    Store__RoomEvent event = STORE__ROOM_EVENT__INIT;
    Store__RoomOccupantRow occupant = STORE__ROOM_OCCUPANT_ROW__INIT;
    size_t size = 0;
    (void)state;
    occupant.body = (ProtobufCBinaryData){sizeof(words), (uint8_t *)words};
    event.cause = STORE__ROOM_EVENT__CAUSE__LEFT;
    event.occupant = &occupant;
    row.kind = STORE__FEED_ROW__KIND__ROOM_OCCUPANT;
    row.room = &event;
    for (uint64_t index = 1; index <= ROOM_CATCHUP_DEPARTURES_MAX; index++)
        room_catchup_note(&worker, index, &row);
    for (size_t i = 0; i < ROOM_CATCHUP_DEPARTURES_MAX; i++)
        if (worker.absences.departures[i].row)
            size += worker.absences.departures[i].size;
    assert_true(size > sizeof(words));
    assert_true(size <= ROOM_CATCHUP_SIZE_MAX);
    room_catchup_log_done(&worker.absences);
}

static void addresses_of_the_service(void **state)
{
    static const struct {
        const char *address;
        bool is_one;
    } cases[] = {
        {SERVICE, true},
        {ROOM, true},
        {ROOM "/x@" IMWORLD_DOMAIN, true},
        {IMWORLD_DOMAIN, false},
        {"alice@" IMWORLD_DOMAIN "/conference." IMWORLD_DOMAIN, false},
        {"tea@conference.other.example", false},
        {"tea@xconference." IMWORLD_DOMAIN, false},
    };
    struct strbuf service = {0};
    (void)state;
    for (size_t i = 0; i < COUNT_OF(cases); i++)
        if (rooms_is(world.im, span_text(cases[i].address)) != cases[i].is_one)
            fail_msg("%s", cases[i].address);
    rooms_service(world.im, &service);
    assert_string_equal(service.data, SERVICE);
    strbuf_done(&service);
}

#define ROOMS_TEST(f) cmocka_unit_test_setup_teardown(f, rooms_setup, rooms_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        ROOMS_TEST(a_new_occupant_gets_presence_history_and_subject_in_order),
        ROOMS_TEST(only_a_join_returns_to_a_room_that_was_left),
        ROOMS_TEST(a_new_occupant_can_limit_the_history),
        ROOMS_TEST(a_message_reaches_each_occupant_once),
        ROOMS_TEST(private_messages_obey_the_block_list),
        ROOMS_TEST(iqs_are_relayed_between_occupants),
        ROOMS_TEST(unavailable_presence_leaves_all_rooms),
        ROOMS_TEST(resumed_client_misses_nothing),
        ROOMS_TEST(occupants_catch_up_after_a_feed_trim),
        ROOMS_TEST(an_occupant_with_two_sessions_is_listed_once),
        ROOMS_TEST(addresses_of_the_service),
        cmocka_unit_test(the_departure_log_has_a_size_limit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
