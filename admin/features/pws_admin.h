/* SPDX-License-Identifier: Apache-2.0 */
/* PwsService and the pws checks. The admin loop passes a query to the thread of the Presence
 * Web Service (admin_hooks.h), which fills it in and returns it. */
#pragma once

#include "base/event/mailbox.h"
#include "base/util/arena.h"
#include "cluster/services/core/services_module.h"
#include "presenced/admin/v1/pws.pb-c.h"

struct pws_admin_query {
    struct message message; /* used by the thread that holds the query */
    void *taker;            /* likewise */
    /* A listing returns what matches either field, or everything if application is "". A logout
     * ends the application's session of that user, or all its sessions if user is "". */
    const char *application, *user;
    bool is_logout;
    struct arena arena;
    Admin__PwsStatus status; /* for a logout, only session_count */

    /* Set by the requester. */
    struct rpc_call *call;
    struct check_report *check;
    struct loop *home;
    int rc;
};

/* Returns the query, exactly once. rc: 0 or an error. Any thread. */
void pws_admin_answer(struct pws_admin_query *query, int rc);

extern const struct services_module pws_admin_module;
