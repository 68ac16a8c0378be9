/* SPDX-License-Identifier: Apache-2.0 */
/* Decides whether this node takes clients. Readiness, the drain and every client listener
 * follow this decision.
 *
 * A witness and a removed node always refuse clients. An impaired node refuses them while it
 * releases its clients, and a drained node while another node serves.
 *
 * To refuse is to close the ports of XMPP, WebSocket and BOSH, and to answer 503 over HTTP and
 * SIP. That sends a client to its next server (RFC 6120, 3.2.1; RFC 3263, 4.3). A node that
 * only lacks a quorum takes clients.
 *
 * Threads: any. */
#pragma once

#include "cluster/ha/cluster_status.h"

struct placement;

/* Of a 503. Anybody may read it, so it gives no reason. */
#define ADMISSION_UNAVAILABLE_TEXT "This node cannot serve: use another one"

enum admission_reason {
    ADMISSION_OPEN, /* it takes clients */
    ADMISSION_WITNESS,
    ADMISSION_REMOVED,
    ADMISSION_IMPAIRED, /* self_check.h */
    ADMISSION_DRAINED,  /* or failed over by an administrator */
};

/* Zeroed, it takes clients. */
struct admission {
    enum admission_reason reason;
    bool is_refusing;
    bool is_unfit;       /* it must not finish a login, nor keep a connection */
    bool is_provisional; /* it can change without a log entry */
};

struct admission_input {
    bool is_witness, is_removed, is_releasing, is_drained;
    /* Only for a drained node: the states in the log, and the reports. nodes may be NULL. */
    const struct placement *placement;
    const struct cluster_nodes *nodes;
};

/* Longer than an election, and than a load balancer needs to notice a hung node. */
enum { ADMISSION_MINORITY_MS = 8000 };

struct admission admission_evaluate(const struct admission_input *in);

/* The reason as a sentence; "" for ADMISSION_OPEN. */
const char *admission_text(const struct admission *admission);

/* Whether half of the voters or more have been silent for ADMISSION_MINORITY_MS. Only a load
 * balancer can know whether they serve. nodes may be NULL. */
bool admission_is_in_minority(const struct cluster_nodes *nodes);
