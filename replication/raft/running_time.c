/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/raft/running_time.h"

#include "base/util/macros.h"

/* Whether this node and the leader both saw an ordinary interval since the last record. Only
 * then does the node adjust its estimate. After a suspension, it could otherwise count the same
 * time twice: from the leader's record, and from its own clock. */
static bool running_is_regular(const struct running_time *t, int64_t running_us,
                               int64_t steady_us)
{
    const int64_t waited_us = steady_us - t->applied_us;
    return waited_us >= RUNNING_TIME_RECORD_US / 2 &&
           MAX(waited_us, running_us - t->record.running_us) <= 2 * RUNNING_TIME_RECORD_US;
}

void running_time_read(struct running_time *t, const struct running_time_record *record,
                       int64_t steady_us, bool is_catching_up)
{
    if (record->stamp_us != t->record.stamp_us || record->running_us != t->record.running_us) {
        if (is_catching_up || !t->record.stamp_us ||
            running_is_regular(t, record->running_us, steady_us))
            t->offset_us = record->running_us - steady_us;
        t->applied_us = steady_us;
    }
    t->record = *record;
    if (record->stamp_us)
        t->earliest_offset_us = record->stamp_us - record->jumps_us - t->applied_us;
}

int64_t running_time_now_us(const struct running_time *t, int64_t steady_us)
{
    return t->record.stamp_us ? steady_us + t->offset_us : 1;
}

int64_t running_time_earliest(struct running_time *t, int64_t steady_us, int64_t offset_us)
{
    const bool is_in_step =
        !t->earliest_offset_us || offset_us - t->earliest_offset_us <= RUNNING_TIME_SLACK_US;
    if (!t->record.stamp_us &&
        (is_in_step || steady_us - t->in_step_us >= RUNNING_TIME_JUMP_LIFE_US)) {
        t->earliest_offset_us = offset_us;
        t->in_step_us = steady_us;
    }
    return is_in_step ? offset_us : t->earliest_offset_us;
}

void running_time_confirm(struct running_time *t)
{
    if (!t->record.stamp_us)
        t->earliest_offset_us = 0;
}
