/* SPDX-License-Identifier: Apache-2.0 */
/* A calendar that a test turns, instead of waiting for years: for the whole process, OpenSSL
 * with its certificates too, it is some days later or earlier. Deadlines go by another clock
 * (base/sys/monoclock.h) and notice nothing. Included by one file of a program. */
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

/* In place of the C library's, whose declarations have names that are reserved to it. */
int turnedwall_gettime(clockid_t clock, struct timespec *ret_now) __asm__("clock_gettime");
int turnedwall_gettime(clockid_t clock, struct timespec *ret_now)
{
    const int rc = (int)syscall(SYS_clock_gettime, clock, ret_now);
    if (rc == 0 && clock == CLOCK_REALTIME)
        ret_now->tv_sec += (time_t)atomic_load(&turnedwall_s);
    return rc;
}

time_t turnedwall_time(time_t *ret_now) __asm__("time");
time_t turnedwall_time(time_t *ret_now)
{
    struct timespec now;
    (void)turnedwall_gettime(CLOCK_REALTIME, &now);
    if (ret_now)
        *ret_now = now.tv_sec;
    return now.tv_sec;
}
