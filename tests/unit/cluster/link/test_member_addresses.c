/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/macros.h"
#include "base/util/strbuf.h"
#include "cluster/link/member_addresses.h"

static void expect_candidates(const struct member_addresses *m, const char *wanted)
{
    struct member_addresses_endpoint list[MEMBER_ADDRESSES_MAX];
    struct strbuf text = {0};
    const size_t count = member_addresses_candidates(m, list);
    for (size_t i = 0; i < count; i++)
        strbuf_printf(&text, "%s%s/%u", i ? " " : "", list[i].address, (unsigned)list[i].port);
    assert_string_equal(strbuf_span(&text).ptr, wanted);
    strbuf_done(&text);
}

static void hints_come_first_and_each_endpoint_once(void **state)
{
    static const struct {
        const char *address;
        uint32_t port;
        bool is_new;
        const char *candidates;
    } rows[] = {
        {"n1.example", 1, false, "::1/1 10.0.0.1/1"},
        {"", 1, false, "::1/1 10.0.0.1/1"},
        {"10.0.0.2", 0, false, "::1/1 10.0.0.1/1"},
        {"10.0.0.2", 65536, false, "::1/1 10.0.0.1/1"},
        {"::ffff:10.0.0.1", 1, true, "10.0.0.1/1 ::1/1"},
        {"10.0.0.1", 1, false, "10.0.0.1/1 ::1/1"},
        {"10.0.0.1", 2, true, "10.0.0.1/2 10.0.0.1/1 ::1/1"},
        {"::3", 1, true, "::3/1 10.0.0.1/2 10.0.0.1/1 ::1/1"},
        {"::4", 1, true, "::4/1 ::3/1 10.0.0.1/2 10.0.0.1/1 ::1/1"},
        {"::5", 1, true, "::5/1 ::4/1 ::3/1 10.0.0.1/2 ::1/1 10.0.0.1/1"},
    };
    static const char *const announced[] = {"::1", "a.example", "10.0.0.1", "::1"};
    struct member_addresses m = {0};
    (void)state;
    expect_candidates(&m, "");
    member_addresses_announce(&m, "n1.example", announced, COUNT_OF(announced), 1);
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        assert_int_equal(member_addresses_hint(&m, rows[i].address, rows[i].port),
                         rows[i].is_new);
        expect_candidates(&m, rows[i].candidates);
    }
    assert_true(member_addresses_is_announced(&m, "10.0.0.1"));
    assert_false(member_addresses_is_announced(&m, "::5"));
}

static void an_announcement_replaces_the_last_one_within_limits(void **state)
{
    static const char *const many[] = {"::1", "::2", "::3", "::4", "::5",
                                       "::6", "::7", "::8", "::9"};
    char host[NAME_LOOKUP_NAME_SIZE + 1] = "";
    struct member_addresses m = {0};
    (void)state;
    memset(host, 'a', NAME_LOOKUP_NAME_SIZE);
    member_addresses_announce(&m, host + 1, many, COUNT_OF(many), 1);
    assert_int_equal(strlen(m.host), 253);
    expect_candidates(&m, "::1/1 ::2/1 ::3/1 ::4/1 ::5/1 ::6/1 ::7/1 ::8/1");
    member_addresses_announce(&m, "n1", many, 1, 1);
    member_addresses_announce(&m, host, many, 1, 1);
    member_addresses_announce(&m, NULL, many + 1, 1, 2);
    assert_string_equal(m.host, "n1");
    expect_candidates(&m, "::2/2");
    member_addresses_announce(&m, "", many, 0, 2);
    assert_string_equal(m.host, "");
}

static void a_new_address_replaces_only_a_former_one(void **state)
{
    static const char *const announced[] = {"10.0.0.1", "10.1.0.1"};
    const struct name_lookup_result name = {.count = 3,
                                            .addresses = {"::2", "10.0.0.2", "10.0.0.9"}};
    struct member_addresses m = {0};
    (void)state;
    assert_true(member_addresses_announce(&m, "n1", announced, 2, 1));
    assert_false(member_addresses_announce(&m, "n2", announced, 2, 1));
    member_addresses_move(&m, "::2", &name);
    expect_candidates(&m, "10.0.0.1/1 10.1.0.1/1 ::2/1");
    member_addresses_move(&m, "10.0.0.2", &name);
    expect_candidates(&m, "10.0.0.2/1 10.1.0.1/1 ::2/1");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(hints_come_first_and_each_endpoint_once),
        cmocka_unit_test(an_announcement_replaces_the_last_one_within_limits),
        cmocka_unit_test(a_new_address_replaces_only_a_former_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
