/* SPDX-License-Identifier: Apache-2.0 */
/* Formats admin API responses as result form fields (XEP-0133). Each function takes one
 * response of a type that its commands request. */
#pragma once

#include "node/xmpp/iq/admin_command.h"

/* Which users to count or list. */
enum {
    ADMIN_RESULT_REGISTERED,
    ADMIN_RESULT_DISABLED,
    ADMIN_RESULT_ONLINE,
    ADMIN_RESULT_ACTIVE, /* at least one client is available */
    ADMIN_RESULT_IDLE,
};

void admin_result_roster(struct admin_command_plan *plan, const void *answer);
void admin_result_last(struct admin_command_plan *plan, const void *answer);
void admin_result_stats(struct admin_command_plan *plan, const void *answer);
void admin_result_count(struct admin_command_plan *plan, const void *answer);
void admin_result_list(struct admin_command_plan *plan, const void *answer);
void admin_result_online(struct admin_command_plan *plan, const void *answer);
