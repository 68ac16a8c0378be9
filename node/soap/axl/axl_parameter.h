/* SPDX-License-Identifier: Apache-2.0 */
/* AXL service and enterprise parameters, mapped to the cluster's settings.
 *
 * Threads: the services loop. */
#pragma once

#include "node/soap/axl/axl_call.h"

/* A parameter that has one of Cisco's names. */
struct axl_parameter_value {
    const char *uuid, *name, *value;
    bool is_enterprise; /* or of the service Cisco CallManager */
};

/* Calls each() for all of these. Returns 0 or a store error. Any thread. */
int axl_parameter_each(const struct statedb_view *view, struct arena *arena,
                       void (*each)(const struct axl_parameter_value *parameter, void *arg),
                       void *arg);

extern const struct axl_operation axl_parameter_operations[];
