/* SPDX-License-Identifier: Apache-2.0 */
/* Answers the admin API's queries from the records, which cover the whole cluster. */
#pragma once

#include "node/calendar/calendar_context.h"

struct calendar_admin_query;

void calendar_report_answer(const struct calendar_context *context,
                            struct calendar_admin_query *query);
