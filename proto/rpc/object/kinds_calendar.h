/* SPDX-License-Identifier: Apache-2.0 */
/* Kinds of configuration objects: calendar servers. */
#pragma once

#include "presenced/admin/v1/calendar.pb-c.h"
#include "proto/rpc/object/object_kind.h"

enum { KINDS_CALENDAR_SERVER = 190 };

OBJECT_KIND_DECLARE(kinds_calendar_server, Admin__CalendarServer);

extern const struct object_kind_table kinds_calendar_table;
