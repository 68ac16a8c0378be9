/* SPDX-License-Identifier: Apache-2.0 */
/* Kinds of configuration objects: calendar servers. */
#pragma once

#include "presenced/admin/v1/calendar.pb-c.h"
#include "proto/rpc/object/object_kind.h"

enum { KINDS_CALENDAR_SERVER = 190 };

extern const struct object_kind kinds_calendar_server;

extern const struct object_kind_table kinds_calendar_table;
