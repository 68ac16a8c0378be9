/* SPDX-License-Identifier: Apache-2.0 */
/* Health checks behind /livez, /readyz and grpc.health.v1. Readiness ignores failures caused by
 * other machines. Threads: admin_health_ready() any; the rest the admin loop. */
#pragma once

#include <stdbool.h>

#include "base/util/strbuf.h"
#include "proto/rpc/rpc_call.h"

struct services_context;

/* Returns whether all checks pass, and appends one line per check ("[+]raft ok", "[-]disk
 * failed: reason") to out, which may be NULL. only: a single check to run, or SPAN_NONE; an
 * unknown name returns false. */
bool admin_health_ready(struct services_context *services, struct span only,
                        struct strbuf *out);

/* grpc.health.v1.Health handlers. Known services: "" and those in the method table. */
void admin_health_check(struct rpc_call *call, const ProtobufCMessage *request);
void admin_health_watch(struct rpc_call *call, const ProtobufCMessage *request);
