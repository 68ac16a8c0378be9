/* SPDX-License-Identifier: Apache-2.0 */
/* Asks all telephony clusters about one user, for the user's page. A presenced cluster answers
 * the AXL operation getUserLogins; any other is asked for getUser.
 *
 * Threads: the admin loop. */
#pragma once

#include "presenced/admin/v1/person.pb-c.h"
#include "proto/rpc/rpc_call.h"

#define TELEPHONY_PERSON_ACTIVE      "active"
#define TELEPHONY_PERSON_OTHER       "other-person"
#define TELEPHONY_PERSON_UNREACHABLE "unreachable"

enum { TELEPHONY_PERSON_EVENTS_MAX = 50 }; /* from one cluster */

/* In the call's arena, like its results. */
struct telephony_person {
    struct rpc_call *call;
    Admin__PersonDetails *details;       /* has the entry; gets `telephony` */
    void (*done)(struct rpc_call *call); /* called once, possibly at once */

    Admin__LoginList logins; /* if details->has_history */
    bool has_learned;        /* an ILS hub names further clusters, which cannot be asked */
    size_t waiting_count;
};

/* The call must stay open until done(), which takes at most twice TELEPHONY_REMOTE_LOOKUP_MS.
 */
void telephony_person_ask(struct telephony_person *person);
