/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "proto/scim/scim_filter.h"
#include "tests/support/scim_json.h"

static const struct scim_filter *parse(const char *text, struct arena *arena)
{
    struct scim_error error = {0};
    const struct scim_filter *filter =
        scim_filter_parse(&scim_schema_user, scim_json_text(text, arena), arena, &error);

    if (!filter)
        assert_string_equal(error.type, "invalidFilter");
    return filter;
}

static void filters_select_resources(void **state)
{
    static const struct {
        const char *name, *filter;
        bool matches;
    } rows[] = {
        {"any case", "USERNAME Eq 'ZOE'", true},
        {"exact case", "externalId eq 'x1'", false},
        {"no quotes", "externalId eq X1", true},
        {"an escape", "title eq 'a \\'b\\u0027'", false},
        {"a quote", "title co '\\'b'", true},
        {"the core URN", "urn:ietf:params:scim:schemas:core:2.0:User:userName sw 'z'", true},
        {"the extension", SCIM_SCHEMA_ENTERPRISE ":manager.value eq '7'", true},
        {"its attribute alone", "manager eq '7'", true},
        {"the end", "emails ew 'home.test'", true},
        {"a longer end", "userName ew 'chloe'", false},
        {"order", "userName gt 'y' and userName le 'zoe' and userName ge 'ZOE'", true},
        {"less", "userName lt 'zoe'", false},
        {"absent", "nickName pr", false},
        {"null", "nickName eq null and title ne null", true},
        {"unequal to nothing", "nickName ne 'x'", true},
        {"a boolean", "active eq false", true},
        {"and before or", "title pr or title pr and nickName pr", true},
        {"parentheses", "(title pr or title pr) and nickName pr", false},
        {"not", "not (nickName pr)", true},
        {"any values", "emails.type eq 'work' and emails.value co 'home'", true},
        {"one value", "emails[type eq 'work' and value co 'home']", false},
        {"a part after brackets", "emails[type eq 'work'].value eq 'z@work.test'", true},
        {"another value's part", "emails[type eq 'work'].value eq 'z@home.test'", false},
    };
    json_auto_t *user = scim_json_parse(
        "{'userName':'zoe','externalId':'X1','title':'a \\'b\\'','active':false,"
        "'emails':[{'type':'work','value':'z@work.test'},{'value':'z@home.test'}],"
        "'" SCIM_SCHEMA_ENTERPRISE "':{'manager':{'value':'7'}}}");
    CLEANUP(arena_done) struct arena arena = {0};

    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        const struct scim_filter *filter = parse(rows[i].filter, &arena);
        if (!filter || scim_filter_matches(filter, user) != rows[i].matches)
            fail_msg("%s", rows[i].name);
    }
}

static void wrong_filters_are_refused(void **state)
{
    static const char *const rows[] = {
        "",
        "title",
        "title eq",
        "title is 'x'",
        "title eq 'x",
        "title eq 'x\\",
        "shoe pr",
        "title pr title pr",
        "title pr and",
        "(title pr",
        "not title pr",
        "active gt true",
        "name eq 'x'",
        "title[value pr]",
        "emails[title pr]",
        "emails[type[value pr]]",
        "emails[type pr].shoe pr",
        "name.givenName.x pr",
        "title eq '\\u0000'",
    };
    CLEANUP(arena_done) struct arena arena = {0};
    CLEANUP(strbuf_done) struct strbuf text = {0};

    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++)
        if (parse(rows[i], &arena))
            fail_msg("%s", rows[i]);
    strbuf_add_text(&text, "id pr");
    for (size_t count = 1; count <= SCIM_FILTER_TERMS_MAX; count++) {
        assert_int_equal(scim_filter_cost(parse(text.data, &arena)), count);
        strbuf_add_text(&text, " or id pr");
    }
    assert_null(parse(text.data, &arena));
    strbuf_clear(&text);
    strbuf_printf(&text, "%*s", SCIM_FILTER_SIZE_MAX + 1, "id pr");
    assert_null(parse(text.data, &arena));
    assert_non_null(parse(text.data + 1, &arena));
}

static void an_index_serves_only_required_values(void **state)
{
    static const struct {
        const char *filter, *required;
    } rows[] = {
        {"title pr and emails eq 'a'", "a"}, {"emails[type pr].value eq 'a'", "a"},
        {"title pr or emails eq 'a'", NULL}, {"not (emails eq 'a')", NULL},
        {"emails.type eq 'a'", NULL},        {"emails sw 'a'", NULL},
    };
    CLEANUP(arena_done) struct arena arena = {0};

    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        const struct scim_filter *filter = parse(rows[i].filter, &arena);
        if (!span_is(span_text(scim_filter_required(filter, "emails")), rows[i].required) ||
            !scim_filter_reads(filter, "emails") || scim_filter_reads(filter, "ims"))
            fail_msg("%s", rows[i].filter);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(filters_select_resources),
                                       cmocka_unit_test(wrong_filters_are_refused),
                                       cmocka_unit_test(an_index_serves_only_required_values)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
