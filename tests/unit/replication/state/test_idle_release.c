/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "replication/state/idle_release.h"

static void releases_memory_after_traffic(void **state)
{
    static const struct {
        const char *name;
        uint64_t applied;
        enum idle_release_action action;
    } looks[] = {
        {"too few entries since the start", IDLE_RELEASE_WORTH_MIN - 1, IDLE_RELEASE_NOTHING},
        {"enough entries, and idle", IDLE_RELEASE_WORTH_MIN, IDLE_RELEASE_FLUSH},
        {"still idle", IDLE_RELEASE_WORTH_MIN + 1, IDLE_RELEASE_COOL},
        {"nothing more to release", IDLE_RELEASE_WORTH_MIN + 1, IDLE_RELEASE_NOTHING},
        {"traffic", 1000, IDLE_RELEASE_NOTHING},
        {"just above the idle limit", 1000 + IDLE_RELEASE_ENTRIES_MAX + 1,
         IDLE_RELEASE_NOTHING},
        {"at the idle limit", 1000 + 2 * IDLE_RELEASE_ENTRIES_MAX + 1, IDLE_RELEASE_FLUSH},
        {"traffic again", 5000, IDLE_RELEASE_NOTHING},
        {"idle again", 5000, IDLE_RELEASE_FLUSH},
        {"second idle period", 5000, IDLE_RELEASE_COOL},
        {"third idle period", 5000, IDLE_RELEASE_NOTHING},
        {"a trickle", 5000 + IDLE_RELEASE_ENTRIES_MAX, IDLE_RELEASE_NOTHING},
    };
    struct idle_release q = {0};
    (void)state;
    for (size_t i = 0; i < COUNT_OF(looks); i++) {
        print_message("%s\n", looks[i].name);
        assert_int_equal(idle_release_step(&q, looks[i].applied), looks[i].action);
    }
}

static void low_traffic_releases_memory_periodically(void **state)
{
    struct idle_release q = {0};
    unsigned cooled = 0;
    (void)state;
    for (uint64_t applied = 0; applied < 4000; applied += 10)
        cooled += idle_release_step(&q, applied) == IDLE_RELEASE_COOL;
    assert_in_range(cooled, 4000 / IDLE_RELEASE_WORTH_MIN - 2, 4000 / IDLE_RELEASE_WORTH_MIN);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(releases_memory_after_traffic),
        cmocka_unit_test(low_traffic_releases_memory_periodically),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
