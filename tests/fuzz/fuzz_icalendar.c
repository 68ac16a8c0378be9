/* SPDX-License-Identifier: Apache-2.0 */
/* An iCalendar object; its busy periods are in order and inside the window. */
#include "base/util/mem.h"
#include "proto/calendar/icalendar.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct icalendar_reader reader = {.owner = "a@b", .time_zone = "Europe/Berlin"};
    struct busy_time busy = {.window = {1774656000, 1774828800}}; /* 28 and 29 March 2026 */
    char *text = mem_text(data, size);
    int64_t end_s = busy.window.start_s - 1;

    (void)icalendar_read(&reader, text, &busy);
    free(text);
    for (size_t i = 0; i < busy.count; end_s = busy.periods[i++].end_s)
        if (busy.periods[i].start_s <= end_s || busy.periods[i].end_s > busy.window.end_s ||
            busy.periods[i].end_s <= busy.periods[i].start_s)
            abort();
    return 0;
}
