/* SPDX-License-Identifier: Apache-2.0 */
/* gRPC server reflection, v1 and v1alpha, for the services of rpc_api.h.
 * Threads: the admin loop. */
#pragma once

#include "cluster/services/core/services_module.h"

extern const struct services_module grpc_reflection_module;
