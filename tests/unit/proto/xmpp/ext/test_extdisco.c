/* SPDX-License-Identifier: Apache-2.0 */
/* extdisco: which services are asked for, and the answer. */
#include "tests/support/xml_text.h"

#include "proto/xmpp/ext/extdisco.h"

#define NS "xmlns='urn:xmpp:extdisco:2'"

static const struct wish_case {
    const char *name, *payload;
    enum extdisco_request request;
    bool is_wanted; /* turn:t.example:99 */
} options[] = {
    {"all", "<services " NS "/>", EXTDISCO_SERVICES, true},
    {"all of its type", "<services " NS " type='turn'/>", EXTDISCO_SERVICES, true},
    {"all of another type", "<services " NS " type='stun'/>", EXTDISCO_SERVICES, false},
    {"credentials", "<credentials " NS "><service type='turn' host='t.example'/></credentials>",
     EXTDISCO_CREDENTIALS, true},
    {"credentials at its port",
     "<credentials " NS "><service type='turn' host='t.example' port='99'/></credentials>",
     EXTDISCO_CREDENTIALS, true},
    {"credentials at another port",
     "<credentials " NS "><service type='turn' host='t.example' port='98'/></credentials>",
     EXTDISCO_CREDENTIALS, false},
    {"credentials at another host",
     "<credentials " NS "><service type='turn' host='u.example'/></credentials>",
     EXTDISCO_CREDENTIALS, false},
    {"credentials without a host", "<credentials " NS "><service type='turn'/></credentials>",
     EXTDISCO_NONE, false},
    {"credentials at no port",
     "<credentials " NS "><service type='turn' host='t.example' port='x'/></credentials>",
     EXTDISCO_NONE, false},
    {"credentials of nothing", "<credentials " NS "/>", EXTDISCO_NONE, false},
    {"something else", "<services xmlns='x'/>", EXTDISCO_NONE, false},
};

static void wish_is_met(void **state)
{
    const struct wish_case *t = *state;
    struct arena a = {0};
    struct turn_server service, wanted;
    assert_int_equal(turn_server_parse(SPAN("turn:t.example:99"), &service), 0);
    assert_int_equal(extdisco_parse(xml_text_parse(&a, t->payload), &wanted), t->request);
    if (t->request != EXTDISCO_NONE)
        assert_int_equal(extdisco_is_wanted(&service, &wanted), t->is_wanted);
    arena_done(&a);
}

static void answer_has_credentials(void **state)
{
    (void)state;
    struct arena a = {0};
    struct turn_server_credentials credentials;
    struct turn_server turn, stun;
    struct xml_node *answer = xml_node_new(&a, "services", "urn:xmpp:extdisco:2");
    assert_int_equal(turn_server_parse(SPAN("turn:t.example"), &turn), 0);
    assert_int_equal(turn_server_parse(SPAN("stun:t.example"), &stun), 0);
    turn_server_make_credentials(SPAN("north wind"), SPAN("alice@example.com"),
                                 1800000000ULL * 1000000, &credentials);
    extdisco_add(&a, answer, &turn, &credentials);
    extdisco_add(&a, answer, &stun, NULL);
    xml_text_assert(
        answer,
        "<services " NS "><service type='turn' host='t.example' "
        "port='3478' transport='udp' restricted='true' "
        "username='1800000000:0ef6bdc6435e61ee' password='Eks3BpmZ9yH5uAkVhZPZ01G5NDY=' "
        "expires='2027-01-15T08:00:00Z'/>"
        "<service type='stun' host='t.example' port='3478' "
        "transport='udp'/></services>");
    arena_done(&a);
}

int main(void)
{
    struct CMUnitTest tests[COUNT_OF(options) + 1];
    size_t n = 0;
    XML_TEXT_ROWS(tests, n, options, wish_is_met);
    tests[n++] = (struct CMUnitTest)cmocka_unit_test(answer_has_credentials);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
