/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "cluster/transfer/log_retention.h"

enum { HOUR_MS = 3600000, RESERVE = 1000 };

static void judges_a_member(void **state)
{
    static const struct {
        const char *name;
        struct log_retention_facts facts; /* disk_free 0: plenty */
        enum log_retention_verdict verdict;
    } rows[] = {
        {"away for a day",
         {.is_log_smaller = true, .away_ms = 24 * (uint64_t)HOUR_MS},
         LOG_RETENTION_KEEP},
        {"away for the retention time",
         {.is_log_smaller = true, .away_ms = 48 * (uint64_t)HOUR_MS},
         LOG_RETENTION_EXPIRED},
        {"away, and a snapshot is smaller", {.is_log_smaller = false}, LOG_RETENTION_TOO_LARGE},
        {"away, and its entries are gone",
         {.is_log_smaller = true, .is_compacted = true},
         LOG_RETENTION_COMPACTED},
        {"away, and the disk gets short",
         {.is_log_smaller = true, .disk_free = 1999},
         LOG_RETENTION_NO_SPACE},
        {"a copy may use more of the disk",
         {.is_linked = true, .is_compacted = true, .disk_free = 1250},
         LOG_RETENTION_KEEP},
        {"but not the reserve", {.is_linked = true, .disk_free = 1249}, LOG_RETENTION_NO_SPACE},
        {"a copy may take longer than the retention time",
         {.is_linked = true, .is_compacted = true, .away_ms = 99 * (uint64_t)HOUR_MS},
         LOG_RETENTION_KEEP},
        {"a copy with a broken link",
         {.is_receiving = true, .is_compacted = true, .stalled_ms = 60000},
         LOG_RETENTION_KEEP},
        {"a copy that was given up",
         {.is_receiving = true, .is_compacted = true, .stalled_ms = LOG_RETENTION_STALLED_MS},
         LOG_RETENTION_COMPACTED},
        {"linked, but stuck",
         {.is_linked = true, .stalled_ms = LOG_RETENTION_STALLED_MS},
         LOG_RETENTION_TOO_LARGE},
    };
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct log_retention_facts facts = rows[i].facts;
        facts.retention_ms = 48 * (uint64_t)HOUR_MS;
        facts.disk_reserve = RESERVE;
        if (facts.disk_free == 0)
            facts.disk_free = 100 * (uint64_t)RESERVE;
        if (log_retention_judge(&facts) != rows[i].verdict)
            fail_msg("%s: %d", rows[i].name, (int)log_retention_judge(&facts));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(judges_a_member)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
