/* SPDX-License-Identifier: Apache-2.0 */
/* Measures how long a stanza would wait in the cluster's queues. A probe follows the worker's
 * earlier notes over the links. On every node it passes through the replication thread's
 * mailbox, and then through every worker's mailbox and change feed.
 *
 * A node that is LOAD_PROBE_LIMIT_MS slower than the first is not awaited until it answers in
 * time again. So a node that hangs does not slow the others.
 *
 * Threads: the owning worker, which has one probe at a time. */
#pragma once

#include <stdint.h>

#include "presenced/live/v1/live.pb-c.h"

struct im_worker;

enum {
    LOAD_PROBE_LIMIT_MS = 250, /* beyond two round trips */
    LOAD_PROBE_LOST_MS = 1000, /* without any answer */
    LOAD_PROBE_BUSY_MS = 40,   /* how long a worker counts as busy after a probe has said so */
    LOAD_PROBE_LULL_MS = 200,  /* the most that a long busy period adds to that time */
};

struct load_probe_node {
    bool is_awaited, is_late;
};

struct load_probe {
    uint64_t ticket;              /* its departure by monoclock_us(); 0: no probe is out */
    uint64_t first_us;            /* when its first answer came, or 0 */
    uint64_t busy_until_ms;       /* some worker of the cluster has a backlog of bulk work */
    uint64_t rooms_busy_until_ms; /* the same for many room messages */
    uint64_t busy_since_ms;       /* the beginning of the last busy period */
    unsigned awaited_count;       /* nodes */
    unsigned tour_count;          /* probes that this worker has sent through its node */
    struct load_probe_node own;
};

/* scheduler_probed() follows, asynchronously. */
void load_probe_send(struct im_worker *w, bool is_busy, bool has_room_messages);

/* Ends an overdue probe. */
void load_probe_check(struct im_worker *w);

/* Another node's probe, or its answer. */
void load_probe_receive(struct im_worker *w, uint64_t from, const Live__LoadProbe *m);
