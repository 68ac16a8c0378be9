/* SPDX-License-Identifier: Apache-2.0 */
/* Node drain: disconnects clients gradually after an administrator moves this node's users
 * away. A resumable client has its connection dropped and resumes on another node; its session
 * waits here until then, and contacts see no change. Other clients receive a shutdown error and
 * log in again.
 *
 * The node refuses connections meanwhile. A client that logs in here all the same, and cannot
 * resume elsewhere, is disconnected only after DRAIN_STAY_MS.
 *
 * A node that cannot serve (cluster/ha/self_check.h) releases its clients the same way, but
 * within seconds and without exceptions.
 *
 * Threads: the owning worker. */
#pragma once

#include <stdint.h>

#include "base/event/wheel.h"

struct admission;
struct im;
struct im_worker;

enum {
    DRAIN_TICK_MS = 250,
    DRAIN_TICK_CLIENTS = 50,      /* across all workers: 200 per second */
    DRAIN_RELEASE_CLIENTS = 1024, /* of one worker, when the node cannot serve */
    DRAIN_GRACE_MS = 2000,  /* logins this soon after the drain began are not reconnects */
    DRAIN_STAY_MS = 300000, /* for clients that reconnect */
};

struct drain {
    struct im_worker *worker;
    struct wheel_timer timer;
    uint64_t since_ms; /* loop time; 0: not draining */
};

void drain_open(struct drain *d, struct im_worker *w);
void drain_close(struct drain *d);

/* Starts or ends the drain of the worker with this index. */
void drain_set(struct im *im, unsigned index, const struct admission *admission);

/* Disconnects the next clients of a node that cannot serve. */
void drain_release(struct im_worker *w);
