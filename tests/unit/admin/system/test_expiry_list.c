/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "admin/system/expiry_list.h"

static const struct {
    const char *name;
    int64_t life_days, left_days;
    char state; /* v: valid, r: renew, e: expired */
} state_cases[] = {
    {"a year, two weeks left", 365, 14, 'v'},
    {"a year, 13 days left", 365, 13, 'r'},
    {"a new one for a week", 7, 7, 'v'},
    {"a week, one day left", 7, 1, 'r'},
    {"at its end", 90, 0, 'e'},
    {"after its end", 90, -1, 'e'},
};

static void renewal_is_due_by_the_length_of_the_life(void **state)
{
    const int64_t day_s = 86400, until_s = 20000 * day_s;
    (void)state;
    for (size_t i = 0; i < COUNT_OF(state_cases); i++) {
        const char found =
            "?vre"[expiry_list_state(until_s - state_cases[i].life_days * day_s, until_s,
                                     until_s - state_cases[i].left_days * day_s)];
        if (found != state_cases[i].state)
            fail_msg("%s: %c", state_cases[i].name, found);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(renewal_is_due_by_the_length_of_the_life)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
