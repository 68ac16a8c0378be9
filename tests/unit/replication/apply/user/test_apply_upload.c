/* SPDX-License-Identifier: Apache-2.0 */
/* The daily upload quota of a user. */
#include "tests/support/unit.h"

#include "replication/apply/user/apply_upload.h"
#include "tests/support/store.h"

enum {
    DONE = STORE__RESULT__OUTCOME__DONE,
    REFUSED = STORE__RESULT__OUTCOME__REFUSED,
    DAY_MAX = 1000000,
};

static Store__Result__Outcome grant(struct store *s, const char *user, uint64_t size)
{
    Store__UploadGrant c = STORE__UPLOAD_GRANT__INIT;
    c.user = store_text(s, user);
    c.size = size;
    c.day_max = DAY_MAX;
    return store_apply(s, STORE_COMMAND(UPLOAD_GRANT, upload_grant, &c)).outcome;
}

static void the_quota_resets_each_day(void **state)
{
    struct store s;
    (void)state;
    store_populate(&s);
    assert_int_equal(grant(&s, STORE_ALICE, DAY_MAX + 1), REFUSED);
    assert_int_equal(grant(&s, STORE_ALICE, UINT64_MAX), REFUSED);
    assert_int_equal(grant(&s, STORE_ALICE, DAY_MAX - APPLY_UPLOAD_SIZE_MIN), DONE);
    assert_int_equal(grant(&s, STORE_ALICE, 1), DONE); /* counts as APPLY_UPLOAD_SIZE_MIN */
    assert_int_equal(grant(&s, STORE_ALICE, 1), REFUSED);
    assert_int_equal(grant(&s, STORE_BOB, DAY_MAX), DONE);
    s.stamp_us += 86400ULL * STORE_SECOND_US;
    assert_int_equal(grant(&s, STORE_ALICE, DAY_MAX), DONE);
    assert_int_equal(grant(&s, STORE_ALICE, 1), REFUSED);
    assert_int_equal(grant(&s, "nobody@demo.example", 1), STORE__RESULT__OUTCOME__NOT_FOUND);
    store_close(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_quota_resets_each_day)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
