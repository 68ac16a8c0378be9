/* SPDX-License-Identifier: Apache-2.0 */
/* Unattended formation: an empty node asks its seeds until it has founded their cluster or
 * joined it (formation_plan.h). Every node with the shared secret answers such questions.
 *
 * Threads: the cluster thread, except formation_hold(). */
#pragma once

#include "base/event/atomic_cell.h"
#include "base/event/loop.h"
#include "base/util/arena.h"
#include "cluster/join/cert_renewal.h"
#include "cluster/join/formation_plan.h"
#include "cluster/link/cluster_types.h"

struct join_call;
struct rpc_call;

#define FORMATION_PROBE_PATH "/presenced.link.v1.FormationService/Probe"

enum { FORMATION_DIGEST_SIZE = 32 };

struct formation_probe {
    struct formation *formation;
    struct join_call *call; /* NULL once answered */
};

/* Zeroed is closed. Set the first group of fields, which are borrowed. */
struct formation {
    const struct cluster_formation *config;
    const struct cert_renewal *identity;
    struct join_client *const *joining;                 /* not NULL during any join */
    void (*join)(struct cluster_join *join, void *arg); /* starts one */
    void *arg;

    char why[CLUSTER_TEXT_SIZE], hint[CLUSTER_TEXT_SIZE]; /* while it waits; otherwise "" */
    struct atomic_cell is_held, obstacle;                 /* to holding it: enum cluster_hold */
    bool is_open, is_founding;
    bool was_refused; /* its reason stays in why during the next attempt */
    uint8_t digest[FORMATION_DIGEST_SIZE];
    struct wheel_timer pause;
    struct formation_probe probes[CLUSTER_SEEDS_MAX];
    struct formation_plan_seed seeds[CLUSTER_SEEDS_MAX];
    size_t probe_count, round_count; /* unanswered; finished */
    struct arena arena;              /* of this round's answers */
    struct cluster_join request;
};

/* Does nothing without config->is_enabled. */
void formation_open(struct formation *f);
/* Cancels the probes. The owner cancels the join. */
void formation_close(struct formation *f);
void formation_done(struct formation *f);

/* An administrator initialises or restores this node: until it restarts, it neither founds nor
 * joins by itself, and does not answer that it is empty. Any thread. */
enum cluster_hold formation_hold(struct formation *f);

/* A handler of link_methods.h. */
void formation_answer(struct rpc_call *call, const ProtobufCMessage *message);
