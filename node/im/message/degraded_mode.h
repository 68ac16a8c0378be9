/* SPDX-License-Identifier: Apache-2.0 */
/* Degraded mode: a worker's behaviour while there is no leader. Messages wait for a leader and
 * are sent as early copies meanwhile (early_delivery.h). Other durable requests are refused.
 * Presence is unaffected.
 *
 * Threads: the owning worker. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/event/wheel.h"

struct im_worker;

enum {
    DEGRADED_MODE_LOOK_MS = 250,
    DEGRADED_MODE_PATIENCE_MS = 2000, /* so that an election does not count as an outage */
};

struct degraded_mode {
    struct im_worker *worker;
    struct wheel_timer timer;
    uint64_t since_ms; /* when the leader was lost; 0: there is one */
    bool is_on;
    bool has_stalled; /* sessions are waiting for space in the log */
};

void degraded_mode_open(struct degraded_mode *o, struct im_worker *w);
void degraded_mode_close(struct degraded_mode *o);

/* The log refused a message for lack of a leader, or of space. It is retried later. */
void degraded_mode_begin(struct degraded_mode *o);
void degraded_mode_stalled(struct degraded_mode *o);
