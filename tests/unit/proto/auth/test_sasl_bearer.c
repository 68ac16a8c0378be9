/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/base64.h"
#include "base/util/cleanup.h"
#include "proto/auth/sasl_bearer.h"
#include "proto/auth/sasl_exchange.h"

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

#define TEXT(literal)  {(literal), sizeof(literal) - 1}
#define OAUTH(authzid) TEXT("n," authzid ",\001auth=Bearer t\001\001")

static void token_decides_who_signs_in(void **state)
{
    static const struct {
        const char *mechanism;
        struct span initial;
        const char *user; /* of the token; NULL: it has expired */
        enum sasl_condition want;
    } rows[] = {
        {"OAUTHBEARER", OAUTH(""), "alice@demo.example", SASL_CONDITION_NONE},
        {"OAUTHBEARER", OAUTH("a=Alice@demo.example"), "alice@demo.example",
         SASL_CONDITION_NONE},
        {"OAUTHBEARER", OAUTH("a=bob"), "alice@demo.example", SASL_CONDITION_INVALID_AUTHZID},
        {"OAUTHBEARER", OAUTH(""), "alice@other.example", SASL_CONDITION_NOT_AUTHORIZED},
        {"OAUTHBEARER", OAUTH(""), NULL, SASL_CONDITION_CREDENTIALS_EXPIRED},
        {"CISCO-VTG-TOKEN", TEXT("userid=alice\0token=t"), "alice@demo.example",
         SASL_CONDITION_NONE},
        {"CISCO-VTG-TOKEN", TEXT("userid=alice\0token=t"), NULL,
         SASL_CONDITION_CREDENTIALS_EXPIRED},
    };
    const struct sasl_exchange_offer offer = {
        .domain = SPAN("demo.example"), .is_tls = true, .has_oauth = true, .has_vtg = true};
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct sasl_exchange x;
        CLEANUP(strbuf_done) struct strbuf text = {0};
        base64_encode(&text, rows[i].initial);
        sasl_exchange_init(&x, &offer);
        assert_int_equal(
            sasl_exchange_begin(&x, span_text(rows[i].mechanism), strbuf_span(&text)),
            SASL_EXCHANGE_NEED_BEARER);
        assert_string_equal(x.password.data, "t");
        assert_int_equal(sasl_exchange_verdict(&x, x.request_id, SASL_EXCHANGE_RIGHT),
                         SASL_EXCHANGE_WAIT);
        enum sasl_exchange_action action = sasl_exchange_bearer(
            &x, x.request_id, rows[i].user ? SASL_EXCHANGE_RIGHT : SASL_EXCHANGE_EXPIRED,
            span_text(rows[i].user), NULL);
        assert_int_equal(action == SASL_EXCHANGE_CHALLENGE, !rows[i].user && !x.is_vtg);
        if (action == SASL_EXCHANGE_CHALLENGE)
            action = sasl_exchange_respond(&x, SPAN("AQ=="));
        assert_int_equal(x.condition, rows[i].want);
        assert_int_equal(action, rows[i].want ? SASL_EXCHANGE_FAILURE : SASL_EXCHANGE_SUCCESS);
        assert_true(rows[i].want || span_is(x.user, "alice"));
        assert_false(x.is_guess);
        sasl_exchange_done(&x);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(initial_responses),
                                       cmocka_unit_test(token_decides_who_signs_in)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
