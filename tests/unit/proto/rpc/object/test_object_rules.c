/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "proto/rpc/object/kinds_directory.h"
#include "proto/rpc/object/object_rules.h"
#include "proto/rpc/rpc_message.h"

static void formats(void **state)
{
    (void)state;
    static const struct {
        enum object_format format;
        const char *text;
        bool is_valid;
    } rows[] = {
        {OBJECT_FORMAT_HOST, "cucm", true},
        {OBJECT_FORMAT_HOST, "cucm-1.Example.com", true},
        {OBJECT_FORMAT_HOST, "192.0.2.1", true},
        {OBJECT_FORMAT_HOST, "2001:db8::1", true},
        {OBJECT_FORMAT_HOST, "192.0.2.300", false},
        {OBJECT_FORMAT_HOST, "host:8443", false},
        {OBJECT_FORMAT_HOST, "a..b", false},
        {OBJECT_FORMAT_HOST, "-a.b", false},
        {OBJECT_FORMAT_HOST, "a/b", false},
        {OBJECT_FORMAT_DOMAIN,
         "b\xc3\xbc"
         "cher.example",
         true},
        {OBJECT_FORMAT_MAIL, "o'brien@example.com", true},
        {OBJECT_FORMAT_MAIL, "@example.com", false},
        {OBJECT_FORMAT_MAIL, "erin", false},
        {OBJECT_FORMAT_HOSTS, "db1.example.com, ::1,192.0.2.1,db4", true},
        {OBJECT_FORMAT_HOSTS, "a,b,c,d,e", false},
        {OBJECT_FORMAT_HOSTS, "a,", false},
        {OBJECT_FORMAT_HOSTS, "a,/run/postgresql", false},
        {OBJECT_FORMAT_IMAGE, "data:image/svg+xml;base64,PHN2Zy8+", true},
        {OBJECT_FORMAT_IMAGE, "data:image/jpeg;base64,/9j/", true},
        {OBJECT_FORMAT_IMAGE, "data:text/html;base64,PHN2Zy8+", false},
        {OBJECT_FORMAT_IMAGE, "data:image/png;base64,AAAA", false},
        {OBJECT_FORMAT_IMAGE, "https://a.test/logo.png", false},
        {OBJECT_FORMAT_URI, "ldaps://[::1]:636", true},
        {OBJECT_FORMAT_URI, "ldap.example.com", false},
        {OBJECT_FORMAT_TEXT, "<&\"'>", true},
        {OBJECT_FORMAT_TEXT, "two\nlines", false},
        {OBJECT_FORMAT_TEXT, "\x1b[2J", false},
        {OBJECT_FORMAT_TEXT, "\xef\xbf\xbe", false},
    };
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        CLEANUP(arena_done) struct arena arena = {0};
        const struct object_field field = {"description", .format = rows[i].format};
        struct object_kind kind = kinds_directory_template;
        struct object_error error;
        kind.fields = &field;
        kind.field_count = 1;
        Admin__FeatureGroupTemplate *object = object_rules_new(&kind, &arena);
        object->name = arena_text(&arena, SPAN("t"));
        object->description = arena_text(&arena, span_text(rows[i].text));
        if (object_rules_check(&kind, object, &arena, &error) != rows[i].is_valid)
            fail_msg("%s", rows[i].text);
    }
}

static void choices_get_their_spelling_and_defaults_apply(void **state)
{
    (void)state;
    CLEANUP(arena_done) struct arena arena = {0};
    struct object_error error;
    Admin__Domain *domain = object_rules_new(&kinds_directory_domain, &arena);
    assert_string_equal(domain->authentication, "local");
    assert_false(object_rules_check(&kinds_directory_domain, domain, &arena, &error));
    domain->name = arena_text(&arena, SPAN("Corp.Example"));
    domain->authentication = arena_text(&arena, SPAN("LDAP"));
    assert_true(object_rules_check(&kinds_directory_domain, domain, &arena, &error));
    assert_string_equal(domain->name, "corp.example");
    assert_string_equal(domain->authentication, "ldap");
    domain->authentication = arena_text(&arena, SPAN("lda"));
    assert_false(object_rules_check(&kinds_directory_domain, domain, &arena, &error));
    assert_string_equal(error.text, "authentication must be one of local|ldap, not \"lda\"");
}

static void a_mask_names_only_what_may_change(void **state)
{
    (void)state;
    static const struct {
        const char *field;
        bool is_allowed;
    } rows[] = {{"title", true},    {"name", true},
                {"address", true},  {"feature_group_template", false},
                {"ldap_id", false}, {"version", false},
                {"nonsense", false}};
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        CLEANUP(arena_done) struct arena arena = {0};
        Admin__EndUser *to = object_rules_new(&kinds_directory_user, &arena);
        Admin__EndUser *from = rpc_message_new(&arena, kinds_directory_user.type);
        char *field = arena_text(&arena, span_text(rows[i].field));
        struct object_error error;
        from->address = from->feature_group_template = field;
        assert_int_equal(
            object_rules_merge(&kinds_directory_user, to, from, &field, 1, false, &error),
            rows[i].is_allowed);
        assert_true(to->im_enabled);
    }
}

static const struct object_kind *kind_with_noun(const char *noun)
{
    size_t i = 0;
    while (!object_kind_at(i)->noun || strcmp(object_kind_at(i)->noun, noun) != 0)
        i++;
    return object_kind_at(i);
}

static void a_new_destination_reuses_the_stored_secret(void **state)
{
    (void)state;
    static const struct {
        const char *noun, *secret, *field, *before[2], *after[2];
        bool is_new;
    } rows[] = {
        {"ldap", "bind_password", "servers", {"a"}, {"b"}, true},
        {"ldap", "bind_password", "servers", {"a"}, {"a", "b"}, true},
        {"ldap", "bind_password", "servers", {"a", "b"}, {"b", "a"}, false},
        {"ldap", "bind_password", "servers", {"a", "b"}, {"b"}, false},
        {"ldap", "bind_password", "plaintext", {"false"}, {"true"}, true},
        {"ldap", "bind_password", "plaintext", {"true"}, {"false"}, false},
        {"ldap", "bind_password", "search_base", {"dc=a"}, {"dc=b"}, false},
        {"ldapauth", "bind_password", "servers", {NULL}, {"a"}, true},
        {"ldapauth", "bind_password", "servers", {"a"}, {NULL}, false},
        {"ldapauth", "bind_password", "plaintext", {"false"}, {"true"}, true},
        {"calendar", "password", "url", {"https://a"}, {"https://b"}, true},
        {"calendar", "password", "url", {"https://a"}, {"https://a"}, false},
        {"calendar", "client_secret", "token_url", {NULL}, {"https://b"}, true},
        {"telephony", "axl_password", "address", {"a"}, {"b"}, true},
        {"telephony", "axl_password", "port", {"8443"}, {"443"}, true},
        {"proxy", "password", "host", {NULL}, {"a"}, true},
        {"proxy", "password", "port", {"1"}, {"2"}, false},
        {"idp", "client_secret", "issuer", {"https://a"}, {"https://b"}, true},
        {"push-app", "key", "url", {NULL}, {"https://b"}, true},
    };
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        CLEANUP(arena_done) struct arena arena = {0};
        const struct object_kind *kind = kind_with_noun(rows[i].noun);
        void *former = object_rules_new(kind, &arena), *object = object_rules_new(kind, &arena);
        char *fields[] = {arena_text(&arena, span_text(rows[i].field)),
                          arena_text(&arena, span_text(rows[i].secret))};
        struct object_error e;
        for (size_t k = 0; k < 2 && rows[i].before[k]; k++)
            assert_true(object_value_parse(former, fields[0], span_text(rows[i].before[k]),
                                           &arena, &e));
        for (size_t k = 0; k < 2 && rows[i].after[k]; k++)
            assert_true(
                object_value_parse(object, fields[0], span_text(rows[i].after[k]), &arena, &e));
        /* Without a stored secret; with one; and with the same one given again. */
        struct object_rules_reuse r = {.secret_names = ""};
        assert_false(object_rules_reuses_secret(kind, former, object, fields, 1, &arena, &r));
        assert_true(object_value_parse(former, fields[1], SPAN("secret"), &arena, &e));
        object_value_copy(object, former, fields[1]);
        assert_int_equal(
            object_rules_reuses_secret(kind, former, object, fields, 1, &arena, &r),
            rows[i].is_new);
        assert_string_equal(r.secret_names, rows[i].is_new ? rows[i].secret : "");
        assert_false(object_rules_reuses_secret(kind, former, object, fields, 2, &arena, &r));
    }
}

static void only_admins_change_destinations(void **state)
{
    (void)state;
    for (size_t n = 0; object_kind_at(n); n++) {
        const struct object_kind *kind = object_kind_at(n);
        for (size_t i = 0; i < kind->field_count; i++)
            if ((kind->fields[i].flags & OBJECT_DESTINATION) &&
                kind->write_role != RPC_ROLE_ADMIN)
                fail_msg("%s of %s", kind->fields[i].name, kind->title);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(formats),
        cmocka_unit_test(a_new_destination_reuses_the_stored_secret),
        cmocka_unit_test(only_admins_change_destinations),
        cmocka_unit_test(choices_get_their_spelling_and_defaults_apply),
        cmocka_unit_test(a_mask_names_only_what_may_change),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
