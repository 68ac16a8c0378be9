/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/xmpp/im/push_content.h"

#include <strings.h>

#include "proto/archive/message_content.h"
#include "proto/xmpp/core/xmpp_ns.h"

#define PUSH_CONTENT_NS_REFERENCE "urn:xmpp:reference:0"

/* Bytes of a body that are searched for a nick. The search runs once for each device. */
enum { PUSH_CONTENT_SEARCH_MAX = 8192 };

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

/* Only ASCII counts: in Korean and Japanese, a suffix follows a name without a blank. */
static bool push_content_is_word_byte(char c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
}

static bool push_content_has_word(struct span text, struct span word)
{
    for (size_t at = 0; word.size && at + word.size <= text.size; at++) {
        const size_t end = at + word.size;
        if ((at == 0 || !push_content_is_word_byte(text.ptr[at - 1])) &&
            (end == text.size || !push_content_is_word_byte(text.ptr[end])) &&
            strncasecmp(text.ptr + at, word.ptr, word.size) == 0)
            return true;
    }
    return false;
}

static bool push_content_refers_to(const struct xml_node *reference, struct span user,
                                   struct span nick)
{
    const struct span scheme = SPAN("xmpp:"), uri = xml_node_attr(reference, "uri");

    if (!span_is(xml_node_attr(reference, "type"), "mention") || !span_has_prefix(uri, scheme))
        return false;
    const struct span address = span_from(uri, scheme.size);
    const size_t slash = span_index(address, '/');
    return slash < address.size ? span_equal(span_from(address, slash + 1), nick)
                                : span_equal(address, user);
}

bool push_content_mentions(const struct xml_node *message, struct span user, struct span nick,
                           struct arena *arena)
{
    const struct xml_node *body = xml_node_child(message, "body", XMPP_NS_CLIENT);
    const struct xml_node *n = xml_node_child(message, "reference", PUSH_CONTENT_NS_REFERENCE);

    for (; n; n = xml_node_next(n, "reference", PUSH_CONTENT_NS_REFERENCE))
        if (push_content_refers_to(n, user, nick))
            return true;
    return body && push_content_has_word(
                       span_first(xml_node_text(body, arena), PUSH_CONTENT_SEARCH_MAX), nick);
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
