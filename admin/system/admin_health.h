/* SPDX-License-Identifier: Apache-2.0 */
/* Health checks behind /livez, /readyz and grpc.health.v1. Readiness ignores failures caused by
 * other machines. Threads: admin_health_ready() any; the rest the admin loop. */
#pragma once

#include "base/util/strbuf.h"
#include "cluster/ha/admission.h"
#include "cluster/services/core/services_module.h"

struct services_context;

/* Returns whether all checks pass, and appends one line per check ("[+]raft ok", "[-]disk
 * failed: reason") to out, which may be NULL. only: a single check to run, or SPAN_NONE; an
 * unknown name returns false. */
bool admin_health_ready(struct services_context *services, struct span only,
                        struct strbuf *out);

extern const struct services_module admin_health_module;

/* Whether this node takes clients now. Any thread. */
struct admission admin_health_admission(const struct services_context *services);

/* Whether this node has no leader, and admission_is_in_minority(). Any thread. */
bool admin_health_is_in_minority(const struct services_context *services);
