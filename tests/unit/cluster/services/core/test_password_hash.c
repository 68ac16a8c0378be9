/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/event/loop.h"
#include "base/event/pool.h"
#include "base/sys/failed_read.h"
#include "cluster/services/core/password_hash.h"

static struct loop *home;

static void derived(int rc, void *arg)
{
    assert_int_equal(rc, 0);
    *(bool *)arg = failed_read_is_noted();
    loop_stop(home);
}

static void a_failed_read_outlasts_the_hashing(void **state)
{
    (void)state;
    for (int has_failed = 0; has_failed <= 1; has_failed++) {
        struct password_hash row = {.password = SPAN("correct horse")};
        struct pool *pool = NULL;
        bool is_noted = !has_failed;
        assert_int_equal(loop_new("test", 16, &home), 0);
        assert_int_equal(pool_new(1, 1, &pool), 0);
        if (has_failed)
            failed_read_note();
        (void)password_hash_derive(pool, home, 4096, &row, 1, derived, &is_noted);
        failed_read_clear();
        loop_run(home);
        assert_int_equal(is_noted, has_failed);
        pool_free(pool);
        loop_free(home);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_failed_read_outlasts_the_hashing)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
