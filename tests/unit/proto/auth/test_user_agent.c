/* SPDX-License-Identifier: Apache-2.0 */
/* user_agent.h: the same client is found again, and no other taken for it. */
#include "tests/support/unit.h"

#include "proto/auth/address.h"
#include "proto/auth/user_agent.h"

static const struct resource_case {
    const char *name, *tag, *user, *id;
    const char *want; /* before the 16 digits */
} resources[] = {
    {"tag", "Gajim", "a@d", "1", "Gajim/"},
    {"no tag", "", "a@d", "1", ""},
    {"tag with a space", "my phone", "a@d", "1", "my phone/"},
    {"tag that cannot stand there", "a\tb", "a@d", "1", ""},
    {"tag that is too long",
     "12345678901234567890123456789012345678901234567890123456789012345", "a@d", "1", ""},
};

static void resource_case_holds(void **state)
{
    const struct resource_case *t = *state;
    struct strbuf one = {0}, again = {0}, other_user = {0}, other_id = {0};
    const struct span tag = span_text(t->tag);
    user_agent_resource(&one, tag, span_text(t->user), span_text(t->id));
    user_agent_resource(&again, tag, span_text(t->user), span_text(t->id));
    user_agent_resource(&other_user, tag, SPAN("b@d"), span_text(t->id));
    user_agent_resource(&other_id, tag, span_text(t->user), SPAN("2"));
    assert_int_equal(one.size, strlen(t->want) + 16);
    assert_true(span_has_prefix(strbuf_span(&one), span_text(t->want)));
    assert_string_equal(one.data, again.data);
    assert_string_not_equal(one.data, other_user.data);
    assert_string_not_equal(one.data, other_id.data);
    struct address_part storage;
    struct span prepared = SPAN_NONE;
    assert_int_equal(address_resource(strbuf_span(&one), &storage, &prepared), 0);
    assert_true(span_equal(prepared, strbuf_span(&one)));
    strbuf_done(&one);
    strbuf_done(&again);
    strbuf_done(&other_user);
    strbuf_done(&other_id);
}

static void a_key_names_user_and_client(void **state)
{
    uint8_t a[USER_AGENT_KEY_SIZE], b[USER_AGENT_KEY_SIZE];
    (void)state;
    user_agent_key(SPAN("a@d"), SPAN("1"), a);
    user_agent_key(SPAN("a@d"), SPAN("1"), b);
    assert_memory_equal(a, b, sizeof(a));
    user_agent_key(SPAN("a@d1"), SPAN(""), b);
    assert_memory_not_equal(a, b, sizeof(a));
}

int main(void)
{
    struct CMUnitTest tests[COUNT_OF(resources) + 1] = {
        cmocka_unit_test(a_key_names_user_and_client)};
    for (size_t i = 0; i < COUNT_OF(resources); i++)
        tests[i + 1] = (struct CMUnitTest){.name = resources[i].name,
                                           .test_func = resource_case_holds,
                                           .initial_state = (void *)&resources[i]};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
