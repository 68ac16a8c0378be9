/* SPDX-License-Identifier: Apache-2.0 */
/* The AXL operations of ILS and of remote clusters. As on Unified CM, the remote clusters are
 * those of the ILS network and those that an administrator has added.
 *
 * Threads: the services loop. */
#pragma once

#include "node/soap/axl/axl_call.h"
#include "proto/rpc/object/kinds_ils.h"

/* The configured remote clusters, then those of the ILS network, which have version 0. Any
 * thread. */
struct axl_ils_remotes {
    Admin__RemoteCluster **all;
    size_t count;
};
struct axl_ils_remotes axl_ils_remotes(const struct statedb_view *view, struct arena *arena);

extern const struct axl_operation axl_ils_operations[];
