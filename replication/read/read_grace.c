/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/read/read_grace.h"

#include "base/util/cleanup.h"
#include "base/util/decimal.h"
#include "base/util/utc_time.h"
#include "replication/raft/level_past.h"
#include "replication/read/read_core.h"
#include "replication/read/read_defaults.h"
#include "replication/read/read_node.h"
#include "replication/read/read_time.h"

int read_grace_row(const struct statedb_view *view, Store__GraceRow **ret_row)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};

    keyspace_cluster(&key, KEYSPACE_GROUP, KEYSPACE_CLUSTER_GRACE);
    return READ_ROW(view, KEYSPACE_CLUSTER, &key, store__grace_row, ret_row);
}

int read_grace_days(const struct statedb_view *view, const char *setting, uint32_t *ret_days)
{
    CLEANUP(strbuf_done) struct strbuf value = {0};

    const int rc = read_defaults_value(view, setting, &value);
    if (decimal_u32(strbuf_span(&value), ret_days) < 0)
        *ret_days = 0;
    return rc;
}

struct read_grace read_grace(const struct statedb_view *view)
{
    READ_OWNED Store__GraceRow *row = NULL;
    READ_OWNED Store__TimeRow *time = NULL;
    uint32_t days = 0, level = LEVEL_GRACE;

    /* In this order, a concurrent change of the setting cannot shorten the period. */
    int rc = read_grace_days(view, READ_GRACE_SETTING, &days);
    if (rc >= 0)
        rc = read_grace_row(view, &row);
    if (rc == 0 && days > 0)
        rc = read_node_level(view, &level);
    if (rc >= 0)
        rc = read_time(view, &time);
    if (rc < 0)
        return (struct read_grace){READ_GRACE_MAX_US, 1, rc, 0};
    struct read_grace grace = {.period_us = level >= LEVEL_GRACE ? days * UTC_TIME_DAY_US : 0,
                               .now_us = 1 + (time ? time->running_us : 0) +
                                         (row ? row->skipped_us : 0)};
    grace.setting_us = grace.period_us;
    if (row && grace.now_us < row->former_until_us)
        grace.period_us = MAX(grace.period_us, row->former_us);
    return grace;
}
