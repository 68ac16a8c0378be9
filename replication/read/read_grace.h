/* SPDX-License-Identifier: Apache-2.0 */
/* The grace period: what has expired or was removed is hidden at once, and erased when it has
 * been hidden for deletion.grace_days.
 *
 * The period is counted by the grace clock. That is the running time in the log, which no jump
 * of the system clocks moves, plus what GraceEnd has skipped. It is never 0. A lowered setting
 * applies only after the former period, because that change may be the mistake.
 *
 * Threads: any. */
#pragma once

#include <stdint.h>

#include "base/util/utc_time.h"
#include "presenced/store/v1/store.pb-c.h"

struct statedb_view;

#define READ_GRACE_SETTING "deletion.grace_days"
#define READ_GRACE_MAX_US  (365 * UTC_TIME_DAY_US)

struct read_grace {
    uint64_t period_us;  /* 0: deletion is final */
    uint64_t now_us;     /* the grace clock */
    int rc;              /* 0, or a read error; then no period is over */
    uint64_t setting_us; /* at most period_us */
};

struct read_grace read_grace(const struct statedb_view *view);

/* The running time that is left for what was hidden at since_us of the grace clock. */
static inline uint64_t read_grace_left_us(struct read_grace grace, uint64_t since_us)
{
    const uint64_t end_us = since_us + grace.period_us;
    return end_us > grace.now_us ? end_us - grace.now_us : 0;
}

static inline bool read_grace_is_over(struct read_grace grace, uint64_t since_us)
{
    return read_grace_left_us(grace, since_us) == 0;
}

/* Ownership and errors as in read.h. */
int read_grace_row(const struct statedb_view *view, Store__GraceRow **ret_row);

/* A setting that is a number of days. Returns 0 or an error. */
int read_grace_days(const struct statedb_view *view, const char *setting, uint32_t *ret_days);
