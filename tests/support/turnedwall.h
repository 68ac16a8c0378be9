/* SPDX-License-Identifier: Apache-2.0 */
/* Lets a test shift the wall clock by whole days, for the whole process, including OpenSSL's
 * certificate checks. Deadlines use another clock (base/sys/monoclock.h) and are not affected.
 * Include it in only one file of a program. */
#pragma once

#include <stdatomic.h>
#include <stdint.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static atomic_int_least64_t turnedwall_s;

static inline void turnedwall_add_days(int days)
{
    atomic_fetch_add(&turnedwall_s, (int64_t)days * 24 * 3600);
}

/* This overrides the C library's function. The asm label avoids redeclaring it, which would
 * need its reserved parameter names. */
int turnedwall_gettime(clockid_t clock, struct timespec *ret_now) __asm__("clock_gettime");
int turnedwall_gettime(clockid_t clock, struct timespec *ret_now)
{
    const int rc = (int)syscall(SYS_clock_gettime, clock, ret_now);
    if (rc == 0 && clock == CLOCK_REALTIME)
        ret_now->tv_sec += (time_t)atomic_load(&turnedwall_s);
    return rc;
}
