/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/system/disk_forecast.h"

#include <math.h>

#include "base/util/cursor.h"

enum { FORECAST_WEEK = 7 };

static void forecast_append(struct disk_forecast *f, uint64_t used)
{
    if (f->count == DISK_FORECAST_DAYS)
        memmove(f->used, f->used + 1, --f->count * sizeof(f->used[0]));
    f->used[f->count++] = used;
}

void disk_forecast_note(struct disk_forecast *f, uint64_t now_s, uint64_t used)
{
    const uint32_t day = (uint32_t)(now_s / DISK_FORECAST_DAY_S);

    for (; f->count > 0 && f->today > day; f->today--)
        f->count--;
    if (f->count == 0 || day - f->today >= DISK_FORECAST_DAYS) {
        *f = (struct disk_forecast){.today = day, .count = 1, .used = {used}};
        return;
    }
    const uint64_t last = f->used[f->count - 1], gap = day - f->today;
    if (gap == 0 && used < last)
        f->used[f->count - 1] = used;
    for (uint64_t n = 1; n <= gap; n++)
        forecast_append(f, used >= last ? used - (used - last) / gap * (gap - n)
                                        : used + (last - used) / gap * (gap - n));
    f->today = day;
}

/* From day n to the next. */
static double forecast_change(const struct disk_forecast *f, size_t n)
{
    return (double)f->used[n + 1] - (double)f->used[n];
}

static bool forecast_is_one_time(const struct disk_forecast *f, size_t n, size_t changes)
{
    const double change = forecast_change(f, n);

    if (change == 0)
        return false;
    for (size_t other = 0; other < changes; other++)
        if (other != n && forecast_change(f, other) / change >= 0.5)
            return false;
    return true;
}

double disk_forecast_growth(const struct disk_forecast *f)
{
    double sum = 0;
    size_t counted = 0;

    if (f->count <= DISK_FORECAST_DAYS_MIN)
        return 0;
    const size_t changes = f->count - 2; /* today's lowest use may be still to come */
    for (size_t n = changes > FORECAST_WEEK ? changes - FORECAST_WEEK : 0; n < changes; n++) {
        const bool is_usual = !forecast_is_one_time(f, n, changes);
        if (!is_usual &&
            (n < FORECAST_WEEK || forecast_is_one_time(f, n - FORECAST_WEEK, changes)))
            continue;
        sum += forecast_change(f, is_usual ? n : n - FORECAST_WEEK);
        counted++;
    }
    return sum > 0 ? sum / (double)counted : 0;
}

double disk_forecast_days(const struct disk_forecast *f, uint64_t usable)
{
    const double growth = disk_forecast_growth(f);

    if (growth == 0)
        return INFINITY;
    /* Today may have seen nothing but a snapshot copy so far. */
    const double today = (double)f->used[f->count - 1];
    const double expected = (double)f->used[f->count - 2] + growth;
    const double left = (double)usable - MIN(today, expected);
    return left > 0 ? left / growth : 0;
}

void disk_forecast_pack(const struct disk_forecast *f, struct strbuf *out)
{
    strbuf_add_u32be(out, f->today);
    for (size_t i = 0; i < f->count; i++)
        strbuf_add_u64be(out, f->used[i]);
}

struct disk_forecast disk_forecast_unpack(struct span bytes)
{
    struct disk_forecast f = {.count = 0};
    struct cursor in = cursor_of(bytes.ptr, bytes.size);

    if (bytes.size % 8 != 4 || bytes.size > DISK_FORECAST_PACKED_MAX)
        return f;
    f.today = cursor_u32be(&in);
    while (cursor_left(&in) > 0) {
        const uint64_t high = cursor_u32be(&in);
        f.used[f.count++] = high << 32 | cursor_u32be(&in);
    }
    return f;
}
