/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "proto/http/static_file.h"

static const struct static_file files[] = {
    {"/", "text/html", "W/\"1\"", {"page", 4}, {"gz", 2}},
    {0},
};

static const struct response_case {
    const char *name, *method, *field, *value;
    int status;
    const char *body, *length;
} cases[] = {
    {"plain", "GET", "accept", "*/*", 200, "page", "4"},
    {"gzip first", "GET", "accept-encoding", "gzip, br", 200, "gz", "2"},
    {"gzip last", "GET", "accept-encoding", "br, gzip", 200, "gz", "2"},
    {"gzip refused", "GET", "accept-encoding", "gzip;q=0", 200, "page", "4"},
    {"another coding", "GET", "accept-encoding", "x-gzip,", 200, "page", "4"},
    {"HEAD", "HEAD", "accept", "*/*", 200, "", "4"},
    {"cached", "GET", "if-none-match", "W/\"1\"", 304, "", "4"},
    {"changed", "GET", "if-none-match", "W/\"0\"", 200, "page", "4"},
};

static void check_head(struct http_exchange *x, int status, const struct http_msg_field *fields,
                       size_t count)
{
    const struct response_case *t = x->user;
    struct http_msg head = {0};
    for (size_t i = 0; i < count; i++)
        assert_int_equal(http_msg_add(&head, fields[i].name, fields[i].value), 0);
    assert_int_equal(status, t->status);
    assert_true(span_is(http_msg_find(&head, "content-length"), t->length));
    assert_true(span_is(http_msg_find(&head, "content-security-policy"), "sandbox"));
    assert_int_equal(http_msg_count(&head, "content-encoding"), strcmp(t->body, "gz") == 0);
    http_msg_done(&head);
}

static void response_case_holds(void **state)
{
    const struct response_case *t = *state;
    const struct http_exchange_ops ops = {.head = check_head};
    struct http_exchange x = {
        .request = {.method = span_text(t->method)}, .ops = &ops, .user = *state};
    assert_int_equal(http_msg_add(&x.request, span_text(t->field), span_text(t->value)), 0);
    assert_null(static_file_find(files, SPAN("/missing")));
    const struct span body =
        static_file_begin(&x, static_file_find(files, SPAN("/")), SPAN("sandbox"));
    assert_true(x.is_head_sent);
    assert_true(span_is(body, t->body));
    http_msg_done(&x.request);
}

int main(void)
{
    struct CMUnitTest tests[COUNT_OF(cases)];
    for (size_t i = 0; i < COUNT_OF(cases); i++)
        tests[i] = (struct CMUnitTest){.name = cases[i].name,
                                       .test_func = response_case_holds,
                                       .initial_state = (void *)&cases[i]};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
