/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/config/setting_level.h"
#include "tests/support/store.h"

static void announce(struct store *s, uint64_t epoch, uint32_t level)
{
    Store__NodeUp up = STORE__NODE_UP__INIT;
    up.node_id = 1;
    up.node_name = store_text(s, "n1");
    up.epoch = epoch;
    up.level = level;
    assert_int_equal(store_apply(s, STORE_COMMAND(NODE_UP, node_up, &up)).outcome, 0);
}

static void each_setting_is_inactive_only_below_its_level(void **state)
{
    const struct setting_level *row = NULL;
    (void)state;

    for (size_t n = 0; (row = setting_level_at(n)); n++) {
        struct store s;
        store_open(&s);
        (void)store_init(&s);
        const struct statedb_view *view = statedb_view(s.db);
        assert_non_null(settings_find(&cluster_settings_table, span_text(row->name)));
        announce(&s, 1, row->level - 1);
        const char *why = setting_level_explain(view, row->name, "1", &s.arena);
        assert_true(why && strstr(why, row->name) && strstr(why, "finished on n1"));
        assert_null(setting_level_explain(view, row->name, row->idle_value, &s.arena));
        assert_null(setting_level_explain(view, "roster.max", "1", &s.arena));
        assert_null(setting_level_explain_stored(view, row->name, &s.arena));
        announce(&s, 2, row->level);
        assert_null(setting_level_explain(view, row->name, "1", &s.arena));
        store_close(&s);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_setting_is_inactive_only_below_its_level),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
