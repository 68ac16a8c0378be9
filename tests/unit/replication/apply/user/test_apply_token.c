/* SPDX-License-Identifier: Apache-2.0 */
/* FAST tokens: issuing, use, rotation and every cause of revocation. */
#include "tests/support/unit.h"

#include "replication/apply/apply_trim.h"
#include "replication/apply/user/apply_token.h"
#include "tests/support/store.h"

enum {
    DONE = STORE__RESULT__OUTCOME__DONE,
    NOT_FOUND = STORE__RESULT__OUTCOME__NOT_FOUND,
    REFUSED = STORE__RESULT__OUTCOME__REFUSED,
    MALFORMED = STORE__RESULT__OUTCOME__MALFORMED,
    DAY_S = 86400,
};

/* "5/3": indexes of the fresh and the current token of a client; "-" for none. */
static const char *token_state(struct store *s, const char *user, char agent)
{
    Store__TokenRow *row = NULL;
    struct strbuf out = {0};
    const int rc = read_token(store_view(s), span_text(user),
                              span_of(store_id(s, agent), KEYSPACE_AGENT_SIZE), &row);
    assert_true(rc >= 0);
    if (rc == 1) {
        strbuf_printf(&out, "%d/%d", row->fresh ? (int)row->fresh->index : 0,
                      row->current ? (int)row->current->index : 0);
        store__token_row__free_unpacked(row, NULL);
    } else {
        strbuf_add_byte(&out, '-');
    }
    const char *text = arena_copy(&s->arena, strbuf_span(&out)).ptr;
    strbuf_done(&out);
    return text;
}

static void the_former_token_is_good_until_the_new_one_is_used(void **state)
{
    (void)state;
    struct store s;
    store_populate(&s); /* entries 1 to 4 */
    assert_int_equal(store_token_put(&s, STORE_ALICE, 'p', 30).outcome, DONE);
    assert_string_equal(token_state(&s, STORE_ALICE, 'p'), "5/0");
    assert_int_equal(store_token_use(&s, STORE_ALICE, 'p', 5, 0, false).outcome, DONE);
    assert_string_equal(token_state(&s, STORE_ALICE, 'p'), "0/5");
    assert_int_equal(store_token_put(&s, STORE_ALICE, 'p', 30).outcome, DONE);
    assert_string_equal(token_state(&s, STORE_ALICE, 'p'), "7/5");
    assert_int_equal(store_token_use(&s, STORE_ALICE, 'p', 5, 0, false).outcome, DONE);
    assert_string_equal(token_state(&s, STORE_ALICE, 'p'), "7/5");
    /* replaces the unused token 7 */
    assert_int_equal(store_token_put(&s, STORE_ALICE, 'p', 30).outcome, DONE);
    assert_string_equal(token_state(&s, STORE_ALICE, 'p'), "9/5");
    assert_int_equal(store_token_use(&s, STORE_ALICE, 'p', 7, 0, false).outcome, NOT_FOUND);
    assert_int_equal(store_token_use(&s, STORE_ALICE, 'p', 9, 0, false).outcome, DONE);
    assert_string_equal(token_state(&s, STORE_ALICE, 'p'), "0/9");
    assert_int_equal(store_token_use(&s, STORE_ALICE, 'p', 5, 0, false).outcome, NOT_FOUND);
    assert_int_equal(store_token_use(&s, STORE_BOB, 'p', 9, 0, false).outcome, NOT_FOUND);
    assert_int_equal(store_token_use(&s, STORE_ALICE, 'q', 9, 0, false).outcome, NOT_FOUND);
    store_close(&s);
}

static void a_count_cannot_be_replayed(void **state)
{
    static const struct {
        uint64_t count;
        int outcome;
    } uses[] = {{3, DONE}, {3, REFUSED}, {2, REFUSED}, {4, DONE}, {0, DONE}, {4, REFUSED}};
    (void)state;
    struct store s;
    store_populate(&s);
    const uint64_t index = store_token_put(&s, STORE_ALICE, 'p', 30).index;
    for (size_t i = 0; i < COUNT_OF(uses); i++) {
        const Store__Result r =
            store_token_use(&s, STORE_ALICE, 'p', index, uses[i].count, false);
        if ((int)r.outcome != uses[i].outcome)
            fail_msg("use %zu: %d", i, (int)r.outcome);
        if ((int)r.outcome == REFUSED)
            assert_string_equal(r.reason, "replayed");
    }
    store_close(&s);
}

static void an_expired_token_is_refused_and_trimmed(void **state)
{
    (void)state;
    struct store s;
    store_populate(&s);
    const uint64_t index = store_token_put(&s, STORE_ALICE, 'p', 1).index;
    (void)store_token_put(&s, STORE_BOB, 'p', 3);
    s.stamp_us += 2ULL * DAY_S * STORE_SECOND_US;
    assert_string_equal(store_token_use(&s, STORE_ALICE, 'p', index, 0, false).reason,
                        "expired");
    for (int i = 0; i < APPLY_TRIM_EVERY; i++) /* enough entries for a trim */
        (void)store_block(&s, STORE_CAROL, "spam.example");
    assert_string_equal(token_state(&s, STORE_ALICE, 'p'), "-");
    assert_string_equal(token_state(&s, STORE_BOB, 'p'), "6/0");
    store_close(&s);
}

static void clients_per_user_are_limited(void **state)
{
    (void)state;
    struct store s;
    store_populate(&s);
    (void)store_token_put(&s, STORE_BOB, 'a', 30);
    for (int i = 0; i < APPLY_TOKEN_CLIENTS_MAX; i++)
        assert_int_equal(store_token_put(&s, STORE_ALICE, (char)('a' + i), 30).outcome, DONE);
    assert_string_not_equal(token_state(&s, STORE_ALICE, 'a'), "-");
    (void)store_token_put(&s, STORE_ALICE, 'a', 30); /* renews 'a', evicts nothing */
    assert_string_not_equal(token_state(&s, STORE_ALICE, 'b'), "-");
    (void)store_token_put(&s, STORE_ALICE, 'z', 30);
    assert_string_equal(token_state(&s, STORE_ALICE, 'b'), "-");
    assert_string_not_equal(token_state(&s, STORE_ALICE, 'a'), "-");
    assert_string_not_equal(token_state(&s, STORE_ALICE, 'c'), "-");
    assert_string_not_equal(token_state(&s, STORE_BOB, 'a'), "-");
    store_close(&s);
}

static Store__Result replace_user(struct store *s, bool is_disabled, bool has_verifier)
{
    Store__Verifier v = STORE__VERIFIER__INIT;
    Store__Verifier *verifiers[] = {&v};
    Store__UserPut c = STORE__USER_PUT__INIT;
    v.kind = STORE__VERIFIER__KIND__SCRAM_SHA_256;
    v.salt = v.stored_key = v.server_key = store_bytes("other");
    v.iterations = 4096;
    c.mode = STORE__USER_PUT__MODE__REPLACE;
    c.user = store_text(s, STORE_ALICE);
    c.verifiers = verifiers;
    c.n_verifiers = has_verifier;
    c.is_disabled = is_disabled;
    return store_apply(s, STORE_COMMAND(USER_PUT, user_put, &c));
}

static void new_password(struct store *s)
{
    assert_int_equal(replace_user(s, false, true).outcome, DONE);
}

static void account_disabled(struct store *s)
{
    assert_int_equal(replace_user(s, true, false).outcome, DONE);
}

static void account_removed(struct store *s)
{
    assert_int_equal(store_remove(s, STORE_ALICE).outcome, DONE);
}

static void tokens_revoked(struct store *s)
{
    Store__TokensRevoke c = STORE__TOKENS_REVOKE__INIT;
    c.user = store_text(s, STORE_ALICE);
    assert_int_equal(store_apply(s, STORE_COMMAND(TOKENS_REVOKE, tokens_revoke, &c)).outcome,
                     DONE);
}

static void client_gave_up(struct store *s)
{
    assert_int_equal(store_token_use(s, STORE_ALICE, 'p', 5, 0, true).outcome, DONE);
    assert_int_equal(store_token_use(s, STORE_ALICE, 'q', 6, 0, true).outcome, DONE);
}

static const struct token_end {
    const char *name;
    void (*happens)(struct store *s);
} ends[] = {
    {"new password", new_password},
    {"account disabled", account_disabled},
    {"account removed", account_removed},
    {"tokens revoked", tokens_revoked},
    {"invalidated by the client", client_gave_up},
};

static void tokens_are_revoked(void **state)
{
    const struct token_end *t = *state;
    struct store s;
    store_populate(&s);
    (void)store_token_put(&s, STORE_ALICE, 'p', 30);
    (void)store_token_put(&s, STORE_ALICE, 'q', 30);
    (void)store_token_put(&s, STORE_BOB, 'p', 30);
    t->happens(&s);
    assert_string_equal(token_state(&s, STORE_ALICE, 'p'), "-");
    assert_string_equal(token_state(&s, STORE_ALICE, 'q'), "-");
    assert_string_equal(token_state(&s, STORE_BOB, 'p'), "7/0");
    store_close(&s);
}

static void invalid_token_requests_are_refused(void **state)
{
    (void)state;
    struct store s;
    store_populate(&s);
    Store__TokenPut c = STORE__TOKEN_PUT__INIT;
    c.user = store_text(&s, STORE_ALICE);
    c.agent = store_bytes(store_id(&s, 'p'));
    c.mechanism = STORE__TOKEN_MECHANISM__HT_SHA_256_EXPR;
    c.key = store_bytes("0123456789abcdef0123456789abcdef");
    c.expires_us = s.stamp_us + STORE_SECOND_US;
    c.credentials_index = 1; /* alice's is 2 */
    const Store__Command *put = STORE_COMMAND(TOKEN_PUT, token_put, &c);
    assert_string_equal(store_apply(&s, put).reason, "credentials-changed");
    c.credentials_index = 2;
    c.key.len = 31;
    assert_int_equal(store_apply(&s, put).outcome, MALFORMED);
    c.key.len = 32;
    c.agent.len = 15;
    assert_int_equal(store_apply(&s, put).outcome, MALFORMED);
    c.agent.len = 16;
    c.mechanism = (Store__TokenMechanism)4;
    assert_int_equal(store_apply(&s, put).outcome, MALFORMED);
    c.mechanism = STORE__TOKEN_MECHANISM__HT_SHA_256_EXPR;
    c.user = store_text(&s, "nobody@demo.example");
    assert_int_equal(store_apply(&s, put).outcome, NOT_FOUND);
    c.user = store_text(&s, STORE_ALICE);
    assert_int_equal(store_apply(&s, put).outcome, DONE);
    account_disabled(&s);
    assert_string_equal(store_apply(&s, put).reason, "disabled");
    store_close(&s);
}

int main(void)
{
    const struct CMUnitTest single[] = {
        cmocka_unit_test(the_former_token_is_good_until_the_new_one_is_used),
        cmocka_unit_test(a_count_cannot_be_replayed),
        cmocka_unit_test(an_expired_token_is_refused_and_trimmed),
        cmocka_unit_test(clients_per_user_are_limited),
        cmocka_unit_test(invalid_token_requests_are_refused),
    };
    struct CMUnitTest tests[COUNT_OF(single) + COUNT_OF(ends)];
    memcpy(tests, single, sizeof(single));
    for (size_t i = 0; i < COUNT_OF(ends); i++)
        tests[COUNT_OF(single) + i] = (struct CMUnitTest){.name = ends[i].name,
                                                          .test_func = tokens_are_revoked,
                                                          .initial_state = (void *)&ends[i]};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
