/* SPDX-License-Identifier: Apache-2.0 */
/* PEP notifications, with XMPP clients and a real store. */
#include "tests/support/unit.h"

#include "node/im/core/live_session.h"
#include "node/im/core/user.h"
#include "node/im/presence/pep_notify.h"
#include "proto/xmpp/core/disco.h"
#include "proto/xmpp/ext/caps.h"
#include "tests/support/imgroup.h"
#include "tests/support/xmppworld.h"

#define PUBSUB    "http://jabber.org/protocol/pubsub"
#define ALICE     "alice@" IMWORLD_DOMAIN
#define BOB       "bob@" IMWORLD_DOMAIN
#define CAROL     "carol@" IMWORLD_DOMAIN
#define TEXT_SIZE 4096

static struct imworld world;
static struct xmppclient alice, phone, bob, carol;

static int eventing_setup(void **state)
{
    (void)state;
    imworld_make(&world);
    imworld_befriend(&world, ALICE, BOB);
    return 0;
}

static int eventing_teardown(void **state)
{
    (void)state;
    xmppclient_done(&alice);
    xmppclient_done(&phone);
    xmppclient_done(&bob);
    xmppclient_done(&carol);
    imworld_remove(&world);
    return 0;
}

/* ---- Clients that advertise +notify interests -------------------------------------------- */

static const struct disco_identity identities[] = {{"client", "pc", "test"}};

/* Computes the caps hash of a client with a +notify interest in one node, or in none (NULL). */
static void ver_of(const char *wish, struct strbuf *out)
{
    char feature[256];
    const char *features[] = {"urn:xmpp:ping", feature};
    (void)snprintf(feature, sizeof(feature), "%s+notify", wish ? wish : "");
    const struct disco_entity entity = {identities, 1, features, wish ? 2 : 1};
    struct arena arena = {0};
    assert_true(caps_ver(disco_info(&arena, &entity, SPAN_NONE), SPAN("sha-1"), &arena, out));
    arena_done(&arena);
}

static void show(struct xmppclient *c, const char *ver)
{
    char text[TEXT_SIZE];
    (void)snprintf(text, sizeof(text),
                   "<presence><c xmlns='http://jabber.org/protocol/caps' hash='sha-1' "
                   "node='urn:test' ver='%s'/></presence>",
                   ver);
    xmppclient_send(c, text);
}

static void describe(struct xmppclient *c, const char *ver, const char *wish)
{
    char text[TEXT_SIZE];
    (void)snprintf(text, sizeof(text),
                   "<iq type='result' id='caps/sha-1/%s' to='" IMWORLD_DOMAIN
                   "'><query xmlns='http://jabber.org/protocol/disco#info'><identity "
                   "category='client' type='pc' name='test'/><feature var='urn:xmpp:ping'/>"
                   "<feature var='%s+notify'/></query></iq>",
                   ver, wish);
    xmppclient_send(c, text);
}

/* Logs in with a +notify interest in one node, and answers the caps query if the server sends
 * one. */
static void enter(struct xmppclient *c, const char *user, const char *resource,
                  const char *wish)
{
    struct strbuf ver = {0};
    ver_of(wish, &ver);
    xmppclient_open(c, &world, user);
    xmppclient_bind(c, resource);
    show(c, ver.data);
    xmppclient_settle(c);
    if (strstr(c->wire.data, "id='caps/"))
        describe(c, ver.data, wish);
    xmppclient_settle(c);
    strbuf_done(&ver);
}

static void ask(struct xmppclient *c, const char *type, const char *to, const char *ns,
                const char *payload)
{
    char text[TEXT_SIZE + 256]; /* the payload and its envelope */
    (void)snprintf(text, sizeof(text),
                   "<iq type='%s' id='q'%s%s%s><pubsub xmlns='" PUBSUB "%s'>%s</pubsub></iq>",
                   type, to ? " to='" : "", to ? to : "", to ? "'" : "", ns, payload);
    xmppclient_send(c, text);
    xmppclient_wants(c, "id='q'");
}

/* model: an access model, or NULL. */
static void publish(struct xmppclient *c, const char *node, const char *id, const char *text,
                    const char *model)
{
    char payload[TEXT_SIZE], options[TEXT_SIZE / 2] = "";
    if (model)
        (void)snprintf(options, sizeof(options),
                       "<publish-options><x xmlns='jabber:x:data' type='submit'><field "
                       "var='pubsub#access_model'><value>%s</value></field></x>"
                       "</publish-options>",
                       model);
    (void)snprintf(payload, sizeof(payload),
                   "<publish node='%s'><item id='%s'><t xmlns='urn:t'>%s</t></item></publish>"
                   "%s",
                   node, id, text, options);
    ask(c, "set", NULL, "", payload);
}

/* Waits until all proposals are committed and both workers have processed them. */
static void settle_all(void)
{
    struct xmppclient *all[] = {&alice, &phone, &bob, &carol};
    imworld_set(&world, "fence", "");
    for (int round = 0; round < 3; round++)
        for (size_t i = 0; i < COUNT_OF(all); i++)
            if (all[i]->channel)
                xmppclient_settle(all[i]);
}

static unsigned times(const struct xmppclient *c, const char *text)
{
    unsigned count = 0;
    for (const char *at = c->wire.data; at && (at = strstr(at, text)); at++)
        count++;
    return count;
}

/* ---- Tests ------------------------------------------------------------------------------ */

static void contacts_and_own_devices_are_notified_by_interest(void **state)
{
    (void)state;
    enter(&alice, "alice", "desk", "tune");
    enter(&phone, "alice", "phone", "other");
    enter(&bob, "bob", "x", "tune");
    enter(&carol, "carol", "x", "tune");
    publish(&alice, "tune", "1", "la", NULL);
    xmppclient_wants(&bob, "<message from='" ALICE "' to='" BOB
                           "/x' type='headline'><event xmlns='" PUBSUB
                           "#event'><items node='tune'><item "
                           "id='1'><t xmlns='urn:t'>la</t></item></items></event></message>");
    settle_all();
    assert_int_equal(times(&alice, ">la<"), 1);
    assert_int_equal(times(&phone, ">la<"), 0); /* interested in another node */
    assert_int_equal(times(&carol, ">la<"), 0); /* not a contact of alice */
    ask(&alice, "set", NULL, "", "<retract node='tune'><item id='1'/></retract>");
    xmppclient_wants(&bob, "<items node='tune'><retract id='1'/></items>");
    ask(&alice, "set", NULL, "#owner", "<delete node='tune'/>");
    xmppclient_wants(&bob, "<delete node='tune'/>");
}

static void last_item_comes_with_the_first_presence(void **state)
{
    (void)state;
    enter(&alice, "alice", "desk", "x");
    publish(&alice, "tune", "1", "first", NULL);
    publish(&alice, "tune", "2", "last", NULL);
    publish(&alice, "secret", "1", "hidden", "whitelist");
    enter(&bob, "bob", "x", "tune");
    settle_all();
    assert_int_equal(times(&bob, ">last<"), 1);
    assert_int_equal(times(&bob, ">first<"), 0);
    assert_int_equal(times(&bob, "<delay xmlns="), 1);
    struct strbuf ver = {0};
    ver_of("tune", &ver);
    show(&bob, ver.data); /* unchanged presence */
    settle_all();
    assert_int_equal(times(&bob, ">last<"), 1);
    xmppclient_send(&bob, "<presence type='unavailable'/>");
    show(&bob, ver.data); /* a new initial presence */
    settle_all();
    assert_int_equal(times(&bob, ">last<"), 2);
    strbuf_done(&ver);
}

static void private_nodes_stay_private_with_any_access_model(void **state)
{
    static const char *const rows[][2] = {{"urn:presenced:inbox:0", NULL},
                                          {"urn:xmpp:mds:displayed:0", "presence"},
                                          {"urn:xmpp:bookmarks:1", "open"}};
    char request[128];
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        const char *node = rows[i][0];
        enter(&alice, "alice", "laptop", node);
        publish(&alice, node, CAROL, "private", rows[i][1]);
        enter(&bob, "bob", "x", node);
        publish(&alice, node, CAROL, "private", rows[i][1]);
        (void)snprintf(request, sizeof(request), "<items node='%s'/>", node);
        ask(&bob, "get", ALICE, "", request);
        settle_all();
        assert_int_equal(times(&alice, ">private<"), 2);
        assert_int_equal(times(&bob, ">private<"), 0);
        assert_int_equal(times(&bob, "item-not-found"), 1);
        xmppclient_done(&alice);
        xmppclient_done(&bob);
    }
}

static void members_of_a_group_get_notifications(void **state)
{
    (void)state;
    enter(&alice, "alice", "desk", "x");
    enter(&carol, "carol", "x", "tune");
    publish(&alice, "tune", "1", "before", NULL);
    imgroup_change(&world, IMGROUP_SHARED, "ac", "");
    xmppclient_wants(&carol, ">before<");
    publish(&alice, "tune", "2", "during", NULL);
    xmppclient_wants(&carol, ">during<");
    imgroup_change(&world, IMGROUP_SHARED, "", "c");
    publish(&alice, "tune", "3", "after", NULL);
    settle_all();
    assert_int_equal(times(&carol, ">before<"), 1);
    assert_int_equal(times(&carol, ">after<"), 0);
}

static void a_group_without_presence_gives_no_access(void **state)
{
    (void)state;
    imgroup_change(&world, IMGROUP_OPEN, "a", "");
    imgroup_add(&world, CAROL);
    enter(&alice, "alice", "desk", "x");
    enter(&carol, "carol", "x", "tune");
    publish(&alice, "tune", "1", "la", NULL);
    settle_all();
    assert_int_equal(times(&carol, ">la<"), 0);
    imgroup_change(&world, IMGROUP_OPEN | IMGROUP_PRESENCE, "", "");
    xmppclient_wants(&carol, ">la<");
}

/* The newest session acknowledges nothing, so its roster pushes are queued. */
static void a_stalled_session_delays_no_last_item_of_another(void **state)
{
    enum { QUEUE_FULL = 1000 };
    (void)state;
    enter(&carol, "carol", "x", "x");
    publish(&carol, "tune", "1", "la", NULL);
    enter(&alice, "alice", "desk", "tune");
    enter(&phone, "alice", "phone", "tune");
    struct session *stalled =
        user_find(im_worker_of(world.im, SPAN(ALICE)), SPAN(ALICE))->sessions;
    const bool is_phone = span_is(stalled->live.resource, "phone");
    session_enable_acks(stalled, false);
    for (int i = 0; i < QUEUE_FULL; i++)
        session_write(stalled, SPAN("<message/>"));
    imgroup_change(&world, IMGROUP_SHARED, "ac", "");
    xmppclient_wants(is_phone ? &alice : &phone, ">la<");
}

static void a_subscriber_of_an_open_node_is_notified(void **state)
{
    (void)state;
    enter(&alice, "alice", "desk", "x");
    enter(&carol, "carol", "x", "tune"); /* not a contact of alice */
    publish(&alice, "tune", "1", "la", "open");
    ask(&carol, "set", ALICE, "", "<subscribe node='tune' jid='carol@" IMWORLD_DOMAIN "'/>");
    publish(&alice, "tune", "2", "lo", NULL);
    xmppclient_wants(&carol, ">lo<");
    settle_all();
    assert_int_equal(times(&carol, ">la<"), 0);
    ask(&carol, "set", ALICE, "", "<unsubscribe node='tune' jid='carol@" IMWORLD_DOMAIN "'/>");
    publish(&alice, "tune", "3", "lu", NULL);
    settle_all();
    assert_int_equal(times(&carol, ">lu<"), 0);
}

/* XEP-0402, #compat-pep: a client that uses the legacy single bookmarks item is notified of
 * native bookmarks. */
static void legacy_clients_are_notified_of_bookmarks(void **state)
{
    (void)state;
    enter(&alice, "alice", "desk", "x");
    enter(&phone, "alice", "phone", "storage:bookmarks");
    ask(&alice, "set", NULL, "",
        "<publish node='urn:xmpp:bookmarks:1'><item id='r@c.example'><conference "
        "xmlns='urn:xmpp:bookmarks:1' name='R'/></item></publish>");
    xmppclient_wants(&phone, "<items node='storage:bookmarks'><item id='current'><storage "
                             "xmlns='storage:bookmarks'><conference jid='r@c.example'");
    enter(&carol, "alice", "late", "storage:bookmarks");
    xmppclient_wants(&carol, "<conference jid='r@c.example'");
    ask(&alice, "set", NULL, "",
        "<retract node='urn:xmpp:bookmarks:1'><item id='r@c.example'/></retract>");
    xmppclient_wants(&phone, "<item id='current'><storage xmlns='storage:bookmarks'/></item>");
    assert_int_equal(times(&alice, "storage:bookmarks"), 0);
}

static void a_caps_hash_is_queried_once(void **state)
{
    (void)state;
    enter(&alice, "alice", "desk", "tune");
    assert_int_equal(times(&alice, "id='caps/"), 1);
    settle_all();
    enter(&bob, "bob", "x", "tune");
    assert_int_equal(times(&bob, "id='caps/"), 0);
    publish(&alice, "tune", "1", "la", NULL);
    xmppclient_wants(&bob, ">la<");
}

/* XEP-0115, 7.2: a disco#info result that does not match its hash must not affect other
 * clients. */
static void a_wrong_caps_result_does_not_poison_the_cache(void **state)
{
    (void)state;
    struct strbuf ver = {0};
    ver_of("tune", &ver);
    xmppclient_open(&carol, &world, "carol");
    xmppclient_bind(&carol, "x");
    show(&carol, ver.data);
    xmppclient_wants(&carol, "id='caps/sha-1/");
    describe(&carol, ver.data, "nothing");
    settle_all();
    enter(&bob, "bob", "x", "tune");
    assert_int_equal(times(&bob, "id='caps/"), 1);
    enter(&alice, "alice", "desk", "tune");
    publish(&alice, "tune", "1", "la", NULL);
    xmppclient_wants(&bob, ">la<");
    strbuf_done(&ver);
}

static void events_wait_for_the_caps_result(void **state)
{
    (void)state;
    struct strbuf ver = {0};
    ver_of("tune", &ver);
    enter(&alice, "alice", "desk", "x");
    xmppclient_open(&bob, &world, "bob");
    xmppclient_bind(&bob, "x");
    show(&bob, ver.data);
    xmppclient_wants(&bob, "id='caps/sha-1/");
    publish(&alice, "tune", "1", "la", NULL);
    publish(&alice, "other", "1", "lo", NULL);
    settle_all();
    assert_int_equal(times(&bob, ">la<"), 0);
    describe(&bob, ver.data, "tune");
    settle_all();
    assert_int_equal(times(&bob, ">la<"), 1);
    assert_int_equal(times(&bob, ">lo<"), 0);
    strbuf_done(&ver);
}

static void inactive_client_gets_the_newest(void **state)
{
    (void)state;
    enter(&alice, "alice", "desk", "x");
    enter(&bob, "bob", "x", "tune");
    xmppclient_send(&bob, "<inactive xmlns='urn:xmpp:csi:0'/>");
    publish(&alice, "tune", "now", "one", NULL);
    publish(&alice, "tune", "now", "two", NULL);
    publish(&alice, "tune", "now", "three", NULL);
    for (int i = 0; i < 100; i++)
        imworld_turn(&world);
    assert_int_equal(times(&bob, "#event"), 0);
    xmppclient_send(&bob, "<active xmlns='urn:xmpp:csi:0'/>");
    xmppclient_wants(&bob, ">three<");
    settle_all();
    assert_int_equal(times(&bob, "#event"), 1);
}

/* How often a new login of Bob gets the text. */
static unsigned times_at_login(const char *text)
{
    xmppclient_done(&bob);
    enter(&bob, "bob", "x", "tune");
    settle_all();
    return (unsigned)times(&bob, text);
}

static void set_block(const char *verb)
{
    char text[TEXT_SIZE];
    (void)snprintf(text, sizeof(text),
                   "<iq type='set' id='%s'><%s xmlns='urn:xmpp:blocking'><item jid='" BOB
                   "'/></%s></iq>",
                   verb, verb, verb);
    xmppclient_send(&alice, text);
    (void)snprintf(text, sizeof(text), "id='%s'", verb);
    xmppclient_wants(&alice, text);
}

static void set_access(const char *model)
{
    char payload[TEXT_SIZE];
    (void)snprintf(payload, sizeof(payload),
                   "<configure node='tune'><x xmlns='jabber:x:data' type='submit'><field "
                   "var='pubsub#access_model'><value>%s</value></field></x></configure>",
                   model);
    ask(&alice, "set", NULL, "#owner", payload);
}

static void cached_last_items_follow_every_change(void **state)
{
    Store__UserRemove removal = STORE__USER_REMOVE__INIT;
    (void)state;
    enter(&alice, "alice", "desk", "x");
    publish(&alice, "tune", "1", "first", NULL);
    assert_int_equal(times_at_login(">first<"), 1);
    assert_int_equal(times_at_login(">first<"), 1);
    publish(&alice, "tune", "1", "second", NULL);
    assert_int_equal(times_at_login(">second<"), 1);
    set_block("block");
    assert_int_equal(times_at_login(">second<"), 0);
    set_block("unblock");
    assert_int_equal(times_at_login(">second<"), 1);
    set_access("whitelist");
    assert_int_equal(times_at_login(">second<"), 0);
    set_access("presence");
    assert_int_equal(times_at_login(">second<"), 1);
    ask(&alice, "set", NULL, "", "<retract node='tune'><item id='1'/></retract>");
    assert_int_equal(times_at_login(">second<"), 0);
    publish(&alice, "tune", "1", "third", NULL);
    assert_int_equal(times_at_login(">third<"), 1);
    xmppclient_done(&alice);
    removal.user = (char *)ALICE;
    imworld_commit(&world, STORE_COMMAND(USER_REMOVE, user_remove, &removal));
    imworld_add_user(&world, ALICE);
    imworld_befriend(&world, ALICE, BOB);
    assert_int_equal(times_at_login(">third<"), 0);
}

static void a_blocked_contact_is_not_notified(void **state)
{
    (void)state;
    enter(&alice, "alice", "desk", "x");
    enter(&bob, "bob", "x", "tune");
    xmppclient_send(&alice, "<iq type='set' id='b'><block xmlns='urn:xmpp:blocking'><item "
                            "jid='" BOB "'/></block></iq>");
    xmppclient_wants(&alice, "id='b'");
    publish(&alice, "tune", "1", "la", "open");
    settle_all();
    assert_int_equal(times(&bob, ">la<"), 0);
    ask(&bob, "get", ALICE, "", "<items node='tune'/>");
    xmppclient_wants(&bob, "service-unavailable");
}

static void a_new_contact_gets_the_last_item(void **state)
{
    (void)state;
    enter(&alice, "alice", "desk", "x");
    enter(&carol, "carol", "x", "tune");
    publish(&alice, "tune", "1", "la", NULL);
    settle_all();
    assert_int_equal(times(&carol, ">la<"), 0);
    imworld_befriend(&world, CAROL, ALICE);
    xmppclient_wants(&carol, ">la<");
    settle_all();
    assert_int_equal(times(&carol, ">la<"), 1);
}

static void previous_id(const struct xmppclient *c, char id[64])
{
    const char *at = strstr(c->wire.data, "<enabled ");
    assert_non_null(at);
    at = strstr(at, " id='");
    assert_non_null(at);
    (void)snprintf(id, 64, "%.*s", (int)strcspn(at + 5, "'"), at + 5);
}

/* After a resume the client gets the events that it missed, and none twice. */
static void resumed_client_gets_no_event_twice(void **state)
{
    (void)state;
    char id[64], text[256];
    struct xmppclient again = {0};
    enter(&alice, "alice", "desk", "x");
    publish(&alice, "tune", "1", "before", NULL);
    xmppclient_open(&bob, &world, "bob");
    xmppclient_bind(&bob, "x");
    xmppclient_send(&bob, "<enable xmlns='urn:xmpp:sm:3' resume='true'/>");
    xmppclient_wants(&bob, "<enabled ");
    struct strbuf ver = {0};
    ver_of("tune", &ver);
    show(&bob, ver.data);
    xmppclient_wants(&bob, "id='caps/");
    describe(&bob, ver.data, "tune");
    xmppclient_wants(&bob, ">before<");
    xmppclient_settle(&bob);
    previous_id(&bob, id);
    const unsigned h =
        times(&bob, "<iq ") + times(&bob, "<presence ") + times(&bob, "<message ");
    xmppclient_leave(&bob, false);
    publish(&alice, "tune", "2", "meanwhile", NULL);
    xmppclient_open(&again, &world, "bob");
    (void)snprintf(text, sizeof(text), "%s", id);
    stream_channel_resume(again.channel, span_text(text), h);
    IMWORLD_UNTIL(&world, again.answer_count > 0);
    assert_int_equal(again.answer, STREAM_CHANNEL_RESUMED);
    xmppclient_wants(&again, ">meanwhile<");
    show(&again, ver.data);
    xmppclient_settle(&again);
    assert_int_equal(times(&again, ">before<"), 0);
    assert_int_equal(times(&again, ">meanwhile<"), 1);
    strbuf_done(&ver);
    xmppclient_done(&again);
}

/* XEP-0398: every presence carries the avatar hash, and is resent when that changes. */
static void presence_names_the_avatar(void **state)
{
    (void)state;
    static const char hash[] = "589c22335a381f122d129225f5c0ba3056ed5811";
    char payload[TEXT_SIZE], wanted[256];
    enter(&alice, "alice", "desk", "x");
    enter(&bob, "bob", "x", "y");
    assert_int_equal(times(&bob, "vcard-temp:x:update"), 0);
    (void)snprintf(
        payload, sizeof(payload),
        "<publish node='urn:xmpp:avatar:metadata'><item id='%s'><metadata "
        "xmlns='urn:xmpp:avatar:metadata'><info id='%s' bytes='3'/></metadata></item>"
        "</publish>",
        hash, hash);
    ask(&alice, "set", NULL, "", payload);
    (void)snprintf(wanted, sizeof(wanted),
                   "<x xmlns='vcard-temp:x:update'><photo>%s</photo></x>", hash);
    xmppclient_wants(&bob, wanted);
    xmppclient_send(&alice, "<presence><show>away</show></presence>");
    xmppclient_wants(&bob, "<show>away</show>");
    xmppclient_wants(&bob, wanted);
    settle_all();
    assert_int_equal(times(&bob, wanted), 2);
}

/* ---- State that a node keeps for session takeover ---------------------------------------- */

static void newest_events_are_remembered(void **state)
{
    (void)state;
    struct live_session l = {0};
    assert_false(live_session_has_event(&l, 1, UINT64_MAX));
    for (uint64_t number = LIVE_SESSION_EVENTS_MAX + 1; number > 0;
         number--) /* the newest first */
        live_session_add_event(&l, number, 100 + number);
    assert_false(live_session_has_event(&l, 1, UINT64_MAX)); /* the oldest was evicted */
    assert_true(live_session_has_event(&l, 2, 102));
    assert_false(live_session_has_event(&l, 2, 101)); /* h is below that stanza */
    live_session_add_event(&l, 2, 200);               /* resent as stanza 200 */
    assert_false(live_session_has_event(&l, 2, 102));
    live_session_add_event(&l, 50, 300);
    assert_true(live_session_has_event(&l, 50, 300));
    assert_false(live_session_has_event(&l, 2, UINT64_MAX));
    live_session_done(&l);
}

#define EVENTING_TEST(f) cmocka_unit_test_setup_teardown(f, eventing_setup, eventing_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        EVENTING_TEST(contacts_and_own_devices_are_notified_by_interest),
        EVENTING_TEST(last_item_comes_with_the_first_presence),
        EVENTING_TEST(private_nodes_stay_private_with_any_access_model),
        EVENTING_TEST(members_of_a_group_get_notifications),
        EVENTING_TEST(a_group_without_presence_gives_no_access),
        EVENTING_TEST(a_stalled_session_delays_no_last_item_of_another),
        EVENTING_TEST(a_subscriber_of_an_open_node_is_notified),
        EVENTING_TEST(legacy_clients_are_notified_of_bookmarks),
        EVENTING_TEST(a_caps_hash_is_queried_once),
        EVENTING_TEST(a_wrong_caps_result_does_not_poison_the_cache),
        EVENTING_TEST(events_wait_for_the_caps_result),
        EVENTING_TEST(inactive_client_gets_the_newest),
        EVENTING_TEST(cached_last_items_follow_every_change),
        EVENTING_TEST(a_blocked_contact_is_not_notified),
        EVENTING_TEST(a_new_contact_gets_the_last_item),
        EVENTING_TEST(resumed_client_gets_no_event_twice),
        EVENTING_TEST(presence_names_the_avatar),
        cmocka_unit_test(newest_events_are_remembered),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
