/* SPDX-License-Identifier: Apache-2.0 */
/* The running time (running_time.h), and corrections of the log's time.
 *
 * Timestamps decrease only at a TimeSet. That entry resets the cluster's own timers, and notes
 * the entries before it as a wrong period. Their messages keep their dates until an operator
 * orders TimeRepair, which dates them back in steps and keeps their order. If a forward jump
 * ends a time that was certainly behind, the next TimeSets date its messages forward.
 *
 * The row lists each forward jump for a day of running time, or until a repair ends. */
#pragma once

#include <stdint.h>

#include "presenced/store/v1/store.pb-c.h"

struct apply;

enum {
    APPLY_TIME_PERIODS_MAX = 16, /* further ones extend the last */
    APPLY_TIME_JUMPS_MAX = 16,   /* the same */
    APPLY_TIME_ROWS_MAX = 256,   /* per step of a repair */
};

void apply_time_set(struct apply *a, const Store__TimeSet *c);

/* Sets Result.has_more while a wrong period is left. */
void apply_time_repair(struct apply *a, const Store__TimeRepair *c);

/* The earliest that the time of this entry can be. Rows expire by it. */
uint64_t apply_time_earliest_us(struct apply *a);

/* The time by which a new token removes expired ones: from level 4 on, the earliest time. */
uint64_t apply_time_token_us(struct apply *a);

/* See read_time_step_back_us(). */
uint64_t apply_time_step_back_us(struct apply *a);
