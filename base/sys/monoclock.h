/* SPDX-License-Identifier: Apache-2.0 */
/* The monotonic and wall clocks. Code below the event loop takes the time as a parameter, which
 * callers get here. Threads: any. */
#pragma once

#include <stdint.h>

/* CLOCK_BOOTTIME: monotonic, counts suspended time, and is not comparable between machines. */
uint64_t monoclock_ms(void);
uint64_t monoclock_us(void);

/* The system's wall clock, microseconds since 1970. Only for judging that clock, and for the
 * log. */
uint64_t monoclock_system_us(void);

/* The time, microseconds since 1970. In a node it is the trusted time (trusted_time.h), and
 * otherwise the system's. It may jump: use it for timestamps, never for deadlines. */
uint64_t monoclock_wall_us(void);

/* The earliest that the time can be. It disregards a forward jump for a day (running_time.h).
 * Erase by this time only. */
uint64_t monoclock_earliest_us(void);

/* From now on the time and the earliest time are monoclock_us() plus these offsets. One thread
 * calls it. */
void monoclock_set_wall(int64_t offset_us, int64_t earliest_offset_us);

static inline uint64_t wallclock_us(void)
{
    return monoclock_wall_us();
}
