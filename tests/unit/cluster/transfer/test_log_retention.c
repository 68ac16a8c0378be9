/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "cluster/transfer/log_retention.h"

enum { HOUR_MS = 3600000, RESERVE = 1000 };

static void decides_whether_to_keep_a_members_entries(void **state)
{
    static const struct {
        const char *name;
        struct log_retention_facts facts; /* disk_free 0: plenty */
        enum log_retention_verdict verdict;
    } rows[] = {
        {"down for a day",
         {.is_log_smaller = true, .away_ms = 24 * (uint64_t)HOUR_MS},
         LOG_RETENTION_KEEP},
        {"down for the retention time",
         {.is_log_smaller = true, .away_ms = 48 * (uint64_t)HOUR_MS},
         LOG_RETENTION_EXPIRED},
        {"down, and a snapshot is smaller", {.is_log_smaller = false}, LOG_RETENTION_TOO_LARGE},
        {"down, and its entries are compacted",
         {.is_log_smaller = true, .is_compacted = true},
         LOG_RETENTION_COMPACTED},
        {"down, and disk space is low",
         {.is_log_smaller = true, .disk_free = 1999},
         LOG_RETENTION_NO_SPACE},
        {"a snapshot transfer may use more of the disk",
         {.is_linked = true, .is_compacted = true, .disk_free = 1250},
         LOG_RETENTION_KEEP},
        {"a snapshot transfer may not use the reserve",
         {.is_linked = true, .disk_free = 1249},
         LOG_RETENTION_NO_SPACE},
        {"a snapshot transfer may outlast the retention time",
         {.is_linked = true, .is_compacted = true, .away_ms = 99 * (uint64_t)HOUR_MS},
         LOG_RETENTION_KEEP},
        {"a snapshot transfer with a broken link",
         {.is_receiving = true, .is_compacted = true, .stalled_ms = 60000},
         LOG_RETENTION_KEEP},
        {"an abandoned snapshot transfer",
         {.is_receiving = true, .is_compacted = true, .stalled_ms = LOG_RETENTION_STALLED_MS},
         LOG_RETENTION_COMPACTED},
        {"linked, but stalled",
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
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(decides_whether_to_keep_a_members_entries)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
