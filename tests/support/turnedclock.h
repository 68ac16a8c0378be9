/* SPDX-License-Identifier: Apache-2.0 */
/* Lets a test advance the clock instead of sleeping. To the calling thread the machine seems to
 * have been suspended: CLOCK_BOOTTIME, which base/sys/monoclock.h and thus the thread's loops
 * use, moves ahead of CLOCK_MONOTONIC. Other threads see the real time. Include it in only one
 * file of a program. */
#pragma once

#include <stdint.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static _Thread_local uint64_t turnedclock_ms;

static inline void turnedclock_add(uint64_t ms)
{
    turnedclock_ms += ms;
}

/* Overrides the C library's function. The asm label avoids redeclaring it, which would need its
 * reserved parameter names. */
int turnedclock_gettime(clockid_t clock, struct timespec *ret_now) __asm__("clock_gettime");
int turnedclock_gettime(clockid_t clock, struct timespec *ret_now)
{
    const int rc = (int)syscall(SYS_clock_gettime, clock, ret_now);
    if (rc == 0 && clock == CLOCK_BOOTTIME) {
        ret_now->tv_sec += (time_t)(turnedclock_ms / 1000);
        ret_now->tv_nsec += (long)(turnedclock_ms % 1000) * 1000000;
        if (ret_now->tv_nsec >= 1000000000) {
            ret_now->tv_nsec -= 1000000000;
            ret_now->tv_sec++;
        }
    }
    return rc;
}
