/* SPDX-License-Identifier: Apache-2.0 */
/* The pace of long deletions, which run as one command after the other.
 *
 * Users' commands wait behind a step, so its size decides their latency. The log is free while
 * a step is being committed, so a quick one needs no pause. A slow one shows a slow disk or a
 * busy cluster, and is followed by a pause of the same length. */
#pragma once

#include <stdint.h>

enum { STEP_PACE_ROWS = 8, STEP_PACE_QUICK_MS = 25 };

/* 0: go on at once, without a timer, whose grain is longer than a step. */
static inline uint64_t step_pace_pause_ms(uint64_t took_ms)
{
    return took_ms < STEP_PACE_QUICK_MS ? 0 : took_ms;
}
