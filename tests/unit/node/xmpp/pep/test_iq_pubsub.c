/* SPDX-License-Identifier: Apache-2.0 */
/* Requests to an account's PEP nodes, vCard and private XML storage, from the owner, a contact
 * and a non-contact. */
#include "tests/support/unit.h"

#include "node/xmpp/pep/iq_pubsub.h"
#include "tests/support/xmppworld.h"

#define NS      "http://jabber.org/protocol/pubsub"
#define PS(x)   "<pubsub xmlns='" NS "'>" x "</pubsub>"
#define OW(x)   "<pubsub xmlns='" NS "#owner'>" x "</pubsub>"
#define ALICE   "alice@" IMWORLD_DOMAIN
#define NOBODY  "nobody@" IMWORLD_DOMAIN
#define INFO    "<query xmlns='http://jabber.org/protocol/disco#info'"
#define ITEMS   "<query xmlns='http://jabber.org/protocol/disco#items'"
#define VCARD   "<vCard xmlns='vcard-temp'"
#define OWN     "<query xmlns='jabber:iq:private'>"
#define STORAGE "<storage xmlns='storage:bookmarks'"
#define ROOMS   "urn:xmpp:bookmarks:1"
#define OLD_NODE(storage)                                                                      \
    "<publish node='storage:bookmarks'><item id='current'>" storage "</item></publish>"
/* SHA-1 of "abc" and "def" */
#define ABC "a9993e364706816aba3e25717850c26c9cd0d89d"
#define DEF "589c22335a381f122d129225f5c0ba3056ed5811"
#define FORM(fields)                                                                           \
    "<x xmlns='jabber:x:data' type='submit'><field "                                           \
    "var='FORM_TYPE'><value>x</value></field>" fields "</x>"
#define FIELD(var, value) "<field var='pubsub#" var "'><value>" value "</value></field>"
#define PUBLISH(node, id, text)                                                                \
    "<publish node='" node "'><item id='" id "'><t xmlns='urn:t'>" text "</t></item></"        \
    "publish>"
#define OPTIONS(fields) "<publish-options>" FORM(fields) "</publish-options>"
#define ITEM(id, text)  "<item id='" id "'><t xmlns='urn:t'>" text "</t></item>"
#define MANY            FIELD("max_items", "max") FIELD("persist_items", "true")

enum who { OWNER, CONTACT, STRANGER, CLIENTS };

static struct imworld world;
static struct xmppclient clients[CLIENTS];

static int pubsub_setup(void **state)
{
    static const char *const names[] = {"alice", "bob", "carol"};
    (void)state;
    imworld_make(&world);
    imworld_befriend(&world, ALICE, "bob@" IMWORLD_DOMAIN);
    for (int i = 0; i < CLIENTS; i++)
        xmppclient_sign_in(&clients[i], &world, names[i], "x");
    return 0;
}

static int pubsub_teardown(void **state)
{
    (void)state;
    for (int i = 0; i < CLIENTS; i++)
        xmppclient_done(&clients[i]);
    imworld_remove(&world);
    return 0;
}

/* The rows run in order and share state. Requests go to alice's bare JID; her own have no
 * `to`. */
static const struct pubsub_case {
    const char *name;
    enum who who;
    const char *type, *payload, *wanted;
    const char *to; /* overrides the recipient */
} cases[] = {
    {"items of a missing node", OWNER, "get", PS("<items node='a'/>"), "item-not-found", NULL},
    {"publish", OWNER, "set", PS(PUBLISH("a", "1", "x")),
     "<publish node='a'><item id='1'/></publish>", NULL},
    {"publish without an id", OWNER, "set",
     PS("<publish node='one'><item><t xmlns='urn:t'/></item></publish>"),
     "<publish node='one'><item id='", NULL},
    {"the owner reads it back", OWNER, "get", PS("<items node='a'/>"),
     "<items node='a'>" ITEM("1", "x") "</items>", NULL},
    {"a precondition that is not met", OWNER, "set",
     PS(PUBLISH("a", "2", "y") OPTIONS(FIELD("access_model", "open"))),
     "<error type='cancel' code='409'><conflict xmlns='urn:ietf:params:xml:ns:xmpp-stanzas'/>"
     "<precondition-not-met",
     NULL},
    {"a precondition that is met", OWNER, "set",
     PS(PUBLISH("a", "2", "y") OPTIONS(FIELD("access_model", "presence"))), "type='result'",
     NULL},
    {"a contact reads", CONTACT, "get", PS("<items node='a'/>"), ITEM("2", "y"), NULL},
    {"a contact finds no node", CONTACT, "get", PS("<items node='b'/>"), "item-not-found",
     NULL},
    {"a contact cannot publish", CONTACT, "set", PS(PUBLISH("a", "3", "z")), "forbidden", NULL},
    {"a non-contact cannot read", STRANGER, "get", PS("<items node='a'/>"),
     "service-unavailable", NULL},
    {"an unknown account gives the same error", STRANGER, "get", PS("<items node='a'/>"),
     "service-unavailable", NOBODY},
    {"a non-contact cannot publish", STRANGER, "set", PS(PUBLISH("a", "3", "z")),
     "service-unavailable", NULL},
    {"a non-contact's malformed request", STRANGER, "set", PS("<publish/>"),
     "service-unavailable", NULL},

    {"publish to a whitelist node", OWNER, "set",
     PS(PUBLISH("p", "1", "x") OPTIONS(FIELD("access_model", "whitelist") MANY)),
     "type='result'", NULL},
    {"a whitelist node is hidden from a contact", CONTACT, "get", PS("<items node='p'/>"),
     "item-not-found", NULL},
    {"the owner reads a whitelist node", OWNER, "get", PS("<items node='p'/>"), ITEM("1", "x"),
     NULL},

    {"publish to an open node", OWNER, "set",
     PS(PUBLISH("o", "1", "x") OPTIONS(FIELD("access_model", "open") MANY)), "type='result'",
     NULL},
    {"a non-contact reads an open node", STRANGER, "get", PS("<items node='o'/>"),
     ITEM("1", "x"), NULL},
    {"a contact subscribes", CONTACT, "set",
     PS("<subscribe node='o' jid='bob@" IMWORLD_DOMAIN "/x'/>"), "subscription='subscribed'",
     NULL},
    {"a non-contact subscribes", STRANGER, "set",
     PS("<subscribe node='o' jid='carol@" IMWORLD_DOMAIN "'/>"),
     "<subscription node='o' jid='carol@" IMWORLD_DOMAIN "' subscription='subscribed'/>", NULL},
    {"subscribe another user's JID", STRANGER, "set",
     PS("<subscribe node='o' jid='" ALICE "'/>"), "<invalid-jid xmlns='" NS "#errors'/>", NULL},
    {"subscribe without access", STRANGER, "set",
     PS("<subscribe node='p' jid='carol@" IMWORLD_DOMAIN "'/>"), "service-unavailable", NULL},
    {"a non-contact unsubscribes", STRANGER, "set",
     PS("<unsubscribe node='o' jid='carol@" IMWORLD_DOMAIN "'/>"), "subscription='none'", NULL},

    {"configuration", OWNER, "get", OW("<configure node='o'/>"),
     "<field var='pubsub#access_model' type='list-single'><value>open</value>", NULL},
    {"configuration of a missing node", OWNER, "get", OW("<configure node='q'/>"),
     "item-not-found", NULL},
    {"configure: for one group", OWNER, "set",
     OW("<configure node='o'>" FORM(FIELD("access_model", "roster")
                                        FIELD("roster_groups_allowed", "work")) "</configure>"),
     "type='result'", NULL},
    {"a contact outside the group cannot read", CONTACT, "get", PS("<items node='o'/>"),
     "item-not-found", NULL},
    {"add the contact to the group", OWNER, "set",
     "<query xmlns='jabber:iq:roster'><item jid='bob@" IMWORLD_DOMAIN
     "'><group>work</group></item></query>",
     "type='result'", NULL},
    {"a contact in the group reads", CONTACT, "get", PS("<items node='o'/>"), ITEM("1", "x"),
     NULL},
    {"a contact sees no configuration", CONTACT, "get", OW("<configure node='o'/>"),
     "forbidden", NULL},
    {"default configuration", OWNER, "get", OW("<default/>"), "<value>presence</value>", NULL},

    {"publish a second item", OWNER, "set", PS(PUBLISH("o", "2", "y")), "type='result'", NULL},
    {"publish a third item", OWNER, "set", PS(PUBLISH("o", "3", "z")), "type='result'", NULL},
    {"the newest first", OWNER, "get", PS("<items node='o'/>"),
     "<items node='o'>" ITEM("3", "z") ITEM("2", "y") ITEM("1", "x") "</items></pubsub>", NULL},
    {"max_items", OWNER, "get", PS("<items node='o' max_items='1'/>"),
     "<items node='o'>" ITEM("3", "z") "</items></pubsub>", NULL},
    {"by id", OWNER, "get", PS("<items node='o'><item id='2'/></items>"),
     "<items node='o'>" ITEM("2", "y") "</items></pubsub>", NULL},
    {"by an unknown id", OWNER, "get", PS("<items node='o'><item id='9'/></items>"),
     "item-not-found", NULL},
    {"a page", OWNER, "get",
     PS("<items node='o'/><set xmlns='http://jabber.org/protocol/rsm'><max>1</max>"
        "<after>3</after></set>"),
     "<items node='o'>" ITEM(
         "2",
         "y") "</items><set xmlns='http://jabber.org/protocol/rsm'><first index='1'>2</first>"
              "<last>2</last><count>3</count></set>",
     NULL},
    {"the last page", OWNER, "get",
     PS("<items node='o'/><set xmlns='http://jabber.org/protocol/rsm'><max>2</max><before/>"
        "</set>"),
     "<items node='o'>" ITEM("2", "y") ITEM("1", "x") "</items>", NULL},
    {"the page before", OWNER, "get",
     PS("<items node='o'/><set xmlns='http://jabber.org/protocol/rsm'><max>1</max>"
        "<before>1</before></set>"),
     "<items node='o'>" ITEM("2", "y") "</items>", NULL},
    {"the page after an unknown id", OWNER, "get",
     PS("<items node='o'/><set xmlns='http://jabber.org/protocol/rsm'><after>9</after></set>"),
     "item-not-found", NULL},

    {"create a node", OWNER, "set", PS("<create node='n'/>"), "type='result'", NULL},
    {"create an existing node", OWNER, "set", PS("<create node='n'/>"), "conflict", NULL},
    {"delete a node", OWNER, "set", OW("<delete node='n'/>"), "type='result'", NULL},
    {"purge", OWNER, "set", OW("<purge node='o'/>"), "type='result'", NULL},
    {"the purged node is empty", OWNER, "get", PS("<items node='o'/>"), "<items node='o'/>",
     NULL},
    {"retract a missing item", OWNER, "set", PS("<retract node='o'><item id='1'/></retract>"),
     "item-not-found", NULL},
    {"subscribe", OWNER, "set", PS("<subscribe node='o' jid='" ALICE "'/>"),
     "<subscription node='o' jid='" ALICE "' subscription='subscribed'/>", NULL},

    {"identity of the account", OWNER, "get", INFO "/>",
     "<identity category='pubsub' type='pep'/>", NULL},
    {"features of the account", OWNER, "get", INFO "/>", NS "#publish-options", NULL},
    {"node list for the owner", OWNER, "get", ITEMS "/>", "<item jid='" ALICE "' node='p'/>",
     NULL},
    {"node list for a contact", CONTACT, "get", ITEMS "/>",
     "<item jid='" ALICE "' node='a'/><item jid='" ALICE "' node='o'/><item jid='" ALICE
     "' node='one'/></query>",
     NULL},
    {"disco#info of a node", CONTACT, "get", INFO " node='a'/>", "type='leaf'", NULL},
    {"disco#info of a hidden node", CONTACT, "get", INFO " node='p'/>", "item-not-found", NULL},

    {"no vCard", OWNER, "get", VCARD "/>", VCARD "/>", NULL},
    {"set a vCard", OWNER, "set", VCARD "><FN>Alice</FN></vCard>", "type='result'", NULL},
    {"the owner reads it back", OWNER, "get", VCARD "/>", VCARD "><FN>Alice</FN></vCard>",
     NULL},
    {"a contact reads the vCard", CONTACT, "get", VCARD "/>", VCARD "><FN>Alice</FN></vCard>",
     NULL},
    {"a contact cannot set the vCard", CONTACT, "set", VCARD "/>", "forbidden", NULL},
    {"a non-contact reads the vCard", STRANGER, "get", VCARD "/>",
     VCARD "><FN>Alice</FN></vCard>", NULL},
    {"vCard of an unknown account", STRANGER, "get", VCARD "/>", "service-unavailable", NOBODY},
    {"vcard-temp is not a PEP node", OWNER, "get", PS("<items node='vcard-temp'/>"),
     "item-not-found", NULL},
    {"vcard-temp cannot be deleted as a node", OWNER, "set", OW("<delete node='vcard-temp'/>"),
     "not-allowed", NULL},

    {"a photo in the vCard", OWNER, "set",
     VCARD
     "><FN>Alice</FN><PHOTO><TYPE>image/gif</TYPE><BINVAL>YW\nJj</BINVAL></PHOTO></vCard>",
     "type='result'", NULL},
    {"the photo becomes avatar metadata", CONTACT, "get",
     PS("<items node='urn:xmpp:avatar:metadata'/>"),
     "<info id='" ABC "' type='image/gif' bytes='3'/>", NULL},
    {"the photo becomes avatar data", CONTACT, "get",
     PS("<items node='urn:xmpp:avatar:data'><item id='" ABC "'/></items>"), ">YWJj</data>",
     NULL},
    {"the photo stays in the vCard", CONTACT, "get", VCARD "/>",
     "<PHOTO><TYPE>image/gif</TYPE><BINVAL>YWJj</BINVAL></PHOTO>", NULL},
    {"publish avatar data", OWNER, "set",
     PS("<publish node='urn:xmpp:avatar:data'><item id='" DEF "'><data "
        "xmlns='urn:xmpp:avatar:data'>ZGVm</data></item></publish>"),
     "type='result'", NULL},
    {"publish avatar metadata", OWNER, "set",
     PS("<publish node='urn:xmpp:avatar:metadata'><item id='" DEF "'><metadata "
        "xmlns='urn:xmpp:avatar:metadata'><info id='" DEF
        "' bytes='3' type='image/png'/></metadata></item></publish>"),
     "type='result'", NULL},
    {"the avatar becomes the vCard photo", OWNER, "get", VCARD "/>",
     VCARD "><FN>Alice</FN><PHOTO><TYPE>image/png</TYPE><BINVAL>ZGVm</BINVAL></PHOTO></vCard>",
     NULL},
    {"a vCard without a photo", OWNER, "set", VCARD "><FN>Alice</FN></vCard>", "type='result'",
     NULL},
    {"the avatar is removed with the photo", CONTACT, "get",
     PS("<items node='urn:xmpp:avatar:metadata'/>"),
     "<metadata xmlns='urn:xmpp:avatar:metadata'/>", NULL},

    {"no bookmarks", OWNER, "get", OWN STORAGE "/></query>", OWN STORAGE "/></query>", NULL},
    {"set bookmarks in private XML", OWNER, "set",
     OWN STORAGE "><conference jid='A@c.example' name='A' autojoin='1'><nick>n</nick>"
                 "</conference><conference jid='b@c.example'/><url url='u'/></storage></query>",
     "type='result'", NULL},
    {"private XML bookmarks become native items", OWNER, "get",
     PS("<items node='" ROOMS "'><item id='a@c.example'/></items>"),
     "<conference xmlns='" ROOMS "' autojoin='true' name='A'><nick>n</nick></conference>",
     NULL},
    {"native bookmarks are hidden from a contact", CONTACT, "get",
     PS("<items node='" ROOMS "'/>"), "item-not-found", NULL},
    {"retract a native bookmark", OWNER, "set",
     PS("<retract node='" ROOMS "'><item id='b@c.example'/></retract>"), "type='result'", NULL},
    {"the retraction shows in private XML", OWNER, "get", OWN STORAGE "/></query>",
     STORAGE "><url url='u'/><conference jid='a@c.example' autojoin='true' name='A'>"
             "<nick>n</nick></conference></storage>",
     NULL},
    {"clear bookmarks in private XML", OWNER, "set", OWN STORAGE "/></query>", "type='result'",
     NULL},
    {"the native bookmarks are cleared too", OWNER, "get", PS("<items node='" ROOMS "'/>"),
     "<items node='" ROOMS "'/>", NULL},
    {"publish to the legacy bookmarks node", OWNER, "set",
     PS(OLD_NODE(STORAGE
                 "><conference jid='c@c.example' autojoin='1'/><url url='v'/></storage>")
            OPTIONS(FIELD("access_model", "whitelist"))),
     "<publish node='storage:bookmarks'><item id='current'/>", NULL},
    {"legacy bookmarks become native items", OWNER, "get", PS("<items node='" ROOMS "'/>"),
     "<item id='c@c.example'><conference xmlns='" ROOMS "' autojoin='true'/></item>", NULL},
    {"legacy bookmarks show in private XML", OWNER, "get", OWN STORAGE "/></query>",
     STORAGE "><url url='v'/><conference jid='c@c.example' autojoin='true'/></storage>", NULL},
    {"read the legacy node", OWNER, "get", PS("<items node='storage:bookmarks'/>"),
     "<item id='current'>" STORAGE
     "><url url='v'/><conference jid='c@c.example' autojoin='true'/></storage></item>",
     NULL},
    {"the legacy node is hidden from a contact", CONTACT, "get",
     PS("<items node='storage:bookmarks'/>"), "item-not-found", NULL},
    {"the legacy node cannot be made open", OWNER, "set",
     PS(OLD_NODE(STORAGE "/>") OPTIONS(FIELD("access_model", "open"))), "precondition-not-met",
     NULL},
    {"configuration of the legacy node", OWNER, "get",
     OW("<configure node='storage:bookmarks'/>"), "<value>whitelist</value>", NULL},
    {"retract the legacy item", OWNER, "set",
     PS("<retract node='storage:bookmarks'><item id='current'/></retract>"), "type='result'",
     NULL},
    {"no native bookmarks remain", OWNER, "get", PS("<items node='" ROOMS "'/>"),
     "<items node='" ROOMS "'/>", NULL},

    {"no private data", OWNER, "get", OWN "<a xmlns='urn:a'/></query>",
     OWN "<a xmlns='urn:a'/></query>", NULL},
    {"set two private elements", OWNER, "set",
     OWN "<a xmlns='urn:a'><b/></a><c xmlns='urn:c'>1</c></query>", "type='result'", NULL},
    {"get the first private element", OWNER, "get", OWN "<a xmlns='urn:a'/></query>",
     OWN "<a xmlns='urn:a'><b/></a></query>", NULL},
    {"get the second private element", OWNER, "get", OWN "<c xmlns='urn:c'/></query>",
     OWN "<c xmlns='urn:c'>1</c></query>", NULL},
    {"get a missing private element", OWNER, "get", OWN "<b xmlns='urn:a'/></query>",
     OWN "<b xmlns='urn:a'/></query>", NULL},
    {"empty private query", OWNER, "get", OWN "</query>", "bad-request", NULL},
    {"private element without a namespace", OWNER, "set", OWN "<a/></query>", "not-acceptable",
     NULL},
    {"another user's private data", CONTACT, "get", OWN "<a xmlns='urn:a'/></query>",
     "service-unavailable", NULL},
};

static void every_request_gets_the_expected_response(void **state)
{
    (void)state;
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        const struct pubsub_case *t = &cases[i];
        struct xmppclient *c = &clients[t->who];
        char text[2048], id[32];
        const char *to = t->to ? t->to : t->who == OWNER ? NULL : ALICE;
        (void)snprintf(text, sizeof(text), "<iq type='%s' id='r%zu'%s%s%s>%s</iq>", t->type, i,
                       to ? " to='" : "", to ? to : "", to ? "'" : "", t->payload);
        (void)snprintf(id, sizeof(id), "id='r%zu'", i);
        xmppclient_forget(c);
        xmppclient_send(c, text);
        const size_t start = c->read;
        xmppclient_wants(c, id);
        xmppclient_settle(c); /* waits for the complete response */
        if (!strstr(c->wire.data + start, t->wanted))
            fail_msg("%s: wanted %s in %s", t->name, t->wanted, c->wire.data + start);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_request_gets_the_expected_response),
    };
    return cmocka_run_group_tests(tests, pubsub_setup, pubsub_teardown);
}
