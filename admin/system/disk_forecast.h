/* SPDX-License-Identifier: Apache-2.0 */
/* Estimates when a file system will be full, from its use on the last days.
 *
 * A day counts with its lowest use, which leaves out the temporary files of compactions and
 * snapshot copies. The growth is the mean of the last seven changes from day to day, so
 * weekends weigh as they should, and a store that retention keeps at one size has none. A
 * change that is more than twice as large as every other in its direction in two weeks is taken
 * as a one-time event, such as an import or a large compaction, and is replaced by that of a
 * week earlier.
 *
 * Pure. Zeroed is an empty history. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/util/span.h"
#include "base/util/strbuf.h"

enum {
    DISK_FORECAST_DAYS = 16,    /* today, and enough complete days for 14 changes */
    DISK_FORECAST_DAYS_MIN = 4, /* complete days before there is a forecast */
    DISK_FORECAST_DAY_S = 24 * 3600,
    DISK_FORECAST_PACKED_MAX = 4 + 8 * DISK_FORECAST_DAYS, /* bytes */
};

struct disk_forecast {
    uint32_t today; /* days since 1970; the day of the last entry */
    size_t count;
    uint64_t used[DISK_FORECAST_DAYS]; /* bytes, on consecutive days */
};

/* Records a measurement. Days without one are interpolated. If the clock has gone back, the
 * later days are forgotten. */
void disk_forecast_note(struct disk_forecast *f, uint64_t now_s, uint64_t used);

/* Bytes a day; 0 if the use does not grow, or the history is too short. */
double disk_forecast_growth(const struct disk_forecast *f);

/* Days until the use reaches `usable` bytes; INFINITY without growth. */
double disk_forecast_days(const struct disk_forecast *f, uint64_t usable);

/* u32be today, then u64be for each day. Anything else unpacks as an empty history. */
void disk_forecast_pack(const struct disk_forecast *f, struct strbuf *out);
struct disk_forecast disk_forecast_unpack(struct span bytes);
