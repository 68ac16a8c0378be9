/* SPDX-License-Identifier: Apache-2.0 */
/* Valid, invalid and forged stanzas from a client: which are delivered, which get a stanza
 * error and which a stream error. */
#include "node/xmpp/session/xmpp_input.h"

#include "replication/read/read_privacy.h"
#include "tests/support/xmppworld.h"

#define BOB "bob@" IMWORLD_DOMAIN

static struct imworld world;
static struct xmppclient alice, bob;

static int input_setup(void **state)
{
    (void)state;
    imworld_make(&world);
    xmppclient_sign_in(&alice, &world, "alice", "x");
    xmppclient_sign_in(&bob, &world, "bob", "y");
    return 0;
}

static int input_teardown(void **state)
{
    (void)state;
    xmppclient_done(&alice);
    xmppclient_done(&bob);
    imworld_remove(&world);
    return 0;
}

struct input_case {
    const char *name, *sent;
    const char *at_bob; /* expected in Bob's input */
    const char *lacks;  /* must not be in Bob's input */
};

static const struct input_case delivered[] = {
    {"from is added", "<message to='" BOB "' type='chat'><body>b</body></message>",
     "from='alice@" IMWORLD_DOMAIN "/x'", NULL},
    {"own full address",
     "<message to='" BOB "' from='Alice@" IMWORLD_DOMAIN "/x'><body>b</body></message>",
     "from='alice@" IMWORLD_DOMAIN "/x'", NULL},
    {"own bare address",
     "<message to='" BOB "' from='alice@" IMWORLD_DOMAIN "'><body>b</body></message>",
     "from='alice@" IMWORLD_DOMAIN "/x'", NULL},
    {"a stale resource",
     "<message to='" BOB "' from='alice@" IMWORLD_DOMAIN "/z'><body>b</body></message>",
     "from='alice@" IMWORLD_DOMAIN "/x'", "/z'"},
    {"language of the stream", "<message to='" BOB "'><body>b</body></message>",
     "xml:lang='en'", NULL},
    {"its own language", "<message to='" BOB "' xml:lang='de'><body>b</body></message>",
     "xml:lang='de'", "xml:lang='en'"},
    {"a forged stanza-id",
     "<message to='" BOB
     "'><body>b</body><stanza-id xmlns='urn:xmpp:sid:0' by='BOB@" IMWORLD_DOMAIN
     "' id='forged'/></message>",
     "<body>b</body>", "forged"},
    {"a forged delay",
     "<message to='" BOB "'><body>b</body><delay xmlns='urn:xmpp:delay' from='" IMWORLD_DOMAIN
     "' stamp='2001-01-01T00:00:00Z'/></message>",
     "<body>b</body>", "2001"},
    {"a forged carbon",
     "<message to='" BOB
     "' type='chat'><body>b</body><received xmlns='urn:xmpp:carbons:2'><forwarded "
     "xmlns='urn:xmpp:forward:0'/></received></message>",
     "<body>b</body>", "urn:xmpp:carbons:2"},
    {"a third party's delay is kept",
     "<message to='" BOB "'><body>b</body><delay xmlns='urn:xmpp:delay' from='room@m.example' "
     "stamp='2002-01-01T00:00:00Z'/></message>",
     "2002-01-01", NULL},
    {"markup is kept", "<message to='" BOB "'><body>a &lt; b &amp; c</body></message>",
     "<body>a &lt; b &amp; c</body>", NULL},
    {"request to a full address",
     "<iq type='get' id='i' to='" BOB "/y'><query xmlns='urn:any'/></iq>",
     "<query xmlns='urn:any'/>", NULL},
    {"directed presence", "<presence to='" BOB "/y'><status>hi</status></presence>",
     "<status>hi</status>", NULL},
    {"subscription", "<presence to='" BOB "' type='subscribe'/>", "type='subscribe'",
     "from='alice@" IMWORLD_DOMAIN "/x'"},
};

static void valid_stanzas_are_delivered(void **state)
{
    (void)state;
    world.settings.roster_auto_accept = false;
    imworld_set(&world, "roster.auto_accept", "false");
    for (size_t i = 0; i < COUNT_OF(delivered); i++) {
        const struct input_case *c = &delivered[i];
        xmppclient_forget(&bob);
        xmppclient_send(&alice, c->sent);
        xmppclient_settle(&alice);
        const size_t start = bob.read;
        xmppclient_wants(&bob, c->at_bob);
        xmppclient_settle(&bob);
        if (c->lacks && strstr(bob.wire.data + start, c->lacks))
            fail_msg("%s: %s", c->name, bob.wire.data + start);
    }
}

static const struct {
    const char *name, *sent, *answer;
} refused[] = {
    {"malformed JID", "<message to='@' id='e'><body>b</body></message>", "jid-malformed"},
    {"to the server", "<message to='" IMWORLD_DOMAIN "' id='e'><body>b</body></message>",
     "service-unavailable"},
    {"to an unknown user",
     "<message to='nobody@" IMWORLD_DOMAIN "' id='e'><body>b</body></message>",
     "service-unavailable"},
    {"to an unknown domain",
     "<message to='a@elsewhere.example' id='e'><body>b</body></message>",
     "remote-server-not-found"},
    {"request without id", "<iq type='get'><ping xmlns='urn:xmpp:ping'/></iq>", "bad-request"},
    {"request of an unknown type",
     "<iq type='please' id='e'><ping xmlns='urn:xmpp:ping'/></iq>", "bad-request"},
    {"request without payload", "<iq type='get' id='e'/>", "bad-request"},
    {"presence of an unknown type", "<presence type='happy' id='e'/>", "bad-request"},
    {"priority out of range", "<presence id='e'><priority>300</priority></presence>",
     "bad-request"},
    {"subscription without to", "<presence type='subscribe' id='e'/>", "bad-request"},
    {"subscription to a server", "<presence type='subscribe' to='d.example' id='e'/>",
     "bad-request"},
    {"request to an offline resource",
     "<iq type='get' id='e' to='" BOB "/gone'><query xmlns='urn:any'/></iq>",
     "service-unavailable"},
};

static void invalid_stanzas_get_a_stanza_error(void **state)
{
    (void)state;
    for (size_t i = 0; i < COUNT_OF(refused); i++) {
        xmppclient_forget(&alice);
        const size_t start = alice.read;
        xmppclient_send(&alice, refused[i].sent);
        xmppclient_wants(&alice, "type='error'");
        xmppclient_settle(&alice);
        if (!strstr(alice.wire.data + start, refused[i].answer))
            fail_msg("%s: %s", refused[i].name, alice.wire.data + start);
    }
}

/* RFC 6120, 8.3.1: an error is never answered with an error. */
static const char *const unanswered[] = {
    "<message type='error' to='nobody@" IMWORLD_DOMAIN "'><error type='cancel'/></message>",
    "<message type='error' to='@'/>",
    "<iq type='result' id='lost' to='nobody@" IMWORLD_DOMAIN "/x'/>",
    "<iq type='error' id='lost'><error type='cancel'/></iq>",
    "<iq type='result' id='lost'/>",
    "<presence type='probe' to='" BOB "'/>",
    "<presence type='subscribe' to='alice@" IMWORLD_DOMAIN "'/>",
};

static void some_stanzas_are_ignored(void **state)
{
    (void)state;
    for (size_t i = 0; i < COUNT_OF(unanswered); i++) {
        xmppclient_forget(&alice);
        const size_t start = alice.read;
        xmppclient_send(&alice, unanswered[i]);
        xmppclient_settle(&alice);
        if (strstr(alice.wire.data + start, "error"))
            fail_msg("%s: %s", unanswered[i], alice.wire.data + start);
    }
}

static const struct {
    const char *name, *sent, *condition;
} fatal[] = {
    {"a forged from", "<message from='" BOB "' to='" BOB "'><body>b</body></message>",
     "invalid-from"},
    {"a malformed from", "<presence from='@'/>", "invalid-from"},
    {"an unknown element", "<letter xmlns='jabber:client'/>", "unsupported-stanza-type"},
    {"a wrong namespace", "<message xmlns='urn:other' to='" BOB "'/>",
     "unsupported-stanza-type"},
};

static void some_stanzas_cause_a_stream_error(void **state)
{
    (void)state;
    for (size_t i = 0; i < COUNT_OF(fatal); i++) {
        struct xmppclient c;
        xmppclient_open(&c, &world, "alice");
        xmppclient_bind(&c, "z2");
        xmppclient_forget(&bob);
        xmppclient_send(&c, fatal[i].sent);
        IMWORLD_UNTIL(&world, c.is_shut);
        if (!strstr(c.wire.data, fatal[i].condition))
            fail_msg("%s: %s", fatal[i].name, c.wire.data);
        xmppclient_lacks(&bob, "<body>");
        xmppclient_done(&c);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(valid_stanzas_are_delivered, input_setup,
                                        input_teardown),
        cmocka_unit_test_setup_teardown(invalid_stanzas_get_a_stanza_error, input_setup,
                                        input_teardown),
        cmocka_unit_test_setup_teardown(some_stanzas_are_ignored, input_setup, input_teardown),
        cmocka_unit_test_setup_teardown(some_stanzas_cause_a_stream_error, input_setup,
                                        input_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
