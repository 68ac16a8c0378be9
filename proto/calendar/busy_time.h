/* SPDX-License-Identifier: Apache-2.0 */
/* The busy periods of one calendar inside a time window. Nothing else of an event is kept.
 * Times are seconds since 1970, and a period excludes its end. Pure. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/util/span.h"

enum {
    BUSY_TIME_PERIODS_MAX = 64, /* the earliest are kept */
    BUSY_TIME_DAY_S = 86400,
};

struct busy_time_period {
    int64_t start_s, end_s;
};

/* Set the window and zero the rest. The periods are sorted and neither overlap nor adjoin. */
struct busy_time {
    struct busy_time_period window;
    struct busy_time_period periods[BUSY_TIME_PERIODS_MAX];
    size_t count;
};

/* Adds the part of a period that is inside the window. */
void busy_time_add(struct busy_time *busy, int64_t start_s, int64_t end_s);

/* Reads an xs:dateTime; without an offset it is UTC. */
bool busy_time_parse(struct span text, int64_t *ret_s);
