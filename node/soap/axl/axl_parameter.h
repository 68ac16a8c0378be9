/* SPDX-License-Identifier: Apache-2.0 */
/* AXL service and enterprise parameters, mapped to the cluster's settings.
 *
 * Threads: the services loop. */
#pragma once

#include "node/soap/axl/axl_call.h"

extern const struct axl_operation axl_parameter_operations[];
