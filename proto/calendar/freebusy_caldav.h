/* SPDX-License-Identifier: Apache-2.0 */
/* CalDAV (RFC 4791): PROPFIND lists the calendars at one user's URL, and a calendar-query
 * REPORT reads the events of each. free-busy-query and expansion by the server are not used,
 * because common servers lack them. */
#pragma once

#include "proto/calendar/freebusy.h"

extern const struct freebusy_protocol freebusy_caldav_protocol;
