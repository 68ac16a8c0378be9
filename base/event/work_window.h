/* SPDX-License-Identifier: Apache-2.0 */
/* How much bulk work a source may begin: congestion control, with costs in microseconds of CPU.
 *
 * Work that has begun counts against the window until a probe (load_probe.h) has passed through
 * the queues behind it. Work that waits for a commit is *held*, and no probe releases it. The
 * window shrinks when a probe takes longer than WORK_WINDOW_DELAY_US, and grows otherwise. So
 * costs need only be rough estimates.
 *
 * Nothing waits for ever: costs also expire with time, and held ones stop counting while the
 * log does not answer.
 *
 * Pure: plain data; a zeroed struct is valid once work_window_advance() has been called. */
#pragma once

#include <stdint.h>

enum {
    WORK_WINDOW_DELAY_US = 20000, /* beyond the network's round trip */
    WORK_WINDOW_MIN = 1000,
    WORK_WINDOW_INITIAL = 4000,
    WORK_WINDOW_MAX = 50000,       /* all three grow with the round trip */
    WORK_WINDOW_EXPIRY = 10,       /* cost that expires in a millisecond */
    WORK_WINDOW_EXPIRY_IDLE = 300, /* the same while no probe is needed */
    WORK_WINDOW_IDLE_MS = 500,     /* without a probe; the window then starts over */
    WORK_WINDOW_STALL_MS = 100,    /* without a commit, beyond two round trips */
};

struct work_window {
    uint64_t size, begun, held;
    uint64_t round_trip_ms;
    uint64_t now_ms, resized_ms;
    uint64_t committed_ms; /* when held work last finished, or the first was held */
};

/* Call before the others, whenever time may have passed. */
void work_window_advance(struct work_window *w, uint64_t now_ms, uint64_t round_trip_ms);

/* needs_log: the work is useless until the log answers again. */
bool work_window_is_open(const struct work_window *w, bool needs_log);

/* Held work becomes begun work when its commit is answered. */
void work_window_hold(struct work_window *w, uint64_t cost);
void work_window_committed(struct work_window *w, uint64_t cost);

/* A probe has returned. cost: `begun` when it left. */
void work_window_probed(struct work_window *w, uint64_t cost, uint64_t took_us);
