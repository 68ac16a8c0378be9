/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "cluster/pki/join_token.h"

#define GOOD                                                                                   \
    "pj1000g40r40m30e209185gr38e1w8124gk2gahc5rr34d1p70x3rfj0ca2adj7b1mqn2wwnpzczm71y8mpzn30"

static struct join_token sample(void)
{
    struct join_token token;
    for (size_t i = 0; i < sizeof(token.fingerprint); i++)
        token.fingerprint[i] = (uint8_t)i;
    for (size_t i = 0; i < sizeof(token.secret); i++)
        token.secret[i] = (uint8_t)(0x20 + 0x11 * i);
    return token;
}

static void token_is_one_word_and_reads_back(void **state)
{
    (void)state;
    const struct join_token token = sample();
    struct join_token again;
    CLEANUP(strbuf_wipe) struct strbuf text = {0};
    CLEANUP(strbuf_done) struct strbuf why = {0};
    join_token_format(&token, &text);
    assert_string_equal(text.data, GOOD);
    assert_int_equal(text.size, JOIN_TOKEN_TEXT_SIZE);
    assert_int_equal(join_token_parse(strbuf_span(&text), &again, &why), 0);
    assert_memory_equal(&token, &again, sizeof(token));

    strbuf_add_text(&text, "\r\n ");
    for (size_t i = 0; i < text.size; i++) { /* as a person might copy it */
        if (text.data[i] == '0')
            text.data[i] = 'O';
        if (text.data[i] == 'a')
            text.data[i] = 'A';
    }
    assert_int_equal(join_token_parse(strbuf_span(&text), &again, &why), 0);
    assert_memory_equal(&token, &again, sizeof(token));
    join_token_done(&again);
    assert_int_equal(again.secret[3], 0);
}

static const struct parse_case {
    const char *text;
    const char *why;
} cases[] = {
    {"", "the token is empty"},
    {" \n", "the token is empty"},
    {"pj", "not a join token: a token starts with pj1"},
    {"eyJhbGciOi", "not a join token: a token starts with pj1"},
    {"pj2000", "the token is from another version of presenced"},
    {"pj1", "the token has 3 characters instead of 87: copy all of it"},
};

static void refusal_says_what_is_wrong(void **state)
{
    (void)state;
    struct join_token token;
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        CLEANUP(strbuf_done) struct strbuf why = {0};
        assert_int_equal(join_token_parse(span_text(cases[i].text), &token, &why), ERR_INVALID);
        assert_string_equal(why.data, cases[i].why);
    }
}

static void assert_refused(const struct strbuf *text, size_t at)
{
    struct join_token token;
    CLEANUP(strbuf_done) struct strbuf why = {0};
    if (join_token_parse(strbuf_span(text), &token, &why) != ERR_INVALID)
        fail_msg("an error at character %zu is not detected: %s", at, text->data);
    assert_true(why.size > 0);
}

/* Tries every wrong character at every position, and every swap of two neighbors. */
static void typing_errors_are_detected(void **state)
{
    (void)state;
    static const char letters[] = "0123456789abcdefghjkmnpqrstvwxyz-u\xff";
    const struct join_token token = sample();
    CLEANUP(strbuf_wipe) struct strbuf text = {0};
    join_token_format(&token, &text);
    for (size_t i = 0; i < text.size; i++) {
        const char right = text.data[i];
        for (const char *c = letters; *c; c++) {
            text.data[i] = *c;
            if (*c != right)
                assert_refused(&text, i);
        }
        text.data[i] = right;
        if (i + 1 == text.size || text.data[i + 1] == right)
            continue;
        text.data[i] = text.data[i + 1];
        text.data[i + 1] = right;
        assert_refused(&text, i);
        text.data[i + 1] = text.data[i];
        text.data[i] = right;
    }
}

static void the_stored_hash_is_sha256(void **state)
{
    (void)state;
    /* SHA-256 of 16 zero bytes */
    static const uint8_t zeroes[JOIN_TOKEN_SECRET_SIZE], expected[] = {0x37, 0x47, 0x08, 0xff};
    uint8_t hash[JOIN_TOKEN_HASH_SIZE];
    join_token_hash(zeroes, hash);
    assert_memory_equal(hash, expected, sizeof(expected));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(token_is_one_word_and_reads_back),
        cmocka_unit_test(refusal_says_what_is_wrong),
        cmocka_unit_test(typing_errors_are_detected),
        cmocka_unit_test(the_stored_hash_is_sha256),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
