/* SPDX-License-Identifier: Apache-2.0 */
/* ClusterService.Initialize handler (services_context.h): bootstraps a cluster. */
#pragma once

#include "base/util/span.h"
#include "cluster/services/core/services_module.h"
#include "presenced/store/v1/store.pb-c.h"
#include "proto/rpc/rpc_call.h"

enum { ADMIN_CLUSTER_ID_SIZE = 16 };

extern const struct services_module admin_cluster_module;

/* Whether this node may bootstrap a cluster for the domain. If not, fails the call. */
bool admin_cluster_may_begin(struct rpc_call *call, struct span domain);

/* Builds the bootstrap command, with this node as the first member, in the call's arena. */
const Store__Command *admin_cluster_founding(struct rpc_call *call, const uint8_t *cluster_id,
                                             const char *domain);

/* Call once the bootstrap is applied: the node starts serving. */
void admin_cluster_begun(const struct rpc_call *call, const char *domain);
