/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "proto/http/http_params.h"

static void parameters_are_found(void **state)
{
    static const struct {
        const char *form, *value;
        int rc;
    } rows[] = {
        {"a=1&name=x&b=2", "x", 1},
        {"name=a+b%2Bc%c3%a9", "a b+c\xc3\xa9", 1},
        {"name", "", 1},
        {"name=a=b", "a=b", 1},
        {"names=1&xname=2", NULL, 0},
        {"", NULL, 0},
        {"name=1&name=1", NULL, ERR_INVALID},
        {"name=%2", NULL, ERR_INVALID},
        {"name=%zz", NULL, ERR_INVALID},
        {"name=%00", NULL, ERR_INVALID},
        {"name=%ff", NULL, ERR_INVALID},
    };
    CLEANUP(arena_done) struct arena arena = {0};
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct span value;
        assert_int_equal(http_params_find(span_text(rows[i].form), "name", &arena, &value),
                         rows[i].rc);
        if (rows[i].value)
            assert_string_equal(value.ptr, rows[i].value);
        else
            assert_true(span_is_none(value));
    }
}

static void encoding_round_trips(void **state)
{
    CLEANUP(arena_done) struct arena arena = {0};
    CLEANUP(strbuf_done) struct strbuf out = {0};
    (void)state;
    http_params_encode(&out, SPAN("a b/+\xc3\xa9~"));
    assert_string_equal(out.data, "a%20b%2F%2B%C3%A9~");
    assert_string_equal(http_params_decode(strbuf_span(&out), &arena).ptr, "a b/+\xc3\xa9~");
    assert_string_equal(http_params_decode(SPAN("a+b"), &arena).ptr, "a+b");
    strbuf_clear(&out);
    http_params_origin(&out, "https", "::1", 8443);
    assert_string_equal(out.data, "https://[::1]:8443");
}

static void authorization_is_read(void **state)
{
    static const struct {
        const char *header, *user, *secret;
        enum http_params_scheme scheme;
    } rows[] = {
        {"Basic YTpiOmM=", "a", "b:c", HTTP_PARAMS_BASIC},
        {"basic  YTo= ", "a", "", HTTP_PARAMS_BASIC},
        {"Basic YTrp", "a", "\xc3\xa9", HTTP_PARAMS_BASIC}, /* ISO 8859-1 */
        {"BEARER x.y", NULL, "x.y", HTTP_PARAMS_BEARER},
        {"Basic YQ==", NULL, NULL, HTTP_PARAMS_NONE}, /* no colon */
        {"Basic YToA", NULL, NULL, HTTP_PARAMS_NONE}, /* NUL */
        {"Basic !", NULL, NULL, HTTP_PARAMS_NONE},
        {"Bearer ", NULL, NULL, HTTP_PARAMS_NONE},
        {"Bearerx", NULL, NULL, HTTP_PARAMS_NONE},
        {NULL, NULL, NULL, HTTP_PARAMS_NONE},
    };
    CLEANUP(arena_done) struct arena arena = {0};
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        const struct http_params_authorization got =
            http_params_authorization_parse(span_text(rows[i].header), &arena);
        assert_int_equal(got.scheme, rows[i].scheme);
        assert_true(span_is(got.user, rows[i].user) && span_is(got.secret, rows[i].secret));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(parameters_are_found),
        cmocka_unit_test(encoding_round_trips),
        cmocka_unit_test(authorization_is_read),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
