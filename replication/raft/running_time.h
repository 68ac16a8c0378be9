/* SPDX-License-Identifier: Apache-2.0 */
/* A node's estimates of the cluster's running time and of the earliest time.
 *
 * The running time advances with the monotonic clocks, and stands still while all nodes are
 * off. The leader records its estimate in the log. If the trusted time gains on the running
 * time, that is a jump: a clock was set, or the cluster was off. The earliest time is the
 * trusted time without the jumps of the last day of running time (apply_time.h).
 *
 * Both estimates count on from the moment at which this node applied a record. So they are
 * never ahead, even before the leader has recorded a jump.
 *
 * Times are microseconds, and offsets are from the monotonic clock.
 * Pure: plain data of one thread; zeroed is ready. */
#pragma once

#include <stdint.h>

#include "replication/raft/trusted_time.h"

/* The leader records the running time this often. */
#define RUNNING_TIME_RECORD_US (60 * TRUSTED_TIME_SECOND_US)
/* Jumps that add up to no more than this count at once. Every restart causes a small one. */
#define RUNNING_TIME_SLACK_US (300 * TRUSTED_TIME_SECOND_US)
/* The running time for which a jump is disregarded. */
#define RUNNING_TIME_JUMP_LIFE_US (86400 * TRUSTED_TIME_SECOND_US)

struct running_time_record {
    int64_t running_us, stamp_us; /* 0: the log has no running time */
    int64_t jumps_us;             /* the sum of the recent jumps */
};

struct running_time {
    struct running_time_record record;
    int64_t applied_us;         /* monotonic time at which that record was new */
    int64_t offset_us;          /* of the running time */
    int64_t earliest_offset_us; /* 0: unknown */
    int64_t in_step_us;         /* without a record: monotonic time before the jump */
};

/* Takes the state's record. is_catching_up: the record may be old. */
void running_time_read(struct running_time *t, const struct running_time_record *record,
                       int64_t steady_us, bool is_catching_up);

/* What the leader records. It is positive. */
int64_t running_time_now_us(const struct running_time *t, int64_t steady_us);

/* Returns the offset of the earliest time, given that of the trusted time. Without a record,
 * as below command level 4, it disregards only the jumps between its calls. */
int64_t running_time_earliest(struct running_time *t, int64_t steady_us, int64_t offset_us);

/* Without a record, accepts the jumps so far. With one, TimeRepair does that. */
void running_time_confirm(struct running_time *t);
