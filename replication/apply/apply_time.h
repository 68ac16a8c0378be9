/* SPDX-License-Identifier: Apache-2.0 */
/* Corrections of the log's time.
 *
 * Timestamps decrease only at a TimeSet. That entry resets the cluster's own timers, and notes
 * the entries before it as a wrong period. Their messages keep their dates until an operator
 * orders TimeRepair, which dates them back in steps and keeps their order. */
#pragma once

#include <stdint.h>

#include "presenced/store/v1/store.pb-c.h"

struct apply;

enum {
    APPLY_TIME_PERIODS_MAX = 16, /* further ones extend the last */
    APPLY_TIME_ROWS_MAX = 256,   /* per step of a repair */
};

void apply_time_set(struct apply *a, const Store__TimeSet *c);

/* Sets Result.has_more while a wrong period is left. */
void apply_time_repair(struct apply *a, const Store__TimeRepair *c);

/* The earliest that the time of this entry can be. Rows expire by it. */
uint64_t apply_time_earliest_us(struct apply *a);
