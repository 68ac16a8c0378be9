/* SPDX-License-Identifier: Apache-2.0 */
#include "base/util/utc_time.h"

#include <stdio.h>
#include <string.h>

/* The letters are those of strftime(), and L and f for milliseconds and microseconds. */
static const char *const utc_patterns[] = {
    [UTC_TIME_RFC3339] = "%Y-%m-%dT%H:%M:%SZ",
    [UTC_TIME_RFC3339_MS] = "%Y-%m-%dT%H:%M:%S.%LZ",
    [UTC_TIME_RFC3339_US] = "%Y-%m-%dT%H:%M:%S.%fZ",
    [UTC_TIME_NO_ZONE] = "%Y-%m-%dT%H:%M:%S",
    [UTC_TIME_BASIC] = "%Y%m%dT%H%M%SZ",
    [UTC_TIME_SQL] = "%Y-%m-%d %H:%M:%S",
    [UTC_TIME_SQL_US] = "%Y-%m-%d %H:%M:%S.%f",
    [UTC_TIME_NAME] = "%Y%m%d-%H%M%S",
    [UTC_TIME_RFC5322] = "%a, %d %b %Y %H:%M:%S",
    [UTC_TIME_RFC1123] = "%a, %d %b %Y %H:%M:%S GMT",
};

static char *utc_put_digits(char *at, int value, int count)
{
    for (int i = count - 1; i >= 0; i--, value /= 10)
        at[i] = (char)('0' + value % 10);
    return at + count;
}

static char *utc_put_year(char *at, long long year)
{
    if (year >= 1000 && year <= 9999)
        return utc_put_digits(at, (int)year, 4);
    return at + snprintf(at, sizeof("-2147481748"), "%lld", year);
}

static char *utc_put_field(char *at, char letter, const struct tm *t, int fraction_us)
{
    switch (letter) {
    case 'a':
        return mempcpy(at, &"SunMonTueWedThuFriSat"[3 * (size_t)t->tm_wday], 3);
    case 'b':
        return mempcpy(at, &"JanFebMarAprMayJunJulAugSepOctNovDec"[3 * (size_t)t->tm_mon], 3);
    case 'Y':
        return utc_put_year(at, t->tm_year + 1900LL);
    case 'm':
        return utc_put_digits(at, t->tm_mon + 1, 2);
    case 'd':
        return utc_put_digits(at, t->tm_mday, 2);
    case 'H':
        return utc_put_digits(at, t->tm_hour, 2);
    case 'M':
        return utc_put_digits(at, t->tm_min, 2);
    case 'S':
        return utc_put_digits(at, t->tm_sec, 2);
    case 'L':
        return utc_put_digits(at, fraction_us / 1000, 3);
    default:
        return utc_put_digits(at, fraction_us, 6);
    }
}

static char *utc_write(int64_t seconds, int fraction_us, enum utc_time_layout layout,
                       char *text)
{
    const struct tm t = utc_time_fields(seconds);
    char *at = text;

    for (const char *p = t.tm_mday ? utc_patterns[layout] : ""; *p; p++) {
        if (*p == '%')
            at = utc_put_field(at, *++p, &t, fraction_us);
        else
            *at++ = *p;
    }
    *at = '\0';
    return text;
}

char *utc_time_format(uint64_t us, enum utc_time_layout layout, char text[UTC_TIME_SIZE])
{
    return utc_write((int64_t)(us / 1000000), (int)(us % 1000000), layout, text);
}

char *utc_time_format_s(int64_t seconds, enum utc_time_layout layout, char text[UTC_TIME_SIZE])
{
    return utc_write(seconds, 0, layout, text);
}

struct tm utc_time_fields(int64_t seconds)
{
    const time_t since_1970 = (time_t)seconds;
    struct tm fields;

    return gmtime_r(&since_1970, &fields) ? fields : (struct tm){0};
}
