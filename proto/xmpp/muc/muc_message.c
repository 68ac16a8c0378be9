/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/xmpp/muc/muc_message.h"

#include "base/util/err.h"
#include "proto/xmpp/core/dataform.h"
#include "proto/xmpp/core/xmpp_ns.h"

#define MUC_MESSAGE_REQUEST XMPP_NS_MUC "#request"

/* State for parsing a message. */
struct muc_message_reader {
    struct arena *arena;
    struct muc_message *message;
    enum stanza_error_condition condition; /* the error, if it is refused */
};

static int muc_message_refuse(struct muc_message_reader *r,
                              enum stanza_error_condition condition)
{
    r->condition = condition;
    return ERR_PROTOCOL;
}

/* ---- To a room -------------------------------------------------------------------------- */

static int muc_message_user(struct muc_message_reader *r, const struct xml_node *n,
                            struct muc_message_user *ret_person)
{
    const struct xml_node *thread = xml_node_child(n, "continue", XMPP_NS_MUC_USER);
    const struct span to = xml_node_attr(n, "to");

    if (span_is_none(to))
        return muc_message_refuse(r, STANZA_ERROR_BAD_REQUEST);
    if (address_parse_in(to, r->arena, &ret_person->address) < 0)
        return muc_message_refuse(r, STANZA_ERROR_JID_MALFORMED);
    ret_person->reason = muc_reason(n, r->arena);
    ret_person->is_continued = thread != NULL;
    ret_person->thread = thread ? xml_node_attr(thread, "thread") : SPAN_NONE;
    return 0;
}

static int muc_message_users(struct muc_message_reader *r, const struct xml_node *x,
                             const char *name)
{
    const size_t count = xml_node_child_count(x);
    const struct xml_node *n = xml_node_child(x, name, XMPP_NS_MUC_USER);
    struct muc_message *m = r->message;

    if (count > MUC_MESSAGE_USERS_MAX)
        return muc_message_refuse(r, STANZA_ERROR_POLICY_VIOLATION);
    m->users = arena_zeroed(r->arena, count * sizeof(m->users[0]));
    for (; n; n = xml_node_next(n, name, XMPP_NS_MUC_USER)) {
        const int rc = muc_message_user(r, n, &m->users[m->person_count]);
        if (rc < 0)
            return rc;
        m->person_count++;
    }
    return 0;
}

static int muc_message_voice(struct muc_message_reader *r, const struct xml_node *form)
{
    const struct span allow =
        dataform_value(dataform_field(form, "muc#request_allow"), r->arena);
    const struct span nick = dataform_value(dataform_field(form, "muc#roomnick"), r->arena);
    bool is_granted = false;

    if (!span_is(dataform_form_type(form, r->arena), MUC_MESSAGE_REQUEST))
        return muc_message_refuse(r, STANZA_ERROR_BAD_REQUEST);
    if (span_is_none(allow)) {
        r->message->kind = MUC_MESSAGE_ASK_VOICE;
        return 0;
    }
    if (!dataform_bool(allow, &is_granted) || nick.size == 0)
        return muc_message_refuse(r, STANZA_ERROR_BAD_REQUEST);
    r->message->kind = is_granted ? MUC_MESSAGE_GRANT_VOICE : MUC_MESSAGE_REFUSE_VOICE;
    r->message->nick = nick;
    return 0;
}

/* A message that is not groupchat is a request to the room: an invitation, a decline or a voice
 * request form. */
static int muc_message_request(struct muc_message_reader *r, const struct xml_node *n)
{
    const struct xml_node *x = xml_node_child(n, "x", XMPP_NS_MUC_USER);
    const struct xml_node *form = dataform_find(n);

    if (x && xml_node_child(x, "invite", XMPP_NS_MUC_USER)) {
        r->message->kind = MUC_MESSAGE_INVITE;
        return muc_message_users(r, x, "invite");
    }
    if (x && xml_node_child(x, "decline", XMPP_NS_MUC_USER)) {
        r->message->kind = MUC_MESSAGE_DECLINE;
        return muc_message_users(r, x, "decline");
    }
    return form ? muc_message_voice(r, form) : muc_message_refuse(r, STANZA_ERROR_BAD_REQUEST);
}

int muc_message_parse(const struct stanza *message, struct arena *arena,
                      struct muc_message *ret_message,
                      enum stanza_error_condition *ret_condition)
{
    const struct xml_node *n = message->node;
    const struct xml_node *subject = xml_node_child(n, "subject", XMPP_NS_CLIENT);
    struct muc_message m = {.kind = MUC_MESSAGE_TALK};
    struct muc_message_reader r = {.arena = arena, .message = &m};
    const int rc = message->type == STANZA_GROUPCHAT ? 0 : muc_message_request(&r, n);

    if (rc < 0) {
        *ret_condition = r.condition;
        return rc;
    }
    /* XEP-0045, 8.1: a subject with a body or thread is an ordinary message. */
    if (message->type == STANZA_GROUPCHAT && subject &&
        !xml_node_child(n, "body", XMPP_NS_CLIENT) &&
        !xml_node_child(n, "thread", XMPP_NS_CLIENT)) {
        m.kind = MUC_MESSAGE_SUBJECT;
        m.subject = xml_node_text(subject, arena);
    }
    *ret_message = m;
    return 0;
}

/* ---- From a room ------------------------------------------------------------------------ */

void muc_message_add_invite(struct arena *arena, struct xml_node *message, struct span room,
                            struct span inviter, const struct muc_message_user *person,
                            struct span password)
{
    struct xml_node *x = xml_node_add_new(arena, message, "x", XMPP_NS_MUC_USER);
    struct xml_node *invite = xml_node_add_new(arena, x, "invite", XMPP_NS_MUC_USER);
    struct xml_node *direct = xml_node_add_new(arena, message, "x", XMPP_NS_CONFERENCE);

    xml_node_set(arena, invite, "from", inviter);
    muc_add_reason(arena, invite, person->reason);
    if (person->is_continued)
        xml_node_set(arena, xml_node_add_new(arena, invite, "continue", XMPP_NS_MUC_USER),
                     "thread", person->thread);
    if (password.size)
        xml_node_add_leaf(arena, x, "password", password);

    xml_node_set(arena, direct, "jid", room);
    xml_node_set(arena, direct, "password", password.size ? password : SPAN_NONE);
    xml_node_set(arena, direct, "reason", person->reason);
    if (person->is_continued) {
        xml_node_set(arena, direct, "continue", SPAN("true"));
        xml_node_set(arena, direct, "thread", person->thread);
    }
}

void muc_message_add_decline(struct arena *arena, struct xml_node *message, struct span invited,
                             struct span reason)
{
    struct xml_node *x = xml_node_add_new(arena, message, "x", XMPP_NS_MUC_USER);
    struct xml_node *decline = xml_node_add_new(arena, x, "decline", XMPP_NS_MUC_USER);

    xml_node_set(arena, decline, "from", invited);
    muc_add_reason(arena, decline, reason);
}

void muc_message_add_voice(struct arena *arena, struct xml_node *message, struct span nick,
                           struct span address)
{
    struct xml_node *form = dataform_new(arena, "form", MUC_MESSAGE_REQUEST);
    const char *const role = muc_role_name(MUC_PARTICIPANT);

    xml_node_add(message, form);
    xml_node_add_leaf(arena, form, "title", SPAN("Voice request"));
    dataform_add_choice(arena, form, "muc#role", &role, 1, 0);
    if (!span_is_none(address))
        dataform_add_field(arena, form, "muc#jid", "jid-single", address);
    dataform_add_field(arena, form, "muc#roomnick", "text-single", nick);
    xml_node_set(arena, dataform_add_bool(arena, form, "muc#request_allow", false), "label",
                 SPAN("Grant voice to this occupant?"));
}

void muc_message_add_status(struct arena *arena, struct xml_node *message, unsigned status)
{
    muc_add_status(arena, xml_node_add_new(arena, message, "x", XMPP_NS_MUC_USER), status);
}

void muc_message_add_subject(struct arena *arena, struct xml_node *message, struct span subject)
{
    xml_node_add_leaf(arena, message, "subject", subject);
}
