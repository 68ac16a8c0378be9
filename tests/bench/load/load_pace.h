/* SPDX-License-Identifier: Apache-2.0 */
/* Pace: how senders send while it is measured. Closed loop: --window of each are under way,
 * a new one goes when all receivers have the oldest; or --total are under way, and the senders
 * take turns. Open loop: --rate a second over all, in turn, each due at its moment however late
 * the sender is. */
#pragma once

#include "tests/bench/load/load_world.h"

typedef void (*load_pace_fn)(struct load_world *w, uint32_t sender, uint64_t due_us);

struct load_pace {
    load_pace_fn send; /* by the scenario */
    uint32_t rate;     /* 0: closed loop */
    uint32_t window, sender_count;
    uint32_t group_size;     /* consecutive senders with the same recipients; 1 by default */
    uint64_t *pending;       /* deliveries of each sender that are under way */
    uint64_t sent, start_us; /* of the open loop's schedule */
    bool is_sending;
};

/* The heap's; load_pace_done() releases what is in it. */
void load_pace_init(struct load_pace *p, const struct load_options *options,
                    uint32_t sender_count, load_pace_fn send);
void load_pace_done(struct load_pace *p);

/* Warms up, measures --seconds, and awaits what is missing (at most 10 s). */
int load_pace_measure(struct load_world *w, struct load_pace *p);

/* One receiver (of w->fan) has what the sender sent. */
void load_pace_delivered(struct load_world *w, struct load_pace *p, uint32_t sender);
