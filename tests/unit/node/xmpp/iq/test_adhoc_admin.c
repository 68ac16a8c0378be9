/* SPDX-License-Identifier: Apache-2.0 */
/* XEP-0133 commands: the admin API calls that each submitted form causes, and how their results
 * are shown. */
#include "tests/support/xml_text.h"

#include "node/xmpp/iq/adhoc_admin.h"
#include "presenced/admin/v1/admin.pb-c.h"

#define ADMIN         "http://jabber.org/protocol/admin#"
#define F(in)         "<x xmlns='jabber:x:data' type='submit'>" in "</x>"
#define V(var, value) "<field var='" var "'><value>" value "</value></field>"
#define TWO "<field var='accountjids'><value>a@d</value><value>b@d/home</value></field>"

static const struct command_case {
    const char *name, *command, *form;
    const char *want; /* the calls, as "Create(a@d) ", or the error text */
} cases[] = {
    {"add", "add-user", F(V("accountjid", "a@d") V("password", "p") V("password-verify", "p")),
     "UserService/Create(a@d) "},
    {"add, passwords differ", "add-user",
     F(V("accountjid", "a@d") V("password", "p") V("password-verify", "q")),
     "the passwords do not match"},
    {"change password", "change-user-password", F(V("accountjid", "a@d") V("password", "p")),
     "UserService/SetPassword(a@d) "},
    {"delete two", "delete-user", F(TWO), "UserService/Remove(a@d) UserService/Remove(b@d) "},
    {"delete without a user", "delete-user", F(""), "name a user"},
    {"end sessions", "end-user-session", F(TWO),
     "SessionService/End(a@d) SessionService/End(b@d) "},
    {"disable", "disable-user", F(V("accountjids", "a@d")), "UserService/SetDisabled(a@d) "},
    {"last login", "get-user-lastlogin", F(V("accountjids", "a@d")),
     "UserService/Get(a@d) SessionService/List(a@d) "},
    {"count online users", "get-online-users-num", NULL, "UserService/Count() "},
    {"announce", "announce", F(V("subject", "s") V("announcement", "hear")),
     "AnnouncementService/Send(s) "},
    {"empty announcement", "announce", F(""), "the text is empty"},
    {"delete the message of the day", "delete-motd", NULL, "AnnouncementService/Send() "},
};

/* The first field of a request, if it is a string. */
static const char *subject(const ProtobufCMessage *request)
{
    const ProtobufCMessageDescriptor *type = request->descriptor;
    if (type->n_fields == 0 || type->fields[0].type != PROTOBUF_C_TYPE_STRING)
        return "";
    return *(const char *const *)(const void *)((const char *)request + type->fields[0].offset);
}

static void command_case_holds(void **state)
{
    const struct command_case *t = *state;
    struct arena arena = {0};
    struct strbuf got = {0};
    struct strbuf node = {0};
    strbuf_printf(&node, ADMIN "%s", t->command);
    struct adhoc_admin_plan *plan = arena_zeroed(&arena, sizeof(*plan));
    plan->command = adhoc_admin_find(strbuf_span(&node));
    plan->arena = &arena;
    plan->form = t->form ? xml_text_parse(&arena, t->form) : NULL;
    assert_non_null(plan->command);
    adhoc_admin_plan(plan);
    strbuf_add_text(&got, plan->fault ? plan->fault : "");
    for (size_t i = 0; !plan->fault && i < plan->call_count; i++)
        strbuf_printf(&got, "%s(%s) ", strstr(plan->calls[i].path, "v1.") + 3,
                      subject(plan->calls[i].request));
    assert_string_equal(got.data, t->want);
    strbuf_done(&node);
    strbuf_done(&got);
    arena_done(&arena);
}

static void each_command_asks_or_refuses(const char *node, const char *name, void *arg)
{
    struct arena arena = {0};
    const struct adhoc_admin *command = adhoc_admin_find(span_text(node));
    assert_true(name[0] && span_has_prefix(span_text(node), SPAN(ADMIN)));
    assert_false(adhoc_admin_form(command, &arena) && adhoc_admin_refusal(command));
    (*(unsigned *)arg)++;
    arena_done(&arena);
}

static void all_commands_are_listed(void **state)
{
    (void)state;
    unsigned count = 0;
    adhoc_admin_each(each_command_asks_or_refuses, &count);
    assert_int_equal(count, 25);
    assert_null(adhoc_admin_find(SPAN(ADMIN "dance")));
    assert_non_null(adhoc_admin_refusal(adhoc_admin_find(SPAN(ADMIN "get-user-password"))));
}

static void a_roster_is_shown(void **state)
{
    (void)state;
    struct arena arena = {0};
    Admin__Contact bob = ADMIN__CONTACT__INIT;
    Admin__Contact *contacts[] = {&bob};
    Admin__ListRosterResponse answer = ADMIN__LIST_ROSTER_RESPONSE__INIT;
    char address[] = "bob@d", both[] = "both";
    bob.contact = address;
    bob.subscription = both;
    answer.contacts = contacts;
    answer.n_contacts = 1;
    struct adhoc_admin_plan *plan = arena_zeroed(&arena, sizeof(*plan));
    plan->command = adhoc_admin_find(SPAN(ADMIN "get-user-roster"));
    plan->arena = &arena;
    adhoc_admin_show(plan, &answer);
    xml_text_assert(plan->result,
                    "<x xmlns='jabber:x:data' type='result'><field var='FORM_TYPE' "
                    "type='hidden'><value>http://jabber.org/protocol/admin</value></field>"
                    "<query xmlns='jabber:iq:roster'><item jid='bob@d' subscription='both'/>"
                    "</query></x>");
    arena_done(&arena);
}

int main(void)
{
    struct CMUnitTest tests[COUNT_OF(cases) + 2];
    size_t n = 0;
    XML_TEXT_ROWS(tests, n, cases, command_case_holds);
    tests[n++] = (struct CMUnitTest)cmocka_unit_test(all_commands_are_listed);
    tests[n++] = (struct CMUnitTest)cmocka_unit_test(a_roster_is_shown);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
