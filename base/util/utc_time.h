/* SPDX-License-Identifier: Apache-2.0 */
/* Times as text in UTC, in the layouts of RFC 3339 and others. The locale has no effect, and
 * fractions are cut, not rounded. A year has as many digits as it needs. Threads: any. */
#pragma once

#include <stdint.h>
#include <time.h>

enum { UTC_TIME_SIZE = 40 }; /* holds any time in any layout, and the NUL */

static constexpr uint64_t UTC_TIME_DAY_US = UINT64_C(86400) * 1000000;

enum utc_time_layout {
    UTC_TIME_RFC3339,    /* 2027-01-31T14:05:09Z */
    UTC_TIME_RFC3339_MS, /* 2027-01-31T14:05:09.012Z */
    UTC_TIME_RFC3339_US, /* 2027-01-31T14:05:09.012345Z */
    UTC_TIME_NO_ZONE,    /* 2027-01-31T14:05:09 */
    UTC_TIME_BASIC,      /* 20270131T140509Z, the basic format of ISO 8601 */
    UTC_TIME_SQL,        /* 2027-01-31 14:05:09 */
    UTC_TIME_SQL_US,     /* 2027-01-31 14:05:09.012345 */
    UTC_TIME_NAME,       /* 20270131-140509, for the names of files and jobs */
    UTC_TIME_RFC5322,    /* Sun, 31 Jan 2027 14:05:09, to which the caller adds a zone */
    UTC_TIME_RFC1123,    /* Sun, 31 Jan 2027 14:05:09 GMT */
};

/* Writes a time in microseconds since 1970 to text, and returns text. */
char *utc_time_format(uint64_t us, enum utc_time_layout layout, char text[UTC_TIME_SIZE]);

/* The same for seconds, which may be negative. The text is empty if the year does not fit an
 * int. */
char *utc_time_format_s(int64_t seconds, enum utc_time_layout layout, char text[UTC_TIME_SIZE]);

/* The calendar fields of a time; all 0 if the year does not fit an int. */
struct tm utc_time_fields(int64_t seconds);
