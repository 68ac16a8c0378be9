/* SPDX-License-Identifier: Apache-2.0 */
/* The audit trail: replicated records of the admin API's changes, reads of users' data, logins
 * and refusals, kept for audit.retention. A node proposes a record right after its call has
 * ended. Records wait in audit_queue while the store accepts no writes, for example without a
 * quorum. Records beyond the queue's limit are dropped and counted.
 *
 * Refusals of unauthenticated callers are limited to AUDIT_TRAIL_ANONYMOUS_BURST and then one a
 * minute, for console logins, for other API calls and for the other interfaces each. So a flood
 * does not become Raft writes. One record, ten minutes later, counts those that were left out.
 *
 * The parts of one import or bulk upload share a record.
 *
 * Threads: the admin loop. */
#pragma once

#include "cluster/services/core/services_module.h"
#include "proto/rpc/rpc_call.h"

enum { AUDIT_TRAIL_ANONYMOUS_BURST = 20 };

extern const struct services_module audit_trail_module;

/* Whether the calls of a method are recorded even if the caller has its role. */
bool audit_trail_covers(const struct rpc_method *method);

/* Records a finished or refused call, if it is of a kind listed above. request and message may
 * be NULL. */
void audit_trail_add(struct services_context *services, const struct rpc_method *method,
                     const struct rpc_caller *caller, const ProtobufCMessage *request,
                     enum rpc_status status, const char *message);

/* The same for a call that reached its handler; the record also lists the users that it named.
 */
void audit_trail_add_call(struct services_context *services, const struct rpc_call *call,
                          enum rpc_status status);

/* An administrative request to another interface, which calls no method of the admin API. */
struct audit_trail_event {
    const char *operation; /* such as "AXL/executeSQLQuery" */
    struct rpc_caller caller;
    const char *field, *value; /* the request's one argument; NULL: none */
    const char *users;         /* may be NULL, like the message */
    enum rpc_status status;
    const char *message;
};

void audit_trail_add_event(struct services_context *services,
                           const struct audit_trail_event *event);
