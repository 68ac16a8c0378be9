/* SPDX-License-Identifier: Apache-2.0 */
/* Fake SCRAM verifiers for unknown users, in a store whose users have different iteration
 * counts. */
#include "tests/support/unit.h"

#include "node/auth/fake_verifier.h"
#include "tests/support/store.h"

enum { USERS = 200, STRANGERS = 100, OLD = 4096, NEW = 10000 };

static void put(struct store *s, size_t number, uint32_t iterations, Store__UserPut__Mode mode)
{
    char user[64];
    (void)snprintf(user, sizeof(user), "user%04zu@demo.example", number);
    assert_int_equal(store_password(s, user, iterations, mode).outcome,
                     STORE__RESULT__OUTCOME__DONE);
}

static struct scram_verifier decoy_of(const struct store *s, size_t number,
                                      enum scram_verifier_kind kind)
{
    struct scram_verifier v = {0};
    char user[64];
    (void)snprintf(user, sizeof(user), "stranger%zu@demo.example", number);
    assert_int_equal(fake_verifier_make(store_view(s), span_text(user), kind, &v), 0);
    return v;
}

/* Returns how many unknown users get the new iteration count. Checks that a salt has changed
 * since the last call if and only if its iteration count has. */
static size_t look(const struct store *s, struct scram_verifier *seen, size_t *ret_changed)
{
    size_t new_count = 0;
    *ret_changed = 0;
    for (size_t i = 0; i < STRANGERS; i++) {
        const struct scram_verifier v = decoy_of(s, i, SCRAM_VERIFIER_SHA_256);
        const bool is_same_salt = memcmp(v.salt, seen[i].salt, v.salt_size) == 0;
        assert_int_equal(is_same_salt, v.iterations == seen[i].iterations);
        assert_int_equal(decoy_of(s, i, SCRAM_VERIFIER_SHA_1).iterations, v.iterations);
        *ret_changed += !is_same_salt;
        new_count += v.iterations == NEW;
        seen[i] = v;
    }
    return new_count;
}

static void unknown_users_look_like_real_users(void **state)
{
    (void)state;
    struct store s;
    struct scram_verifier seen[STRANGERS] = {0};
    size_t changed = 0;
    store_open(&s);
    (void)store_init(&s);
    assert_int_equal(look(&s, seen, &changed), STRANGERS); /* no users: the default count */
    for (size_t i = 0; i < USERS; i++)
        put(&s, i, OLD, STORE__USER_PUT__MODE__CREATE);
    assert_int_equal(look(&s, seen, &changed), 0);
    assert_int_equal(changed, STRANGERS);

    for (size_t i = 0; i < USERS; i += 2) /* half of the users change their password */
        put(&s, i, NEW, STORE__USER_PUT__MODE__REPLACE);
    const size_t half = look(&s, seen, &changed);
    assert_in_range(half, STRANGERS / 4, STRANGERS * 3 / 4);
    assert_int_equal(changed, half);

    put(&s, USERS, OLD, STORE__USER_PUT__MODE__CREATE); /* has little effect */
    (void)store_remove(&s, "user0050@demo.example");
    (void)look(&s, seen, &changed);
    assert_in_range(changed, 0, STRANGERS / 10);
    store_close(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(unknown_users_look_like_real_users)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
