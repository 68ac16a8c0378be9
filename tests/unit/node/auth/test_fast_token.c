/* SPDX-License-Identifier: Apache-2.0 */
/* FAST tokens (XEP-0484) with a real store: issuing, authenticating and rejecting invalid
 * tokens. */
#include <openssl/hmac.h>

#include "base/util/base64.h"
#include "node/auth/fast_token.h"
#include "replication/raft/command.h"
#include "tests/support/imworld.h"

#define ALICE "alice@" IMWORLD_DOMAIN

static struct imworld world;
static struct fast_token *tokens;
static struct fast_token_grant grant;
static unsigned answer_count;
static bool has_grant, is_old;
static enum sasl_exchange_action next_action;

static int tokens_setup(void **state)
{
    (void)state;
    imworld_make(&world);
    tokens = fast_token_new(world.replica, world.loops[0]);
    return 0;
}

static int tokens_teardown(void **state)
{
    (void)state;
    imworld_remove(&world);
    fast_token_free(tokens);
    return 0;
}

/* ---- Helpers ----------------------------------------------------------------------------- */

static void tokens_issued(const struct fast_token_grant *given, void *arg)
{
    (void)arg;
    has_grant = given != NULL;
    if (given)
        grant = *given;
    answer_count++;
}

static bool issue(const char *agent, enum hashed_token_kind kind, uint64_t credentials)
{
    const unsigned before = answer_count;
    (void)fast_token_issue(tokens, SPAN(ALICE), span_text(agent), kind, credentials, 0,
                           tokens_issued, NULL);
    assert_int_equal(answer_count, before);
    IMWORLD_UNTIL(&world, answer_count > before);
    return has_grant;
}

static void tokens_checked(enum sasl_exchange_action next, bool is_token_old, void *arg)
{
    (void)arg;
    next_action = next;
    is_old = is_token_old;
    answer_count++;
}

struct shown {
    const char *mechanism, *token, *agent;
    uint64_t count;
    bool is_invalidated, is_cancelled;
};

/* Authenticates as alice with a token; returns the SASL condition. */
static enum sasl_condition show(struct shown t)
{
    const struct sasl_exchange_offer offer = {.domain = SPAN(IMWORLD_DOMAIN), .is_tls = true};
    const struct fast_token_use use = {.user = SPAN(ALICE),
                                       .agent = span_text(t.agent),
                                       .count = t.count,
                                       .is_invalidated = t.is_invalidated};
    struct strbuf message = {0}, text = {0};
    struct sasl_exchange x;
    uint8_t proof[HASHED_TOKEN_KEY_SIZE];
    const unsigned before = answer_count;

    HMAC(EVP_sha256(), t.token, (int)strlen(t.token), (const unsigned char *)"Initiator", 9,
         proof, NULL);
    strbuf_add(&message, SPAN("alice\0"));
    strbuf_add(&message, span_of(proof, sizeof(proof)));
    base64_encode(&text, strbuf_span(&message));
    sasl_exchange_init(&x, &offer);
    assert_int_equal(sasl_exchange_begin_token(&x, span_text(t.mechanism), strbuf_span(&text)),
                     SASL_EXCHANGE_NEED_TOKEN);
    struct token_call *call = fast_token_check(tokens, &x, &use, tokens_checked, NULL);
    assert_int_equal(answer_count, before); /* the callback is never synchronous */
    if (t.is_cancelled)
        fast_token_cancel(call);
    else
        IMWORLD_UNTIL(&world, answer_count > before);
    const enum sasl_condition condition = x.condition;
    assert_true(t.is_cancelled ||
                (next_action == SASL_EXCHANGE_SUCCESS) == (condition == SASL_CONDITION_NONE));
    sasl_exchange_done(&x);
    strbuf_done(&message);
    strbuf_done(&text);
    return condition;
}

static enum sasl_condition show_simply(const char *token)
{
    return show((struct shown){.mechanism = "HT-SHA-256-NONE", .token = token, .agent = "u1"});
}

static void put_setting(const char *value)
{
    Store__SettingSet set = STORE__SETTING_SET__INIT;
    set.name = (char *)"auth.token_days";
    set.value = (char *)value;
    imworld_commit(&world, STORE_COMMAND(SETTING_SET, setting_set, &set));
}

/* ---- Tests ------------------------------------------------------------------------------ */

static void a_token_authenticates(void **state)
{
    (void)state;
    const uint64_t credentials = fast_token_credentials(tokens, SPAN(ALICE));
    const uint64_t now_us = monoclock_wall_us(), days_us = UINT64_C(30 * 86400) * 1000000;
    assert_true(credentials > 0);
    assert_int_equal(fast_token_credentials(tokens, SPAN("nobody@" IMWORLD_DOMAIN)), 0);
    assert_false(issue("u1", HASHED_TOKEN_UNBOUND, credentials + 1)); /* outdated credentials */
    assert_true(issue("u1", HASHED_TOKEN_UNBOUND, credentials));
    assert_true(grant.expires_us >= now_us + days_us);
    const struct fast_token_grant first = grant;
    assert_int_equal(show_simply(first.text), SASL_CONDITION_NONE);
    assert_int_equal(show_simply(first.text), SASL_CONDITION_NONE);
    assert_false(is_old);

    assert_true(issue("u1", HASHED_TOKEN_UNBOUND, credentials));
    /* the new token is still unused */
    assert_int_equal(show_simply(first.text), SASL_CONDITION_NONE);
    assert_int_equal(show_simply(grant.text), SASL_CONDITION_NONE);
    assert_int_equal(show_simply(first.text), SASL_CONDITION_NOT_AUTHORIZED);
}

static const struct refused_case {
    const char *name;
    struct shown shown; /* token NULL: use the valid token */
} refused[] = {
    {"another client", {"HT-SHA-256-NONE", NULL, "u2", 0, false, false}},
    {"no client", {"HT-SHA-256-NONE", NULL, "", 0, false, false}},
    {"another token",
     {"HT-SHA-256-NONE",
      "0123456789012345678901234567890123456789012345678901234567890123456789ab", "u1", 0,
      false, false}},
    {"a short token", {"HT-SHA-256-NONE", "0123456789", "u1", 0, false, false}},
};

static void refused_case_holds(void **state)
{
    const struct refused_case *t = *state;
    (void)tokens_setup(NULL);
    assert_true(issue("u1", HASHED_TOKEN_UNBOUND, fast_token_credentials(tokens, SPAN(ALICE))));
    struct shown shown = t->shown;
    shown.token = shown.token ? shown.token : grant.text;
    assert_int_equal(show(shown), SASL_CONDITION_NOT_AUTHORIZED);
    assert_int_equal(show_simply(grant.text), SASL_CONDITION_NONE);
    (void)tokens_teardown(NULL);
}

static void a_token_is_bound_to_its_mechanism(void **state)
{
    (void)state;
    const uint64_t credentials = fast_token_credentials(tokens, SPAN(ALICE));
    assert_true(issue("u1", HASHED_TOKEN_EXPORTER, credentials));
    assert_int_equal(show_simply(grant.text), SASL_CONDITION_NOT_AUTHORIZED);
}

static void replayed_counts_and_invalidated_tokens_are_rejected(void **state)
{
    (void)state;
    struct shown t = {.mechanism = "HT-SHA-256-NONE", .agent = "u1", .count = 5};
    assert_true(issue("u1", HASHED_TOKEN_UNBOUND, fast_token_credentials(tokens, SPAN(ALICE))));
    t.token = grant.text;
    assert_int_equal(show(t), SASL_CONDITION_NONE);
    assert_int_equal(show(t), SASL_CONDITION_NOT_AUTHORIZED); /* a replay */
    t.count = 6;
    t.is_invalidated = true;
    assert_int_equal(show(t), SASL_CONDITION_NONE);
    t.count = 7;
    assert_int_equal(show(t), SASL_CONDITION_NOT_AUTHORIZED);
}

static void a_setting_disables_tokens(void **state)
{
    (void)state;
    const uint64_t credentials = fast_token_credentials(tokens, SPAN(ALICE));
    assert_true(issue("u1", HASHED_TOKEN_UNBOUND, credentials));
    put_setting("0");
    assert_false(fast_token_is_open(tokens));
    assert_int_equal(show_simply(grant.text), SASL_CONDITION_NOT_AUTHORIZED);
    put_setting("1");
    assert_int_equal(show_simply(grant.text), SASL_CONDITION_NONE);
}

static void replacing_the_ca_voids_tokens(void **state)
{
    (void)state;
    const uint64_t credentials = fast_token_credentials(tokens, SPAN(ALICE));
    uint8_t fingerprint[32] = {0};
    Store__AuthorityPut put = STORE__AUTHORITY_PUT__INIT;
    put.certificate = put.key = UNCONST("PEM");
    put.fingerprint = (ProtobufCBinaryData){sizeof(fingerprint), fingerprint};
    assert_true(issue("u1", HASHED_TOKEN_UNBOUND, credentials));
    imworld_commit(&world, STORE_COMMAND(AUTHORITY_PUT, authority_put, &put));
    assert_int_equal(show_simply(grant.text), SASL_CONDITION_NONE);
    put.step = STORE__AUTHORITY_PUT__STEP__PREPARE;
    imworld_commit(&world, STORE_COMMAND(AUTHORITY_PUT, authority_put, &put));
    assert_int_equal(show_simply(grant.text), SASL_CONDITION_NOT_AUTHORIZED);
    assert_true(issue("u1", HASHED_TOKEN_UNBOUND, credentials));
    assert_int_equal(show_simply(grant.text), SASL_CONDITION_NONE);
}

/* With any lifetime, a token becomes due for rotation early enough for a returning client to
 * get a new one. */
static void a_token_is_due_for_rotation_before_it_expires(void **state)
{
    static const struct {
        uint64_t life_hours, age_hours;
        bool want;
    } rows[] = {
        {24, 11, false}, {24, 13, true},   {72, 35, false},
        {72, 37, true},  {720, 71, false}, {720, 73, true},
    };
    const uint64_t hour_us = UINT64_C(3600) * 1000000, created_us = 500000 * hour_us;
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++)
        if (fast_token_is_old(created_us, created_us + rows[i].life_hours * hour_us,
                              created_us + rows[i].age_hours * hour_us) != rows[i].want)
            fail_msg("row %zu", i);
}

static void cancelled_calls_do_not_call_back(void **state)
{
    (void)state;
    struct shown t = {.mechanism = "HT-SHA-256-NONE", .agent = "u1", .is_cancelled = true};
    const uint64_t credentials = fast_token_credentials(tokens, SPAN(ALICE));
    assert_true(issue("u1", HASHED_TOKEN_UNBOUND, credentials));
    const unsigned before = answer_count;
    t.token = "none";
    (void)show(t); /* an unknown token needs a read barrier */
    t.token = grant.text;
    (void)show(t); /* the first use proposes a command */
    fast_token_cancel(fast_token_issue(tokens, SPAN(ALICE), SPAN("u3"), HASHED_TOKEN_UNBOUND,
                                       credentials, 0, tokens_issued, NULL));
    assert_int_equal(answer_count, before);
    assert_int_equal(show_simply(grant.text), SASL_CONDITION_NONE);
    assert_int_equal(answer_count, before + 1);
}

static void tokens_with_a_closed_store(void **state)
{
    (void)state;
    struct shown t = {.mechanism = "HT-SHA-256-NONE", .agent = "u1", .token = grant.text};
    const uint64_t credentials = fast_token_credentials(tokens, SPAN(ALICE));
    assert_true(issue("u1", HASHED_TOKEN_UNBOUND, credentials));
    replica_close(world.replica);
    assert_int_equal(show(t), SASL_CONDITION_NONE);
    t.count = 1;
    assert_int_equal(show(t), SASL_CONDITION_TEMPORARY_AUTH_FAILURE);
    t.count = 0;
    t.token = "another"; /* this node may not have applied it yet */
    assert_int_equal(show(t), SASL_CONDITION_TEMPORARY_AUTH_FAILURE);
    assert_false(issue("u1", HASHED_TOKEN_UNBOUND, credentials));
}

int main(void)
{
    const struct CMUnitTest fixed[] = {
        cmocka_unit_test_setup_teardown(a_token_authenticates, tokens_setup, tokens_teardown),
        cmocka_unit_test_setup_teardown(a_token_is_bound_to_its_mechanism, tokens_setup,
                                        tokens_teardown),
        cmocka_unit_test_setup_teardown(replayed_counts_and_invalidated_tokens_are_rejected,
                                        tokens_setup, tokens_teardown),
        cmocka_unit_test_setup_teardown(a_setting_disables_tokens, tokens_setup,
                                        tokens_teardown),
        cmocka_unit_test_setup_teardown(replacing_the_ca_voids_tokens, tokens_setup,
                                        tokens_teardown),
        cmocka_unit_test(a_token_is_due_for_rotation_before_it_expires),
        cmocka_unit_test_setup_teardown(cancelled_calls_do_not_call_back, tokens_setup,
                                        tokens_teardown),
        cmocka_unit_test_setup_teardown(tokens_with_a_closed_store, tokens_setup,
                                        tokens_teardown),
    };
    struct CMUnitTest tests[COUNT_OF(fixed) + COUNT_OF(refused)];
    memcpy(tests, fixed, sizeof(fixed));
    for (size_t i = 0; i < COUNT_OF(refused); i++)
        tests[COUNT_OF(fixed) + i] = (struct CMUnitTest){.name = refused[i].name,
                                                         .test_func = refused_case_holds,
                                                         .initial_state = (void *)&refused[i]};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
