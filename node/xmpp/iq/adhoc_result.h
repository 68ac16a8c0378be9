/* SPDX-License-Identifier: Apache-2.0 */
/* Formats admin API responses as result form fields (XEP-0133). Each function takes one
 * response of a type that its commands request. */
#pragma once

#include "node/xmpp/iq/adhoc_admin.h"

/* Which users to count or list. */
enum {
    ADHOC_RESULT_REGISTERED,
    ADHOC_RESULT_DISABLED,
    ADHOC_RESULT_ONLINE,
    ADHOC_RESULT_ACTIVE, /* at least one client is available */
    ADHOC_RESULT_IDLE,
};

void adhoc_result_roster(struct adhoc_admin_plan *plan, const void *answer);
void adhoc_result_last(struct adhoc_admin_plan *plan, const void *answer);
void adhoc_result_stats(struct adhoc_admin_plan *plan, const void *answer);
void adhoc_result_count(struct adhoc_admin_plan *plan, const void *answer);
void adhoc_result_list(struct adhoc_admin_plan *plan, const void *answer);
void adhoc_result_online(struct adhoc_admin_plan *plan, const void *answer);
