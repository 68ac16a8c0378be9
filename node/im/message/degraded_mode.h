/* SPDX-License-Identifier: Apache-2.0 */
/* Degraded mode: a worker's behaviour without a quorum. One-to-one messages go to the spool
 * (spool.h) and are sent as early copies (early_delivery.h). Joins and leaves of rooms wait
 * (set_aside.h). Other durable requests are refused. Presence is unaffected.
 *
 * It does not begin while other nodes can take the clients: early copies would be doubled when
 * they move.
 *
 * Threads: the owning worker. */
#pragma once

#include <stdint.h>

#include "base/event/wheel.h"

struct im_worker;

enum {
    DEGRADED_MODE_LOOK_MS = 250,
    DEGRADED_MODE_TIMEOUT_MS = 2000,  /* so that an election does not count as an outage */
    DEGRADED_MODE_LASTING_MS = 15000, /* by then a client would have found a quorum elsewhere */
};

struct degraded_mode {
    struct im_worker *worker;
    struct wheel_timer timer;
    uint64_t since_ms; /* when the quorum was lost; 0: there is one */
    bool is_on;
    bool is_total;     /* is_on, and the other nodes cannot have a quorum either */
    bool is_lasting;   /* is_total, or a long outage: stop waiting for the log */
    bool is_releasing; /* the node cannot serve, as of the last check */
    bool has_stalled;  /* some sessions need a retry at the next check */
    bool is_asleep;    /* there is a quorum, and no check until that changes */
};

void degraded_mode_open(struct degraded_mode *o, struct im_worker *w);
void degraded_mode_close(struct degraded_mode *o);

/* Resumes the checks, which also trim the spool's backlog. */
void degraded_mode_wake(struct degraded_mode *o);
/* The log refused a message for lack of a leader. */
void degraded_mode_begin(struct degraded_mode *o);
/* A session cannot continue now. All sessions try again at the next check. */
void degraded_mode_stalled(struct degraded_mode *o);
