/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "cluster/services/config/setting_level.h"
#include "replication/raft/level.h"
#include "tests/support/store.h"

static void a_former_default_is_explained_until_the_upgrade_is_finished(void **state)
{
    struct store s;
    (void)state;

    store_open(&s);
    (void)store_init(&s);
    const struct statedb_view *view = statedb_view(s.db);
    (void)store_announce(&s, 1, LEVEL_SAFE_DEFAULTS - 1);
    const char *why = setting_level_explain_default(view, "deletion.grace_days", &s.arena);
    assert_true(why && strstr(why, "deletion.grace_days") && strstr(why, "finished on n1"));
    assert_null(setting_level_explain_default(view, "roster.max", &s.arena));
    (void)store_announce(&s, 2, LEVEL_SAFE_DEFAULTS);
    assert_null(setting_level_explain_default(view, "deletion.grace_days", &s.arena));
    store_close(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_former_default_is_explained_until_the_upgrade_is_finished),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
