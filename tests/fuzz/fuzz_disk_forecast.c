/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as a disk history: it takes a further measurement, and gives a forecast. */
#include <assert.h>
#include <stdint.h>

#include "admin/system/disk_forecast.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    struct disk_forecast f = disk_forecast_unpack(span_of(bytes, size));

    disk_forecast_note(&f, UINT64_C(20002) * DISK_FORECAST_DAY_S, 5000);
    assert(f.count >= 1 && f.count <= DISK_FORECAST_DAYS);
    assert(disk_forecast_days(&f, 10000) >= 0);
    return 0;
}
