/* SPDX-License-Identifier: Apache-2.0 */
/* The audit trail: replicated records of the admin API's changes, reads of users' data, logins
 * and refusals, kept for audit.retention. A call is answered when its record is safe in
 * audit_queue. Records beyond the queue's limit are dropped and counted.
 *
 * Refusals of unauthenticated callers are limited to AUDIT_TRAIL_ANONYMOUS_BURST and then one a
 * minute, for console logins, for other API calls and for the other interfaces each. So a flood
 * does not become Raft writes. One record, ten minutes later, counts those that were left out.
 * These refusals are answered at once.
 *
 * The parts of one bulk upload share a record, because only the last has an effect.
 *
 * Threads: the admin loop. */
#pragma once

#include "admin/access/audit_queue.h"
#include "cluster/services/core/services_module.h"
#include "proto/rpc/rpc_call.h"

enum { AUDIT_TRAIL_ANONYMOUS_BURST = 20 };

extern const struct services_module audit_trail_module;

/* Whether the calls of a method are recorded even if the caller has its role. */
bool audit_trail_covers(const struct rpc_method *method);

/* Records a finished or refused call, if it is of a kind listed above. Returns whether its
 * answer must wait for audit_trail_wait(). */
bool audit_trail_add_call(struct services_context *services, const struct rpc_call *call);

/* An administrative request to another interface, which calls no method of the admin API. */
struct audit_trail_event {
    const char *operation; /* such as "AXL/executeSQLQuery" */
    struct rpc_caller caller;
    const char *field, *value; /* the request's one argument; NULL: none */
    const char *users;         /* may be NULL, like the message */
    enum rpc_status status;
    const char *message;
};

/* Returns as audit_trail_add_call(). */
bool audit_trail_add_event(struct services_context *services,
                           const struct audit_trail_event *event);

/* audit_queue_wait() for the records so far. */
bool audit_trail_wait(struct services_context *services, struct audit_queue_waiter *waiter);
