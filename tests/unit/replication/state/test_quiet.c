/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "replication/state/quiet.h"

static void cools_after_traffic(void **state)
{
    static const struct {
        const char *name;
        uint64_t applied;
        enum quiet_action action;
    } looks[] = {
        {"a start with hardly anything", QUIET_WORTH_MIN - 1, QUIET_NOTHING},
        {"one more, and quiet", QUIET_WORTH_MIN, QUIET_FLUSH},
        {"still quiet", QUIET_WORTH_MIN + 1, QUIET_COOL},
        {"nothing more to cool", QUIET_WORTH_MIN + 1, QUIET_NOTHING},
        {"traffic", 1000, QUIET_NOTHING},
        {"too much to be quiet", 1000 + QUIET_ENTRIES_MAX + 1, QUIET_NOTHING},
        {"as much as quiet may have", 1000 + 2 * QUIET_ENTRIES_MAX + 1, QUIET_FLUSH},
        {"traffic again", 5000, QUIET_NOTHING},
        {"quiet", 5000, QUIET_FLUSH},
        {"and stays so", 5000, QUIET_COOL},
        {"for long", 5000, QUIET_NOTHING},
        {"a trickle", 5000 + QUIET_ENTRIES_MAX, QUIET_NOTHING},
    };
    struct quiet q = {0};
    (void)state;
    for (size_t i = 0; i < COUNT_OF(looks); i++) {
        print_message("%s\n", looks[i].name);
        assert_int_equal(quiet_step(&q, looks[i].applied), looks[i].action);
    }
}

static void a_trickle_is_cooled_now_and_then(void **state)
{
    struct quiet q = {0};
    unsigned cooled = 0;
    (void)state;
    for (uint64_t applied = 0; applied < 4000; applied += 10)
        cooled += quiet_step(&q, applied) == QUIET_COOL;
    assert_in_range(cooled, 4000 / QUIET_WORTH_MIN - 2, 4000 / QUIET_WORTH_MIN);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(cools_after_traffic),
        cmocka_unit_test(a_trickle_is_cooled_now_and_then),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
