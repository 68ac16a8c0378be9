/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/cleanup.h"
#include "proto/auth/sasl_bearer.h"

/* In the messages '|' stands for 0x01 and '~' for NUL. */
static const struct bearer_case {
    bool is_vtg;
    const char *message;
    const char *name, *token; /* NULL: malformed */
} cases[] = {
    {false, "n,a=user@example.com,|host=h|port=143|auth=Bearer abc==||", "user@example.com",
     "abc=="},
    {false, "n,,|auth=bearer  abc||", "", "abc"},
    {false, "y,a=a=2Cb=3D,|auth=Bearer t||", "a,b=", "t"},
    {false, "n,,|auth=||", "", ""},
    {false, "", NULL, NULL},
    {false, "|", NULL, NULL},
    {false, "n,,||", NULL, NULL},
    {false, "n,,|auth=Bearer t|", NULL, NULL},
    {false, "n,,|auth=Bearer t||x", NULL, NULL},
    {false, "n,,|auth=Basic dDp0||", NULL, NULL},
    {false, "n,,|auth=Bearer a|auth=Bearer b||", NULL, NULL},
    {false, "p=tls-exporter,,|auth=Bearer t||", NULL, NULL},
    {false, "n,user,|auth=Bearer t||", NULL, NULL},
    {false, "n,a=a=b,|auth=Bearer t||", NULL, NULL},
    {true, "userid=erin@example.com~token=a=b", "erin@example.com", "a=b"},
    {true, "", NULL, NULL},
    {true, "userid=erin", NULL, NULL},
    {true, "userid=~token=t", NULL, NULL},
    {true, "userid=erin~token=", NULL, NULL},
    {true, "token=t~userid=erin", NULL, NULL},
};

static void initial_responses(void **state)
{
    (void)state;
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        const struct bearer_case *t = &cases[i];
        CLEANUP(strbuf_done) struct strbuf message = {0};
        CLEANUP(strbuf_done) struct strbuf name = {0};
        struct span token = SPAN_NONE;
        for (const char *c = t->message; *c; c++)
            strbuf_add_byte(&message, (char)(*c == '|' ? 1 : *c * (*c != '~')));
        const int rc = (t->is_vtg ? sasl_bearer_vtg_parse : sasl_bearer_oauth_parse)(
            strbuf_span(&message), &name, &token);
        if ((rc == 0) != (t->name != NULL) ||
            (rc == 0 && (!span_is(strbuf_span(&name), t->name) || !span_is(token, t->token))))
            fail_msg("%s", t->message);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(initial_responses)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
