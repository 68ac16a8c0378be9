/* SPDX-License-Identifier: Apache-2.0 */
/* Decides whether this node can serve, and whether it releases its clients.
 *
 * To the reasons that others raise (replication/impairment.h) it adds two that follow from the
 * other nodes' reports: this node is unreachable, or it makes no progress while they do. A node
 * with a reason releases its clients while another node can serve them; a duplicate always
 * does. A release begins only while its cause is present. If other nodes may share the cause,
 * one of them must first go on serving for SELF_CHECK_SHARED_MS.
 *
 * A reason outlasts its cause by a hold time, which doubles for a node that fails again soon.
 * Time is counted in steps, so a pause of the process is no fault.
 *
 * A pure state machine; plain data, zeroed is ready. */
#pragma once

#include "cluster/ha/cluster_status.h"

enum {
    SELF_CHECK_STEP_MS = 500,
    SELF_CHECK_GRACE_MS = 3000,  /* longer than an election or a reconnection */
    SELF_CHECK_SHARED_MS = 4000, /* all nodes find and report a shared cause within this */
    SELF_CHECK_HOLD_MS = 3000,
    SELF_CHECK_HOLD_MAX_MS = 24000,
    SELF_CHECK_STEADY_MS = 30000, /* without a reason; the hold time then starts over */
};

struct self_check_input {
    uint32_t impairments;              /* IMPAIRMENT_BIT()s */
    bool is_serving;                   /* the front ends are open */
    uint64_t leader_id;                /* as in struct replica_status */
    const struct cluster_nodes *nodes; /* may be NULL */
};

struct self_check {
    struct impairment_verdict verdict;  /* sets the first three fields */
    uint64_t unreachable_ms, behind_ms; /* how long each has lasted */
    uint64_t clear_ms;                  /* since the last cause ended */
    uint64_t served_ms;                 /* by another node, without a break, during the cause */
    uint64_t hold_ms;
};

/* Call every SELF_CHECK_STEP_MS. */
void self_check_step(struct self_check *s, const struct self_check_input *in);

/* Whether another node would serve a client that came to it now. */
bool self_check_can_serve(const struct cluster_node *node);
