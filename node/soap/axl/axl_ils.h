/* SPDX-License-Identifier: Apache-2.0 */
/* The AXL operations of ILS and of remote clusters. As on Unified CM, the remote clusters are
 * those of the ILS network and those that an administrator has added.
 *
 * Threads: the services loop. */
#pragma once

#include "node/soap/axl/axl_call.h"

extern const struct axl_operation axl_ils_operations[];
