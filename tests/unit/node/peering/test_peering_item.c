/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/arena.h"
#include "base/util/cleanup.h"
#include "base/util/macros.h"
#include "node/peering/peering_item.h"
#include "replication/apply/peer/apply_inbound.h"

#define SECOND_US INT64_C(1000000)
#define NOW_US    (1800000000 * SECOND_US) /* 2027-01-15T08:00:00Z */

static void the_peers_clock_does_not_change_the_wait(void **state)
{
    static const int64_t behind_s[] = {0, 3600, -3600, INT64_C(400) * 86400};
    Peering__Stanza stanza = PEERING__STANZA__INIT;
    Peering__Item item = PEERING__ITEM__INIT;
    (void)state;

    item.body_case = PEERING__ITEM__BODY_STANZA;
    item.stanza = &stanza;
    for (size_t i = 0; i < COUNT_OF(behind_s); i++)
        for (int64_t waited_s = 0; waited_s <= 20; waited_s += 20) {
            item.position = (uint64_t)(NOW_US - (behind_s[i] + waited_s) * SECOND_US);
            stanza.stamp_us = item.position;
            peering_item_set_time(&item, NOW_US, behind_s[i] * SECOND_US, NULL);
            assert_int_equal(apply_inbound_sent_us(&item, NOW_US),
                             waited_s ? NOW_US - waited_s * SECOND_US : 0);
        }
}

static void a_late_subscription_gets_a_delay_element(void **state)
{
    CLEANUP(arena_done) struct arena arena = {0};
    Peering__Subscription subscription = PEERING__SUBSCRIPTION__INIT;
    Peering__Item item = PEERING__ITEM__INIT;
    (void)state;

    subscription.from = UNCONST("grace@demo.example");
    item.body_case = PEERING__ITEM__BODY_SUBSCRIPTION;
    item.subscription = &subscription;
    item.position = NOW_US - 3600 * SECOND_US;
    peering_item_set_time(&item, NOW_US, 3600 * SECOND_US, &arena);
    assert_int_equal(subscription.body.len, 0);
    peering_item_set_time(&item, NOW_US, 3540 * SECOND_US, &arena);
    assert_non_null(strstr((const char *)subscription.body.data, "2027-01-15T07:59:00"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_peers_clock_does_not_change_the_wait),
        cmocka_unit_test(a_late_subscription_gets_a_delay_element),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
