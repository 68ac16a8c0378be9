/* SPDX-License-Identifier: Apache-2.0 */
/* hashed_token.h: what a client makes of the token itself, we make of its hash. */
#include "tests/support/unit.h"

#include <openssl/hmac.h>

#include "base/util/base64.h"
#include "base/util/err.h"
#include "base/util/strbuf.h"
#include "proto/auth/sasl_exchange.h"

/* As the draft says it, with the token as the key. */
static void client_hash(const char *token, const char *who, const char *binding,
                        uint8_t out[HASHED_TOKEN_KEY_SIZE])
{
    struct strbuf text = {0};
    strbuf_add_text(&text, who);
    strbuf_add_text(&text, binding);
    HMAC(EVP_sha256(), token, (int)strlen(token), (const unsigned char *)text.data, text.size,
         out, NULL);
    strbuf_done(&text);
}

static void the_hash_answers_for_the_token(void **state)
{
    static const char *const bindings[] = {"", "EXPORTED"};
    const uint8_t random[HASHED_TOKEN_RANDOM_SIZE] = {1, 2, 3, 255};
    char token[HASHED_TOKEN_TEXT_SIZE], other[HASHED_TOKEN_TEXT_SIZE];
    uint8_t key[HASHED_TOKEN_KEY_SIZE], wrong[HASHED_TOKEN_KEY_SIZE],
        proof[HASHED_TOKEN_KEY_SIZE], answer[HASHED_TOKEN_KEY_SIZE];
    (void)state;
    hashed_token_make((const uint8_t[HASHED_TOKEN_RANDOM_SIZE]){1}, other, wrong);
    hashed_token_make(random, token, key);
    assert_int_equal(strlen(token), HASHED_TOKEN_TEXT_SIZE - 1);
    assert_string_not_equal(token, other);
    for (size_t i = 0; i < COUNT_OF(bindings); i++) {
        client_hash(token, "Initiator", bindings[i], proof);
        assert_true(hashed_token_matches(key, span_text(bindings[i]), proof));
        assert_false(hashed_token_matches(wrong, span_text(bindings[i]), proof));
        assert_false(hashed_token_matches(key, SPAN("another"), proof));
        client_hash(token, "Responder", bindings[i], proof);
        assert_false(hashed_token_matches(key, span_text(bindings[i]), proof));
        hashed_token_answer(key, span_text(bindings[i]), answer);
        assert_memory_equal(answer, proof, sizeof(proof));
    }
}

#define PROOF "0123456789abcdef0123456789abcdef"
static const struct message_case {
    const char *name;
    const char *bytes;
    size_t size;
    int want;
} messages[] = {
    {"name and proof", "alice\0" PROOF, 38, 0},
    {"NUL in the proof", "a\0" PROOF, 34, 0},
    {"proof too short", "alice\0" PROOF, 37, ERR_INVALID},
    {"proof too long", "alice\0" PROOF "0", 39, ERR_INVALID},
    {"no name", "\0" PROOF, 33, ERR_INVALID},
    {"no NUL", PROOF, 32, ERR_INVALID},
    {"nothing", "", 0, ERR_INVALID},
};

static void message_case_holds(void **state)
{
    const struct message_case *t = *state;
    struct span user = SPAN("none"), proof = SPAN("none");
    assert_int_equal(hashed_token_parse(span_of(t->bytes, t->size), &user, &proof), t->want);
    if (t->want == 0) {
        assert_int_equal(proof.size, HASHED_TOKEN_KEY_SIZE);
        assert_true(span_is(user, t->bytes));
    } else {
        assert_true(span_is(user, "none"));
    }
}

static void names_and_kinds(void **state)
{
    (void)state;
    for (int kind = 1; kind <= HASHED_TOKEN_KINDS; kind++)
        assert_int_equal(
            hashed_token_find(span_text(hashed_token_name((enum hashed_token_kind)kind))),
            kind);
    assert_int_equal(hashed_token_find(SPAN("HT-SHA-256-UNIQ")), 0);
    assert_int_equal(hashed_token_find(SPAN("")), 0);
}

/* ---- In a sign-in ------------------------------------------------------------------------ */
static struct sasl_exchange_offer full_offer(void)
{
    struct sasl_exchange_offer offer = {
        .domain = SPAN("demo.example"), .is_tls = true, .has_plain = true};
    (void)channel_binding_put(&offer.bindings, CHANNEL_BINDING_TLS_EXPORTER, SPAN("EXPORTED"));
    (void)channel_binding_put(&offer.bindings, CHANNEL_BINDING_TLS_SERVER_END_POINT,
                              SPAN("ENDPOINT"));
    return offer;
}

static const uint8_t token_key[HASHED_TOKEN_KEY_SIZE] = {7, 8, 9};

/* What the client with that key says. */
static enum sasl_exchange_action begin_token(struct sasl_exchange *x, const char *mechanism,
                                             const char *name, const char *binding)
{
    struct strbuf message = {0}, text = {0}, output = {0};
    uint8_t proof[HASHED_TOKEN_KEY_SIZE];
    strbuf_printf(&output, "Initiator%s", binding);
    HMAC(EVP_sha256(), token_key, sizeof(token_key), (const unsigned char *)output.data,
         output.size, proof, NULL);
    strbuf_add_text(&message, name);
    strbuf_add_byte(&message, '\0');
    strbuf_add(&message, span_of(proof, sizeof(proof)));
    base64_encode(&text, strbuf_span(&message));
    const enum sasl_exchange_action action =
        sasl_exchange_begin_token(x, span_text(mechanism), strbuf_span(&text));
    strbuf_done(&message);
    strbuf_done(&text);
    strbuf_done(&output);
    return action;
}

static void a_token_is_bound_as_its_mechanism_says(void **state)
{
    static const struct {
        const char *mechanism, *binding;
        bool is_proved;
    } ways[] = {{"HT-SHA-256-NONE", "", true},
                {"HT-SHA-256-EXPR", "EXPORTED", true},
                {"HT-SHA-256-ENDP", "ENDPOINT", true},
                {"HT-SHA-256-EXPR", "ENDPOINT", false},
                {"HT-SHA-256-ENDP", "", false}};
    (void)state;
    for (size_t i = 0; i < COUNT_OF(ways); i++) {
        const struct sasl_exchange_offer offer = full_offer();
        struct sasl_exchange x;
        struct strbuf answer = {0};
        sasl_exchange_init(&x, &offer);
        assert_int_equal(begin_token(&x, ways[i].mechanism, "Alice", ways[i].binding),
                         SASL_EXCHANGE_NEED_TOKEN);
        assert_true(span_is(x.user, "alice"));
        assert_int_equal(sasl_exchange_proves(&x, token_key), ways[i].is_proved);
        assert_int_equal(sasl_exchange_verdict(&x, x.request_id, SASL_EXCHANGE_RIGHT),
                         SASL_EXCHANGE_WAIT);
        assert_int_equal(
            sasl_exchange_token(&x, x.request_id - 1, SASL_EXCHANGE_RIGHT, token_key),
            SASL_EXCHANGE_WAIT);
        assert_int_equal(sasl_exchange_token(&x, x.request_id, SASL_EXCHANGE_RIGHT, token_key),
                         SASL_EXCHANGE_SUCCESS);
        assert_int_equal(base64_decode(&answer, strbuf_span(&x.output)), 0);
        assert_int_equal(answer.size, HASHED_TOKEN_KEY_SIZE);
        strbuf_done(&answer);
        sasl_exchange_done(&x);
    }
}

static void what_a_token_does_not_do(void **state)
{
    static const struct {
        enum sasl_exchange_verdict verdict;
        enum sasl_condition want;
    } verdicts[] = {{SASL_EXCHANGE_WRONG, SASL_CONDITION_NOT_AUTHORIZED},
                    {SASL_EXCHANGE_EXPIRED, SASL_CONDITION_CREDENTIALS_EXPIRED},
                    {SASL_EXCHANGE_UNAVAILABLE, SASL_CONDITION_TEMPORARY_AUTH_FAILURE}};
    (void)state;
    struct sasl_exchange_offer offer = full_offer();
    struct sasl_exchange x;
    offer.bindings.of[CHANNEL_BINDING_TLS_EXPORTER].size = 0;
    sasl_exchange_init(&x, &offer);
    assert_int_equal(x.token_count, 2);
    for (size_t i = 0; i < COUNT_OF(verdicts); i++) {
        (void)begin_token(&x, "HT-SHA-256-NONE", "alice", "");
        assert_int_equal(sasl_exchange_token(&x, x.request_id, verdicts[i].verdict, NULL),
                         SASL_EXCHANGE_FAILURE);
        assert_int_equal(x.condition, verdicts[i].want);
        assert_false(x.is_guess);
    }
    (void)begin_token(&x, "HT-SHA-256-EXPR", "alice", "");
    assert_int_equal(x.condition, SASL_CONDITION_INVALID_MECHANISM); /* TLS 1.2 */
    (void)begin_token(&x, "PLAIN", "alice", "");
    assert_int_equal(x.condition, SASL_CONDITION_INVALID_MECHANISM);
    (void)sasl_exchange_begin(&x, SPAN("HT-SHA-256-NONE"), SPAN("AA=="));
    assert_int_equal(x.condition, SASL_CONDITION_INVALID_MECHANISM); /* the old profile */
    sasl_exchange_done(&x);
}

/* XEP-0388, 2.1: the stream says who it is from. */
static void who_the_stream_is_from(void **state)
{
    static const struct {
        const char *from;
        enum sasl_exchange_action want;
    } streams[] = {{"", SASL_EXCHANGE_NEED_PLAIN_CHECK},
                   {"Alice@demo.example", SASL_EXCHANGE_NEED_PLAIN_CHECK},
                   {"alice@demo.example/phone", SASL_EXCHANGE_NEED_PLAIN_CHECK},
                   {"bob@demo.example", SASL_EXCHANGE_FAILURE},
                   {"demo.example", SASL_EXCHANGE_FAILURE},
                   {"@", SASL_EXCHANGE_FAILURE}};
    const struct certificate_identity alice = {.users = {SPAN("alice@demo.example")},
                                               .count = 1};
    (void)state;
    for (size_t i = 0; i < COUNT_OF(streams); i++) {
        struct sasl_exchange_offer offer = full_offer();
        offer.certificate = &alice;
        struct sasl_exchange x;
        sasl_exchange_init(&x, &offer);
        sasl_exchange_expect(&x, span_text(streams[i].from));
        if (sasl_exchange_begin(&x, SPAN("PLAIN"), SPAN("AGFsaWNlAHB3")) != streams[i].want)
            fail_msg("'%s'", streams[i].from);
        sasl_exchange_done(&x);

        const bool is_right = streams[i].want != SASL_EXCHANGE_FAILURE;
        sasl_exchange_init(&x, &offer);
        sasl_exchange_expect(&x, span_text(streams[i].from));
        assert_int_equal(sasl_exchange_begin(&x, SPAN("EXTERNAL"), SPAN("=")),
                         is_right ? SASL_EXCHANGE_NEED_EXTERNAL : SASL_EXCHANGE_FAILURE);
        assert_int_equal(x.condition,
                         is_right ? SASL_CONDITION_NONE : SASL_CONDITION_INVALID_AUTHZID);
        sasl_exchange_done(&x);
    }
}

int main(void)
{
    struct CMUnitTest tests[COUNT_OF(messages) + 5] = {
        cmocka_unit_test(the_hash_answers_for_the_token),
        cmocka_unit_test(names_and_kinds),
        cmocka_unit_test(a_token_is_bound_as_its_mechanism_says),
        cmocka_unit_test(what_a_token_does_not_do),
        cmocka_unit_test(who_the_stream_is_from),
    };
    for (size_t i = 0; i < COUNT_OF(messages); i++)
        tests[i + 5] = (struct CMUnitTest){.name = messages[i].name,
                                           .test_func = message_case_holds,
                                           .initial_state = (void *)&messages[i]};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
