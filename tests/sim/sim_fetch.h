/* SPDX-License-Identifier: Apache-2.0 */
/* Snapshot transfer between simulated nodes. It uses the real checkpoint and receive code. The
 * chunks travel over the simulated network, so they can be lost or late, and the serving node
 * can crash.
 *
 * Single-threaded. */
#pragma once

#include "replication/replicator.h"
#include "tests/sim/sim_net.h"

struct sim_fetch;

struct sim_fetch_config {
    const char *dir; /* the node's directory */
    size_t number;   /* its index in the network */
    bool is_witness;
    struct sim_clock *clock;
    struct sim_net *net;
    struct prng *prng;
    uint64_t *fetched_count;
};

struct sim_fetch *sim_fetch_new(const struct sim_fetch_config *config);
void sim_fetch_free(struct sim_fetch *f);

/* Call when the node starts, and sim_fetch_crash() when it stops. */
void sim_fetch_start(struct sim_fetch *f, struct replicator *replicator,
                     struct statedb *statedb);
void sim_fetch_crash(struct sim_fetch *f);

/* For replicator_io.fetch. */
void sim_fetch_want(struct sim_fetch *f, uint64_t index, size_t from);
void sim_fetch_received(struct sim_fetch *f, size_t from, struct span message);
