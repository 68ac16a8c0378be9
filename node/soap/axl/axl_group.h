/* SPDX-License-Identifier: Apache-2.0 */
/* The AXL operations on presence redundancy groups.
 *
 * Threads: the services loop. */
#pragma once

#include "node/soap/axl/axl_call.h"

extern const struct axl_operation axl_group_operations[];
