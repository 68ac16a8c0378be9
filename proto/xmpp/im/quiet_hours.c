/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/xmpp/im/quiet_hours.h"

#include <unicode/ucal.h>
#include <unicode/ustring.h>

#include "base/util/decimal.h"

enum { QUIET_HOURS_ZONE_SIZE = 64 };

static uint64_t quiet_hours_number(const struct xml_node *quiet, const char *name)
{
    uint64_t number = 0;
    return decimal_u64(xml_node_attr(quiet, name), &number) == 0 ? number : 0;
}

bool quiet_hours_hold(const struct xml_node *quiet, uint64_t now_s)
{
    UChar zone[QUIET_HOURS_ZONE_SIZE];
    UErrorCode code = U_ZERO_ERROR;
    int32_t size = 0;

    if (!quiet || now_s < quiet_hours_number(quiet, "until"))
        return quiet != NULL;
    const uint64_t from = quiet_hours_number(quiet, "from"),
                   to = quiet_hours_number(quiet, "to");
    const struct span days = xml_node_attr(quiet, "days"), name = xml_node_attr(quiet, "zone");
    if ((from == to && days.size == 0) || name.size == 0 || name.size >= QUIET_HOURS_ZONE_SIZE)
        return false;
    (void)u_strFromUTF8(zone, QUIET_HOURS_ZONE_SIZE, &size, name.ptr, (int32_t)name.size,
                        &code);
    UCalendar *calendar = ucal_open(zone, size, "en", UCAL_GREGORIAN, &code);
    if (!calendar)
        return false;
    ucal_setMillis(calendar, (UDate)now_s * 1000, &code);
    const uint64_t minute = (uint64_t)ucal_get(calendar, UCAL_HOUR_OF_DAY, &code) * 60 +
                            (uint64_t)ucal_get(calendar, UCAL_MINUTE, &code);
    const char day = (char)('0' + ucal_get(calendar, UCAL_DAY_OF_WEEK, &code) - UCAL_SUNDAY);
    ucal_close(calendar);
    return U_SUCCESS(code) &&
           (span_index(days, day) < days.size ||
            (from <= to ? minute >= from && minute < to : minute >= from || minute < to));
}
