/* SPDX-License-Identifier: Apache-2.0 */
/* Chooses the next step of the bulk data for one peer. Each step is a log entry that queues a
 * little, from a cursor in the store. The sources take turns, and so do the pending moves.
 *
 * Threads: the link's worker. */
#pragma once

#include "base/util/arena.h"
#include "node/peering/peering_context.h"

/* Zero it. */
struct peering_bulk {
    size_t turn;
    struct strbuf user; /* whose move had the last step */
    uint64_t moves_resume_ms, repeat_ms;
    bool is_move_step; /* the last step was one of a move */
    bool keeps_turn;   /* that move goes on after a pause, before its user reconnects */
    bool is_repeating; /* this pass over the moves repeats unanswered requests */
};

/* Fills in the step and what it names. Returns false if there is nothing to do. */
bool peering_bulk_next(struct peering_bulk *b, const struct peering_context *context,
                       uint64_t peer, struct arena *arena, Store__PeerChange *change);

/* That step has been applied. */
void peering_bulk_stepped(struct peering_bulk *b, const Store__Result *result, uint64_t now_ms);

void peering_bulk_done(struct peering_bulk *b);
