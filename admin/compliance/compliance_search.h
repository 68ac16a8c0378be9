/* SPDX-License-Identifier: Apache-2.0 */
/* The search methods of ComplianceService (compliance.proto). A page token is the position at
 * which the search continues, so it is valid on every node. Threads: the admin loop. */
#pragma once

#include "cluster/services/core/services_module.h"

/* A row of the method table for ComplianceService. */
#define COMPLIANCE_SEARCH_METHOD(method, in_, out_, handle_, ...)                              \
    {                                                                                          \
        .path = "/presenced.admin.v1.ComplianceService/" method,                               \
        .in = &admin__##in_##__descriptor, .out = &admin__##out_##__descriptor,                \
        .role = RPC_ROLE_AUDITOR, .reads_messages = true, .handle = (handle_), __VA_ARGS__     \
    }

extern const struct services_module compliance_search_module;
