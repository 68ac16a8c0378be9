/* SPDX-License-Identifier: Apache-2.0 */
/* Binds the live mesh to the cluster's loop: frames to the links, its tick to a timer, and
 * posts back to their originating loops.
 *
 * Threads: live_link_set_live() and live_link_refuse() on any; the rest on the loop's, or
 * before it runs. */
#pragma once

#include "base/event/loop.h"
#include "cluster/link/links.h"
#include "cluster/live/live_mesh.h"

enum { LIVE_LINK_LONE_LOOKS = 6 }; /* half a second each */

struct live_link {
    struct loop *loop;
    struct links **links; /* borrowed; points to NULL once closed */
    struct live_mesh mesh;
    struct wheel_timer beat;
    struct message turn_end;
    bool is_turn_end_set;
    uint64_t life;       /* the epoch we announce; 0: none yet */
    uint32_t lone_looks; /* checks without a leader */
};

void live_link_open(struct live_link *l, struct loop *loop, struct links **links,
                    uint64_t self);

/* Signals that the upper layers are ready (live_mesh_set_live()). Any thread, even before
 * open. */
void live_link_set_live(struct live_link *l, struct loop *loop,
                        const struct cluster_live *live);

/* Returns all posts, including later ones. Frames for other nodes are still relayed. */
void live_link_close(struct live_link *l);

/* Called at each check: returns the epoch to announce (replica_status.epoch). Logging a new
 * epoch needs a quorum, and live messages do not wait for that: without a leader it is the one
 * after last_epoch, the last in the log. leader_id 0: no leader. */
uint64_t live_link_incarnation(struct live_link *l, uint64_t epoch, uint64_t leader_id,
                               uint64_t last_epoch);

/* Returns the mesh for an update; its output is flushed at the end of the loop iteration. */
struct live_mesh *live_link_mesh(struct live_link *l);

/* Returns an undelivered post to its originating loop. For message.discard. */
void live_link_refuse(struct message *post);
