/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/xmpp/im/push_content.h"

#include "proto/archive/message_content.h"
#include "proto/xmpp/core/xmpp_ns.h"

#define PUSH_CONTENT_NS_INVITES "urn:xmpp:call-invites:0"

const struct xml_node *push_content_signal(const struct xml_node *message, const char *name)
{
    const struct xml_node *signal = xml_node_child(message, name, "urn:xmpp:jingle-message:0");
    return signal ? signal : xml_node_child(message, name, "urn:xmpp:jingle-message:1");
}

static bool push_content_is_invitation(const struct xml_node *message)
{
    const struct xml_node *muc = xml_node_child(message, "x", XMPP_NS_MUC_USER);
    return xml_node_child(message, "x", XMPP_NS_CONFERENCE) ||
           (muc && xml_node_child(muc, "invite", XMPP_NS_MUC_USER));
}

/* XEP-0384: an empty message only manages the keys. */
static bool push_content_is_key_exchange(const struct xml_node *message)
{
    const struct xml_node *omemo = xml_node_child(message, "encrypted", NULL);
    return omemo && xml_node_child(omemo, "header", NULL) &&
           !xml_node_child(omemo, "payload", NULL);
}

struct push_content push_content_of(const struct xml_node *message, struct arena *arena)
{
    const struct xml_node *body = xml_node_child(message, "body", XMPP_NS_CLIENT);
    struct push_content content = {.is_encrypted = message_content_is_encrypted(message)};

    content.text = body && !content.is_encrypted ? xml_node_text(body, arena) : SPAN_NONE;
    if (push_content_signal(message, "propose") ||
        xml_node_child(message, "invite", PUSH_CONTENT_NS_INVITES))
        content.kind = PUSH_CONTENT_CALL;
    else if (push_content_signal(message, "retract") ||
             xml_node_child(message, "retract", PUSH_CONTENT_NS_INVITES))
        content.kind = PUSH_CONTENT_MISSED_CALL;
    else if (push_content_is_invitation(message))
        content.kind = PUSH_CONTENT_INVITATION;
    else if ((body || content.is_encrypted) && !push_content_is_key_exchange(message))
        content.kind = PUSH_CONTENT_MESSAGE;
    return content;
}

const char *push_content_name(enum push_content_kind kind)
{
    static const char *const names[] = {
        [PUSH_CONTENT_NONE] = "",           [PUSH_CONTENT_MESSAGE] = "message",
        [PUSH_CONTENT_CALL] = "call",       [PUSH_CONTENT_INVITATION] = "invitation",
        [PUSH_CONTENT_ROOM] = "room",       [PUSH_CONTENT_MENTION] = "mention",
        [PUSH_CONTENT_REQUEST] = "request", [PUSH_CONTENT_MISSED_CALL] = "missed-call"};
    return names[kind];
}
