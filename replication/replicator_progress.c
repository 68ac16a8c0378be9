/* SPDX-License-Identifier: Apache-2.0 */
/* Raft's heartbeats keep a leader in office although nothing commits, for example while one
 * disk of a pair hangs, or while this node's messages are lost. The replica then counts as
 * having no leader: it refuses new proposals, and only repeats those in flight. */
#include "replication/replicator_core.h"

enum {
    PROGRESS_COMMIT_MS = 7000, /* a node whose disk hangs has released its clients by then */
    PROGRESS_ANSWER_MS = 8000, /* for any of this node's proposals, which may need resending */
    PROGRESS_STEP_MS = 1000,   /* a longer gap between turns is a pause of this process */
};

bool replicator_progress_turn(struct replicator *r)
{
    struct replicator_progress *p = &r->progress;
    const uint64_t now_ms = r->io.now_ms(r->io.arg);
    const uint64_t passed_ms = MIN(now_ms - p->looked_ms, PROGRESS_STEP_MS);
    const uint64_t commit = consensus_commit(r->consensus);
    const bool was_stuck = p->is_stuck;
    /* A node that is starting must not take its own backlog for an outage, and serve old state.
     */
    const bool is_moving =
        r->is_up
            ? r->run.applied != p->applied || r->run.applied >= consensus_last(r->consensus)
            : commit != p->commit || commit >= consensus_last(r->consensus) ||
                  r->install.stage != INSTALL_NONE;
    p->commit_wait_ms = is_moving ? 0 : p->commit_wait_ms + passed_ms;
    p->answer_wait_ms = r->own.in_flight.head ? p->answer_wait_ms + passed_ms : 0;
    p->looked_ms = now_ms;
    p->commit = commit;
    p->applied = r->run.applied;
    p->is_stuck =
        p->commit_wait_ms >= PROGRESS_COMMIT_MS || p->answer_wait_ms >= PROGRESS_ANSWER_MS;
    return p->is_stuck != was_stuck;
}
