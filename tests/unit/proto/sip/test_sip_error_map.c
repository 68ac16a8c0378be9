/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "proto/sip/sip_error_map.h"

static void maps_statuses_and_conditions(void **state)
{
    (void)state;
    static const struct {
        const char *condition;
        unsigned status;
    } rows[] = {
        {"bad-request", 400},
        {"blocked", 403},
        {"forbidden", 403},
        {"internal-server-error", 500},
        {"item-not-found", 404},
        {"not-acceptable", 406},
        {"policy-violation", 413},
        {"recipient-unavailable", 480},
        {"redirect", 500},
        {"remote-server-timeout", 504},
        {"service-unavailable", 480},
    };
    for (size_t i = 0; i < COUNT_OF(rows); i++)
        assert_int_equal(sip_error_map_status(rows[i].condition), rows[i].status);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(maps_statuses_and_conditions)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
