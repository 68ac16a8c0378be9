/* SPDX-License-Identifier: Apache-2.0 */
/* Implements replication/replica.h for node/im, over a simulated node. Proposals reach the
 * replicator, and results reach the originating loop, after a short delay.
 *
 * Single-threaded. */
#pragma once

#include <stdint.h>

#include "replication/raft/read_index.h"
#include "replication/replica.h"
#include "tests/sim/sim_node.h"

/* faults: the run's mask, of which the hangs and the lost results happen here. */
struct replica *service_replica_new(struct sim_node *node, uint64_t node_id,
                                    struct sim_clock *clock, uint64_t seed, uint32_t faults);
/* Call when no listener is left. */
void service_replica_free(struct replica *r);

/* The process dies: pending calls complete with ERR_CLOSED, and new ones are refused. The state
 * can still be read. */
void service_replica_close(struct replica *r);

/* Callbacks from the simulated node. */
void service_replica_applied(struct replica *r, uint64_t index);
void service_replica_changed(struct replica *r);
void service_replica_answered(struct proposal *p);
void service_replica_read_ready(struct read_index_read *read);
