/* SPDX-License-Identifier: Apache-2.0 */
#include "base/sys/monoclock.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <time.h>

static _Atomic int64_t wall_offset_us, wall_earliest_offset_us; /* 0: not set */

static uint64_t clock_us(clockid_t clock)
{
    struct timespec now;
    if (clock_gettime(clock, &now) != 0)
        abort(); /* both clocks exist on every kernel we run on */
    return (uint64_t)now.tv_sec * 1000000 + (uint64_t)now.tv_nsec / 1000;
}

uint64_t monoclock_us(void)
{
    return clock_us(CLOCK_BOOTTIME);
}

uint64_t monoclock_ms(void)
{
    return clock_us(CLOCK_BOOTTIME) / 1000;
}

uint64_t monoclock_system_us(void)
{
    return clock_us(CLOCK_REALTIME);
}

static uint64_t clock_with_offset(int64_t offset_us)
{
    return offset_us ? monoclock_us() + (uint64_t)offset_us : monoclock_system_us();
}

uint64_t monoclock_wall_us(void)
{
    return clock_with_offset(atomic_load(&wall_offset_us));
}

/* Replaces the C library's function, so that OpenSSL, GnuTLS and others judge certificates and
 * tickets by the trusted time, and a clock that has jumped stops no login. */
time_t time(time_t *timer)
{
    const time_t now_s = (time_t)(wallclock_us() / 1000000);
    if (timer)
        *timer = now_s;
    return now_s;
}

uint64_t monoclock_earliest_us(void)
{
    return clock_with_offset(atomic_load(&wall_earliest_offset_us));
}

void monoclock_set_wall(int64_t offset_us, int64_t earliest_offset_us)
{
    atomic_store(&wall_offset_us, offset_us);
    atomic_store(&wall_earliest_offset_us, earliest_offset_us);
}
