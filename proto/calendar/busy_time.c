/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/calendar/busy_time.h"

#include "base/util/cleanup.h"
#include "base/util/strbuf.h"
#include "proto/xmpp/core/xmpp_time.h"

void busy_time_add(struct busy_time *busy, int64_t start_s, int64_t end_s)
{
    struct busy_time_period added = {MAX(start_s, busy->window.start_s),
                                     MIN(end_s, busy->window.end_s)};
    struct busy_time_period *periods = busy->periods;
    size_t first = 0;

    if (added.start_s >= added.end_s)
        return;
    while (first < busy->count && periods[first].end_s < added.start_s)
        first++;
    if (first == BUSY_TIME_PERIODS_MAX)
        return;
    size_t after = first; /* the periods from first to here merge into the new one */
    for (; after < busy->count && periods[after].start_s <= added.end_s; after++) {
        if (periods[after].start_s < added.start_s)
            added.start_s = periods[after].start_s;
        if (periods[after].end_s > added.end_s)
            added.end_s = periods[after].end_s;
    }
    size_t later_count = busy->count - after;
    if (first + 1 + later_count > BUSY_TIME_PERIODS_MAX)
        later_count--;
    memmove(periods + first + 1, periods + after, later_count * sizeof(*periods));
    periods[first] = added;
    busy->count = first + 1 + later_count;
}

bool busy_time_parse(struct span text, int64_t *ret_s)
{
    CLEANUP(strbuf_done) struct strbuf utc = {0};
    uint64_t us = 0;

    strbuf_add(&utc, text);
    strbuf_add_byte(&utc, 'Z');
    if (xmpp_time_parse(strbuf_span(&utc), &us) < 0 && xmpp_time_parse(text, &us) < 0)
        return false;
    *ret_s = (int64_t)(us / 1000000);
    return true;
}
