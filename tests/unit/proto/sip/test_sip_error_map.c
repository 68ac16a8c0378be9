/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "proto/sip/sip_error_map.h"

static void maps_statuses_and_conditions(void **state)
{
    (void)state;
    static const struct {
        unsigned status;
        const char *condition;
        unsigned back;
    } rows[] = {
        {302, "redirect", 500},
        {400, "bad-request", 400},
        {403, "forbidden", 403},
        {408, "remote-server-timeout", 504},
        {415, "not-acceptable", 406},
        {486, "recipient-unavailable", 480},
        {499, "bad-request", 400},
        {513, "policy-violation", 413},
        {599, "internal-server-error", 500},
        {604, "item-not-found", 404},
        {699, "recipient-unavailable", 480},
    };
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        assert_string_equal(sip_error_map_condition(rows[i].status), rows[i].condition);
        assert_int_equal(sip_error_map_status(rows[i].condition), rows[i].back);
    }
    assert_int_equal(sip_error_map_status("blocked"), 403);
    assert_int_equal(sip_error_map_status("service-unavailable"), 480);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(maps_statuses_and_conditions)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
