/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/xmpp/im/message_class.h"

#include <assert.h>

#include "base/util/macros.h"
#include "proto/xmpp/core/xmpp_ns.h"

enum content {
    CONTENT_KEEP = 1,       /* worth archiving */
    CONTENT_IM = 2,         /* eligible under carbons:rules:0 */
    CONTENT_STATE = 4,      /* chat state */
    CONTENT_EVENT = 8,      /* PubSub notification */
    CONTENT_BYSTANDER = 16, /* does not affect the class */
    CONTENT_NO_STORE = 32,
    CONTENT_NO_ARCHIVE = 64,
    CONTENT_STORE = 128,
    CONTENT_NO_COPY = 256,
    CONTENT_CARBON = 512, /* a carbon copy itself */
    CONTENT_MUC = 1024,   /* muc#user: an invitation, or sent through a room */
    CONTENT_INVITE = 2048,
    CONTENT_OTHER = 4096,   /* not in the table */
    CONTENT_RECEIPT = 8192, /* or a chat marker */
    CONTENT_TEXT = 16384,   /* text in an element that is otherwise without content */
    CONTENT_ANY = CONTENT_KEEP | CONTENT_EVENT | CONTENT_CARBON | CONTENT_OTHER | CONTENT_TEXT,
};

/* A NULL name matches any element of the namespace. The first matching row applies. */
static const struct {
    const char *name;
    const char *ns;
    unsigned content;
} contents[] = {
    {"body", XMPP_NS_CLIENT, CONTENT_KEEP | CONTENT_IM},
    {"subject", XMPP_NS_CLIENT, CONTENT_KEEP},
    {"thread", XMPP_NS_CLIENT, CONTENT_BYSTANDER},
    {"error", XMPP_NS_CLIENT, CONTENT_BYSTANDER},
    {"request", XMPP_NS_RECEIPTS, CONTENT_KEEP | CONTENT_IM},
    {NULL, XMPP_NS_RECEIPTS, CONTENT_RECEIPT | CONTENT_IM},
    {"markable", XMPP_NS_MARKERS, CONTENT_IM},
    {NULL, XMPP_NS_MARKERS, CONTENT_RECEIPT | CONTENT_IM},
    {NULL, XMPP_NS_CHATSTATES, CONTENT_STATE | CONTENT_IM},
    {"x", XMPP_NS_CONFERENCE, CONTENT_KEEP | CONTENT_IM | CONTENT_INVITE},
    {"x", XMPP_NS_MUC_USER, CONTENT_MUC},
    {"replace", XMPP_NS_CORRECT, CONTENT_KEEP},
    {"encryption", "urn:xmpp:eme:0", CONTENT_KEEP},                /* XEP-0380 */
    {"encrypted", "eu.siacs.conversations.axolotl", CONTENT_KEEP}, /* XEP-0384 0.3 */
    {"encrypted", "urn:xmpp:omemo:1", CONTENT_KEEP},               /* XEP-0384 */
    {"encrypted", "urn:xmpp:omemo:2", CONTENT_KEEP},               /* XEP-0384 */
    {"openpgp", "urn:xmpp:openpgp:0", CONTENT_KEEP},               /* XEP-0373 */
    {"x", "jabber:x:encrypted", CONTENT_KEEP},                     /* XEP-0027 */
    {"reactions", "urn:xmpp:reactions:0", CONTENT_KEEP},           /* XEP-0444 */
    {"retract", "urn:xmpp:message-retract:0", CONTENT_KEEP},       /* XEP-0424 */
    {"retract", "urn:xmpp:message-retract:1", CONTENT_KEEP},       /* XEP-0424 */
    {"apply-to", "urn:xmpp:fasten:0", CONTENT_KEEP},               /* XEP-0422 */
    {NULL, "urn:xmpp:jingle-message:0", CONTENT_KEEP},             /* XEP-0353 */
    {NULL, "urn:xmpp:jingle-message:1", CONTENT_KEEP},             /* XEP-0353 */
    {NULL, "urn:xmpp:call-invites:0", CONTENT_KEEP},               /* XEP-0482 */
    {"event", XMPP_NS_PUBSUB_EVENT, CONTENT_EVENT},
    {"no-store", XMPP_NS_HINTS, CONTENT_NO_STORE},
    {"no-permanent-store", XMPP_NS_HINTS, CONTENT_NO_ARCHIVE},
    {"store", XMPP_NS_HINTS, CONTENT_STORE},
    {"no-copy", XMPP_NS_HINTS, CONTENT_NO_COPY},
    {NULL, XMPP_NS_HINTS, CONTENT_BYSTANDER},
    {"private", XMPP_NS_CARBONS, CONTENT_NO_COPY},
    {"sent", XMPP_NS_CARBONS, CONTENT_CARBON},
    {"received", XMPP_NS_CARBONS, CONTENT_CARBON},
    {NULL, XMPP_NS_SID, CONTENT_BYSTANDER},
    {NULL, XMPP_NS_DELAY, CONTENT_BYSTANDER},
    {NULL, XMPP_NS_NICK, CONTENT_BYSTANDER},
    {NULL, "urn:xmpp:occupant-id:0", CONTENT_BYSTANDER},                    /* XEP-0421 */
    {"addresses", "http://jabber.org/protocol/address", CONTENT_BYSTANDER}, /* XEP-0033 */
};

static unsigned content_of(const struct xml_node *n)
{
    for (size_t i = 0; i < COUNT_OF(contents); i++) {
        if (!xml_node_is(n, contents[i].name, contents[i].ns))
            continue;
        /* XEP-0045, 7.8.2: a mediated invitation, or its answer */
        if (contents[i].content == CONTENT_MUC &&
            (xml_node_child(n, "invite", XMPP_NS_MUC_USER) ||
             xml_node_child(n, "decline", XMPP_NS_MUC_USER)))
            return CONTENT_KEEP | CONTENT_IM | CONTENT_INVITE;
        return contents[i].content;
    }
    return CONTENT_OTHER;
}

/* A thread and a nickname are text by definition, and come with chat states. */
static bool has_text(const struct xml_node *n)
{
    if (xml_node_is(n, "thread", XMPP_NS_CLIENT) || xml_node_is(n, NULL, XMPP_NS_NICK))
        return false;
    for (const struct xml_node *child = n->first_child; child; child = child->next)
        if (child->first_child || child->kind != XML_NODE_ELEMENT)
            return true;
    return false;
}

static unsigned contents_of(const struct xml_node *message)
{
    unsigned all = 0;
    const struct xml_node *n = xml_node_child(message, NULL, NULL);
    for (; n; n = xml_node_next(n, NULL, NULL)) {
        const unsigned content = content_of(n);
        all |= content;
        if (!(content & CONTENT_ANY) && has_text(n))
            all |= CONTENT_TEXT;
    }
    return all;
}

bool message_class_has_content(const struct xml_node *message)
{
    return (contents_of(message) & CONTENT_ANY) != 0;
}

static enum message_class_kind kind_of(enum stanza_type type, unsigned all)
{
    if (type != STANZA_CHAT && type != STANZA_NORMAL)
        return MESSAGE_CLASS_PASS;
    if (all & (CONTENT_NO_STORE | CONTENT_CARBON))
        return MESSAGE_CLASS_PASS;
    if (all & CONTENT_NO_ARCHIVE)
        return MESSAGE_CLASS_QUEUE;
    return all & (CONTENT_STORE | CONTENT_KEEP | CONTENT_RECEIPT) ? MESSAGE_CLASS_KEEP
                                                                  : MESSAGE_CLASS_PASS;
}

/* Whether a message is eligible for carbons (XEP-0280, 6.1). An error counts as the reply to an
 * eligible message if it repeats such content. For our own bounces, the code that creates them
 * decides. */
static bool is_eligible(enum stanza_type type, unsigned all)
{
    if (all & (CONTENT_NO_COPY | CONTENT_CARBON))
        return false;
    if (type == STANZA_CHAT)
        return true;
    return (type == STANZA_NORMAL || type == STANZA_ERROR) && (all & CONTENT_IM);
}

void message_class_of(const struct stanza *message, struct message_class *ret_class)
{
    assert(message->kind == STANZA_MESSAGE);
    const unsigned all = contents_of(message->node);
    const unsigned meaning = all & (CONTENT_KEEP | CONTENT_RECEIPT | CONTENT_OTHER |
                                    CONTENT_CARBON | CONTENT_EVENT | CONTENT_STORE);
    struct message_class c = {
        .kind = kind_of(message->type, all),
        .is_private = (all & CONTENT_NO_COPY) != 0,
        .is_carbon_sent = is_eligible(message->type, all),
        .is_lone_state = (all & CONTENT_STATE) && !meaning,
        .is_event = (all & CONTENT_EVENT) && !(all & (CONTENT_KEEP | CONTENT_RECEIPT)),
        .is_receipt = (all & CONTENT_RECEIPT) && !(all & (CONTENT_KEEP | CONTENT_OTHER)),
        .is_lone_event = (all & CONTENT_ANY) == CONTENT_EVENT,
        .has_no_content = !(all & CONTENT_ANY),
    };
    /* Private messages through a room get no received carbons: the room makes the copies. */
    c.is_carbon_received = c.is_carbon_sent && (!(all & CONTENT_MUC) || (all & CONTENT_INVITE));
    *ret_class = c;
}

enum message_class_kind message_class_stored(const struct message_class *c, bool keeps_receipts)
{
    const bool is_left_out = c->kind == MESSAGE_CLASS_KEEP && c->is_receipt && !keeps_receipts;
    return is_left_out ? MESSAGE_CLASS_QUEUE : c->kind;
}

bool message_class_starts_call(const struct xml_node *stanza)
{
    static const char rtp[] = "urn:xmpp:jingle:apps:rtp:1";
    const struct xml_node *propose = xml_node_child(stanza, "propose", NULL);
    const struct xml_node *jingle = xml_node_child(stanza, "jingle", "urn:xmpp:jingle:1");
    const struct xml_node *n = jingle ? xml_node_child(jingle, "content", NULL) : NULL;

    for (; n; n = xml_node_next(n, "content", NULL))
        if (xml_node_child(n, "description", rtp))
            return true;
    return (propose && xml_node_child(propose, "description", rtp)) ||
           xml_node_child(stanza, "invite", "urn:xmpp:call-invites:0");
}

/* Whether a Jingle element describes anything but the media of a call. */
static bool class_describes_data(const struct xml_node *parent)
{
    const struct xml_node *n = xml_node_child(parent, "description", NULL);

    for (; n; n = xml_node_next(n, "description", NULL))
        if (!xml_node_is(n, "description", "urn:xmpp:jingle:apps:rtp:1"))
            return true;
    return false;
}

bool message_class_is_transfer(const struct xml_node *stanza)
{
    static const struct {
        const char *name, *ns;
    } transfers[] = {
        {"si", "http://jabber.org/protocol/si"},             /* XEP-0095 */
        {"open", "http://jabber.org/protocol/ibb"},          /* XEP-0047 */
        {"data", "http://jabber.org/protocol/ibb"},          /* also in messages */
        {"query", "http://jabber.org/protocol/bytestreams"}, /* XEP-0065 */
        {"query", "jabber:iq:oob"},                          /* XEP-0066 */
    };
    const struct xml_node *propose = xml_node_child(stanza, "propose", NULL);
    const struct xml_node *jingle = xml_node_child(stanza, "jingle", NULL);
    const struct xml_node *n = jingle ? xml_node_child(jingle, "content", NULL) : NULL;

    for (; n; n = xml_node_next(n, "content", NULL))
        if (class_describes_data(n))
            return true;
    for (size_t i = 0; i < COUNT_OF(transfers); i++)
        if (xml_node_child(stanza, transfers[i].name, transfers[i].ns))
            return true;
    return propose && class_describes_data(propose);
}
