/* SPDX-License-Identifier: Apache-2.0 */
/* muc_presence: requests to enter a room, and the presence that occupants receive. */
#include "tests/support/xml_text.h"

#include "base/util/err.h"
#include "proto/xmpp/muc/muc_presence.h"

#define JOIN(in)                                                                               \
    "<presence to='r@c/n'><x xmlns='http://jabber.org/protocol/muc'>" in "</x></presence>"
#define USER "<x xmlns='http://jabber.org/protocol/muc#user'>"

enum { NOW_S = 1795377600 }; /* 2026-11-22T20:00:00Z */

struct join_case {
    const char *name;
    const char *in;
    bool is_joining;
    uint32_t stanzas, chars;
    uint64_t since_s;
};
static const struct join_case joins[] = {
    {"groupchat 1.0", "<presence to='r@c/n'/>", false, UINT32_MAX, UINT32_MAX, 0},
    {"plain", JOIN(""), true, UINT32_MAX, UINT32_MAX, 0},
    {"nothing old", JOIN("<history maxstanzas='0'/>"), true, 0, UINT32_MAX, 0},
    {"few chars", JOIN("<history maxchars='65000'/>"), true, UINT32_MAX, 65000, 0},
    {"a minute", JOIN("<history seconds='60'/>"), true, UINT32_MAX, UINT32_MAX, NOW_S - 60},
    {"since then", JOIN("<history since='2026-11-22T19:00:00Z'/>"), true, UINT32_MAX,
     UINT32_MAX, NOW_S - 3600},
    {"the later of both", JOIN("<history since='2026-11-22T19:00:00Z' seconds='7200'/>"), true,
     UINT32_MAX, UINT32_MAX, NOW_S - 3600},
    {"more seconds than there were", JOIN("<history seconds='4000000000'/>"), true, UINT32_MAX,
     UINT32_MAX, 0},
    {"no number", JOIN("<history maxstanzas='few'/>"), true, UINT32_MAX, UINT32_MAX, 0},
    {"negative", JOIN("<history seconds='-1'/>"), true, UINT32_MAX, UINT32_MAX, 0},
    {"no time", JOIN("<history since='yesterday'/>"), true, UINT32_MAX, UINT32_MAX, 0},
    {"no zone", JOIN("<history since='2026-11-22T19:00:00.000000'/>"), true, UINT32_MAX,
     UINT32_MAX, NOW_S - 3600},
};

static void join_case_holds(void **state)
{
    const struct join_case *t = *state;
    struct arena a = {0};
    const struct stanza s = xml_text_stanza(&a, t->in);
    const struct muc_presence_join join = muc_presence_parse(&s, &a, NOW_S * 1000000ULL);
    assert_int_equal(join.is_joining, t->is_joining);
    assert_int_equal(join.history.stanzas, t->stanzas);
    assert_int_equal(join.history.chars, t->chars);
    assert_int_equal(join.history.since_us, t->since_s * 1000000);
    assert_true(span_is_none(join.password));
    arena_done(&a);
}

static void reads_the_password(void **state)
{
    (void)state;
    struct arena a = {0};
    const struct stanza s = xml_text_stanza(&a, JOIN("<password>cauldron</password>"));
    const struct muc_presence_join join = muc_presence_parse(&s, &a, 0);
    assert_true(span_is(join.password, "cauldron"));
    arena_done(&a);
}

static void takes_out_what_rooms_say(void **state)
{
    (void)state;
    struct arena a = {0};
    struct xml_node *n = xml_text_parse(
        &a, "<presence><x xmlns='http://jabber.org/protocol/muc'/>" USER
            "<item role='moderator'/></x><occupant-id xmlns='urn:xmpp:occupant-id:0' id='1'/>"
            "<show>away</show><x xmlns='vcard-temp:x:update'/></presence>");
    assert_int_equal(muc_presence_strip(n), 3);
    xml_text_assert(n,
                    "<presence><show>away</show><x xmlns='vcard-temp:x:update'/></presence>");
    arena_done(&a);
}

static void tells_of_an_occupant(void **state)
{
    (void)state;
    struct arena a = {0};
    struct xml_node *n = xml_text_parse(&a, "<presence/>");
    struct muc_presence_item item = {.affiliation = MUC_NONE,
                                     .role = MUC_PARTICIPANT,
                                     .address = SPAN_NONE,
                                     .nick = SPAN_NONE};
    muc_presence_add(&a, n, &item);
    muc_presence_add_id(&a, n, SPAN("ab"));
    xml_text_assert(n, "<presence>" USER "<item affiliation='none' role='participant'/></x>"
                       "<occupant-id xmlns='urn:xmpp:occupant-id:0' id='ab'/></presence>");

    n = xml_text_parse(&a, "<presence type='unavailable'/>");
    item = (struct muc_presence_item){MUC_OUTCAST,  MUC_OUTSIDE,  SPAN("a@b/c"),    SPAN("old"),
                                      SPAN("boss"), SPAN("rude"), MUC_STATUS_BANNED};
    muc_presence_add(&a, n, &item);
    xml_text_assert(n, "<presence type='unavailable'>" USER
                       "<item affiliation='outcast' role='none' jid='a@b/c' nick='old'>"
                       "<actor nick='boss'/><reason>rude</reason></item>"
                       "<status code='301'/></x></presence>");
    arena_done(&a);
}

static void tells_of_the_end(void **state)
{
    (void)state;
    struct arena a = {0};
    struct xml_node *n = xml_text_parse(&a, "<presence type='unavailable'/>");
    const struct muc_presence_item item = {.affiliation = MUC_NONE};
    muc_presence_add_destroy(&a, muc_presence_add(&a, n, &item), SPAN("s@c"), SPAN("moved"));
    xml_text_assert(n, "<presence type='unavailable'>" USER
                       "<item affiliation='none' role='none'/><destroy jid='s@c'>"
                       "<reason>moved</reason></destroy></x></presence>");
    arena_done(&a);
}

/* XEP-0421, 4.1: the same for a person in a room, and for nobody and nowhere else. */
static void knows_people_again(void **state)
{
    (void)state;
    struct arena a = {0};
    const struct span id = muc_presence_occupant_id(&a, SPAN("secret"), SPAN("a@b"));
    assert_int_equal(id.size, 44);
    assert_true(span_equal(id, muc_presence_occupant_id(&a, SPAN("secret"), SPAN("a@b"))));
    assert_false(span_equal(id, muc_presence_occupant_id(&a, SPAN("secret"), SPAN("b@b"))));
    assert_false(span_equal(id, muc_presence_occupant_id(&a, SPAN("other"), SPAN("a@b"))));
    arena_done(&a);
}

int main(void)
{
    struct CMUnitTest tests[COUNT_OF(joins) + 5];
    size_t n = 0;
    XML_TEXT_ROWS(tests, n, joins, join_case_holds);
    tests[n++] = (struct CMUnitTest)cmocka_unit_test(reads_the_password);
    tests[n++] = (struct CMUnitTest)cmocka_unit_test(takes_out_what_rooms_say);
    tests[n++] = (struct CMUnitTest)cmocka_unit_test(tells_of_an_occupant);
    tests[n++] = (struct CMUnitTest)cmocka_unit_test(tells_of_the_end);
    tests[n++] = (struct CMUnitTest)cmocka_unit_test(knows_people_again);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
