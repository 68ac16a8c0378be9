/* SPDX-License-Identifier: Apache-2.0 */
/* muc_message: what a message wants of a room, and what a room writes. */
#include "tests/support/xml_text.h"

#include "base/util/err.h"
#include "proto/xmpp/muc/muc_message.h"

#define FINE     STANZA_ERROR_CONDITIONS
#define TALK(in) "<message type='groupchat'>" in "</message>"
#define USER(in) "<message><x xmlns='http://jabber.org/protocol/muc#user'>" in "</x></message>"
#define FIELD(var, value) "<field var='" var "'><value>" value "</value></field>"
#define VOICE(in)                                                                              \
    "<message><x xmlns='jabber:x:data' type='submit'>" FIELD(                                  \
        "FORM_TYPE", "http://jabber.org/protocol/muc#request") in "</x></message>"

struct message_case {
    const char *name;
    const char *in;
    enum stanza_error_condition want;
    enum muc_message_kind kind;
    const char *text; /* subject, nick, or the first person's address */
};
static const struct message_case cases[] = {
    {"talk", TALK("<body>x</body>"), FINE, MUC_MESSAGE_TALK, NULL},
    {"a chat state", TALK("<active xmlns='x'/>"), FINE, MUC_MESSAGE_TALK, NULL},
    {"subject", TALK("<subject>fire</subject>"), FINE, MUC_MESSAGE_SUBJECT, "fire"},
    {"no subject any more", TALK("<subject/>"), FINE, MUC_MESSAGE_SUBJECT, ""},
    {"subject of a text", TALK("<subject>x</subject><body>y</body>"), FINE, MUC_MESSAGE_TALK,
     NULL},
    {"subject of a thread", TALK("<subject>x</subject><thread>y</thread>"), FINE,
     MUC_MESSAGE_TALK, NULL},
    {"invitation", USER("<invite to='A@B'><reason>r</reason></invite>"), FINE,
     MUC_MESSAGE_INVITE, "a@b"},
    {"decline", USER("<decline to='a@b/c'/>"), FINE, MUC_MESSAGE_DECLINE, "a@b/c"},
    {"invitation of nobody", USER("<invite/>"), STANZA_ERROR_BAD_REQUEST, 0, NULL},
    {"invitation of nonsense", USER("<invite to='@'/>"), STANZA_ERROR_JID_MALFORMED, 0, NULL},
    {"wish to talk", VOICE(FIELD("muc#role", "participant")), FINE, MUC_MESSAGE_ASK_VOICE,
     NULL},
    {"voice", VOICE(FIELD("muc#roomnick", "n") FIELD("muc#request_allow", "true")), FINE,
     MUC_MESSAGE_GRANT_VOICE, "n"},
    {"no voice", VOICE(FIELD("muc#roomnick", "n") FIELD("muc#request_allow", "0")), FINE,
     MUC_MESSAGE_REFUSE_VOICE, "n"},
    {"voice for nobody", VOICE(FIELD("muc#request_allow", "1")), STANZA_ERROR_BAD_REQUEST, 0,
     NULL},
    {"voice perhaps", VOICE(FIELD("muc#roomnick", "n") FIELD("muc#request_allow", "perhaps")),
     STANZA_ERROR_BAD_REQUEST, 0, NULL},
    {"another form", "<message><x xmlns='jabber:x:data'/></message>", STANZA_ERROR_BAD_REQUEST,
     0, NULL},
    {"a chat with the room", "<message type='chat'><body>x</body></message>",
     STANZA_ERROR_BAD_REQUEST, 0, NULL},
};

static void message_case_holds(void **state)
{
    const struct message_case *t = *state;
    struct arena a = {0};
    struct muc_message m = {0};
    enum stanza_error_condition condition = FINE;
    const struct stanza s = xml_text_stanza(&a, t->in);
    assert_int_equal(muc_message_parse(&s, &a, &m, &condition),
                     t->want == FINE ? 0 : ERR_PROTOCOL);
    assert_int_equal(condition, t->want);
    assert_int_equal(m.kind, t->kind);
    const struct span text = m.person_count                  ? address_full(&m.users[0].address)
                             : m.kind == MUC_MESSAGE_SUBJECT ? m.subject
                                                             : m.nick;
    assert_true(span_is(text, t->text ? t->text : ""));
    arena_done(&a);
}

static void bounds_users(void **state)
{
    (void)state;
    for (size_t count = MUC_MESSAGE_USERS_MAX; count <= MUC_MESSAGE_USERS_MAX + 1; count++) {
        struct arena a = {0};
        struct muc_message m;
        enum stanza_error_condition condition = FINE;
        const struct stanza s = xml_text_stanza(&a, USER("<invite to='a@b'/>"));
        for (size_t i = 1; i < count; i++)
            xml_node_add(s.node->first_child,
                         xml_node_copy(&a, s.node->first_child->first_child));
        (void)muc_message_parse(&s, &a, &m, &condition);
        assert_int_equal(condition,
                         count == MUC_MESSAGE_USERS_MAX ? FINE : STANZA_ERROR_POLICY_VIOLATION);
        arena_done(&a);
    }
}

static void writes_invitations(void **state)
{
    (void)state;
    struct arena a = {0};
    struct muc_message m;
    enum stanza_error_condition condition;
    const struct stanza s = xml_text_stanza(
        &a, USER("<invite to='a@b'><reason>why</reason><continue thread='t'/></invite>"));
    assert_int_equal(muc_message_parse(&s, &a, &m, &condition), 0);
    struct xml_node *n = xml_text_parse(&a, "<message/>");
    muc_message_add_invite(&a, n, SPAN("r@c"), SPAN("i@b/x"), &m.users[0], SPAN("pw"));
    xml_text_assert(n, "<message><x xmlns='http://jabber.org/protocol/muc#user'>"
                       "<invite from='i@b/x'><reason>why</reason><continue thread='t'/>"
                       "</invite><password>pw</password></x><x xmlns='jabber:x:conference' "
                       "jid='r@c' password='pw' reason='why' continue='true' thread='t'/>"
                       "</message>");

    n = xml_text_parse(&a, "<message/>");
    const struct muc_message_user plain = {.reason = SPAN_NONE, .thread = SPAN_NONE};
    muc_message_add_invite(&a, n, SPAN("r@c"), SPAN("i@b"), &plain, SPAN_NONE);
    muc_message_add_decline(&a, n, SPAN("a@b"), SPAN("busy"));
    xml_text_assert(n, "<message><x xmlns='http://jabber.org/protocol/muc#user'>"
                       "<invite from='i@b'/></x><x xmlns='jabber:x:conference' jid='r@c'/>"
                       "<x xmlns='http://jabber.org/protocol/muc#user'><decline from='a@b'>"
                       "<reason>busy</reason></decline></x></message>");
    arena_done(&a);
}

/* What a moderator is asked can be answered by sending it back with yes. */
static void asks_moderators(void **state)
{
    (void)state;
    struct arena a = {0};
    struct muc_message m = {0};
    enum stanza_error_condition condition;
    const struct stanza s = xml_text_stanza(&a, "<message/>");
    muc_message_add_voice(&a, s.node, SPAN("shy"), SPAN("s@b/x"));
    assert_int_equal(muc_message_parse(&s, &a, &m, &condition), 0);
    assert_int_equal(m.kind, MUC_MESSAGE_REFUSE_VOICE);
    assert_true(span_is(m.nick, "shy"));
    arena_done(&a);
}

static void writes_news(void **state)
{
    (void)state;
    struct arena a = {0};
    struct xml_node *n = xml_text_parse(&a, "<message/>");
    muc_message_add_subject(&a, n, SPAN(""));
    muc_message_add_status(&a, n, MUC_STATUS_CONFIGURED);
    xml_text_assert(n, "<message><subject></subject><x "
                       "xmlns='http://jabber.org/protocol/muc#user'><status code='104'/></x>"
                       "</message>");
    arena_done(&a);
}

int main(void)
{
    struct CMUnitTest tests[COUNT_OF(cases) + 4];
    size_t n = 0;
    XML_TEXT_ROWS(tests, n, cases, message_case_holds);
    tests[n++] = (struct CMUnitTest)cmocka_unit_test(bounds_users);
    tests[n++] = (struct CMUnitTest)cmocka_unit_test(writes_invitations);
    tests[n++] = (struct CMUnitTest)cmocka_unit_test(asks_moderators);
    tests[n++] = (struct CMUnitTest)cmocka_unit_test(writes_news);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
