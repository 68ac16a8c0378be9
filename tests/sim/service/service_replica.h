/* SPDX-License-Identifier: Apache-2.0 */
/* The replica of replication/replica.h as node/im sees it, over a simulated node: proposals
 * take a moment to get to the replicator, and their answers to get home.
 *
 * Single-threaded. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "replication/raft/readindex.h"
#include "replication/replica.h"
#include "tests/sim/sim_node.h"

/* may_hang: its thread does not always come at once. */
struct replica *service_replica_new(struct sim_node *node, struct sim_clock *clock,
                                    uint64_t seed, bool may_hang);
/* When nobody listens any more. */
void service_replica_free(struct replica *r);

/* The process dies: what is open is answered with ERR_CLOSED, all else refused. The state can
 * still be read. */
void service_replica_close(struct replica *r);

/* What the node reports. */
void service_replica_applied(struct replica *r, uint64_t index);
void service_replica_answered(struct proposal *p);
void service_replica_read_ready(struct readindex_read *read);
