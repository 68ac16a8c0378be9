/* SPDX-License-Identifier: Apache-2.0 */
/* The rules of calendar servers, CalendarService and the calendar checks. The admin loop passes
 * a query to the calendar thread (admin_hooks.h), which fills it in and returns it. */
#pragma once

#include "base/event/mailbox.h"
#include "base/util/arena.h"
#include "cluster/services/core/services_module.h"
#include "presenced/admin/v1/calendar.pb-c.h"

struct calendar_admin_query {
    struct message message; /* used by the thread that holds the query */
    const char *address;    /* a user's address; NULL requests the status */
    bool is_refresh;
    struct arena arena;
    Admin__CalendarStatus status;
    Admin__CalendarUser *user;

    /* Set by the requester. */
    struct rpc_call *call;
    struct check_report *check;
    struct loop *home;
    int rc;
};

/* Returns the query, exactly once. Any thread. rc is 0 or one of:
 *   ERR_NOT_FOUND  no server has the user
 *   ERR_FULL       the server is throttling
 *   ERR_CLOSED     the node is stopping, or the server's object has changed */
void calendar_admin_answer(struct calendar_admin_query *query, int rc);

extern const struct services_module calendar_admin_module;
