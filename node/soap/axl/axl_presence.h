/* SPDX-License-Identifier: Apache-2.0 */
/* Operations of the AXL schema of IM and Presence, which differs from that of Unified CM: the
 * version, the nodes and a user's contacts. Threads: the services loop. */
#pragma once

#include "node/soap/axl/axl_call.h"

extern const struct axl_operation axl_presence_operations[];
