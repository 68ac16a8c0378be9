/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/ldap/ldap_schedule.h"

#include <time.h>

#include "base/util/utc_time.h"

enum { SCHEDULE_US = 1000000 };

bool ldap_schedule_read_time(const char *text, uint64_t *ret_us)
{
    struct tm fields = {0};
    const char *rest = strptime(text, "%Y-%m-%d", &fields);
    if (!rest || (*rest != ' ' && *rest != 'T') ||
        !(rest = strptime(rest + 1, "%H:%M", &fields)))
        return false;
    if (*rest == ':')
        rest = strptime(rest, ":%S", &fields);
    if (rest && *rest)
        rest = strptime(rest, "%z", &fields);
    if (!rest || *rest)
        return false;
    const long offset = fields.tm_gmtoff;
    const int day = fields.tm_mday;
    const time_t seconds = timegm(&fields) - offset;
    *ret_us = seconds > 0 ? (uint64_t)seconds * SCHEDULE_US : 0;
    return seconds > 0 && fields.tm_mday == day; /* timegm() turns 30 February into March */
}

char *ldap_schedule_write_time(uint64_t us, struct arena *arena)
{
    return utc_time_format(us, UTC_TIME_SQL, arena_zeroed(arena, UTC_TIME_SIZE));
}

uint64_t ldap_schedule_interval_us(const Admin__LdapDirectory *directory)
{
    static const struct {
        const char *name;
        uint64_t seconds;
    } units[] = {
        {"minute", 60}, {"hour", 3600}, {"day", 86400}, {"week", 604800}, {"month", 2592000}};
    for (size_t i = 0; i < COUNT_OF(units); i++)
        if (strcmp(units[i].name, directory->sync_unit) == 0)
            return directory->sync_interval * units[i].seconds * SCHEDULE_US;
    return 0;
}

uint64_t ldap_schedule_next_us(const Admin__LdapDirectory *directory, uint64_t last_start_us)
{
    uint64_t first_us = 0;
    if (!ldap_schedule_read_time(directory->first_sync_time, &first_us))
        return 0;
    if (last_start_us < first_us)
        return first_us;
    const uint64_t interval_us = ldap_schedule_interval_us(directory);
    return interval_us ? first_us + ((last_start_us - first_us) / interval_us + 1) * interval_us
                       : 0;
}
