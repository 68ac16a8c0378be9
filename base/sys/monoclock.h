/* SPDX-License-Identifier: Apache-2.0 */
/* The monotonic and wall clocks. Code below the event loop takes the time as a parameter, which
 * callers get here. Threads: any. */
#pragma once

#include <stdint.h>

/* CLOCK_BOOTTIME: monotonic, counts suspended time, and is not comparable between machines. */
uint64_t monoclock_ms(void);
uint64_t monoclock_us(void);

/* Wall clock, microseconds since 1970. It may jump: use it for timestamps, never for
 * deadlines. */
uint64_t monoclock_wall_us(void);

static inline uint64_t wallclock_us(void)
{
    return monoclock_wall_us();
}
