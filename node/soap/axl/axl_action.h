/* SPDX-License-Identifier: Apache-2.0 */
/* AXL operations that are actions: version, password check, LDAP sync and key sync.
 *
 * Threads: the services loop. */
#pragma once

#include "node/soap/axl/axl_call.h"

extern const struct axl_operation axl_action_operations[];
