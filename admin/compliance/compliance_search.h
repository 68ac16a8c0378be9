/* SPDX-License-Identifier: Apache-2.0 */
/* The search methods of ComplianceService (compliance.proto). A page token is the position at
 * which the search continues, so it is valid on every node. Threads: the admin loop. */
#pragma once

#include "cluster/services/core/services_module.h"

/* A row of the method table for ComplianceService. */
#define COMPLIANCE_SEARCH_METHOD(method, handler, ...)                                         \
    ADMIN_METHOD_WITH(method, AUDITOR, handler, .reads_messages = true, __VA_ARGS__)

extern const struct services_module compliance_search_module;
