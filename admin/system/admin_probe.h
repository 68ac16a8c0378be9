/* SPDX-License-Identifier: Apache-2.0 */
/* ProbeService handlers (services_context.h): store operations for benchmarks and tests
 * (probe.proto). Refused unless enabled in node.yaml. */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module admin_probe_module;
