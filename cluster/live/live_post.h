/* SPDX-License-Identifier: Apache-2.0 */
/* The messages of one cluster_post(), shared by the streams that send them.
 *
 * Each stream holds the post, releases the bytes once sent, and then leaves it. The post
 * returns to its sender when the first stream is done with it or none holds it; slower streams
 * then use a copy. A post that wants an acknowledgement also returns when the first stream
 * breaks, so that it can be resent: the other streams may not answer for a long time. One
 * that wants all acknowledgements returns after the last, or as soon as one cannot come.
 *
 * Plain data of the cluster thread. */
#pragma once

#include <stddef.h>

#include "base/util/strbuf.h"
#include "cluster/link/cluster_types.h"

/* Posts that are ready to return to their senders; zeroed is ready. */
struct live_post_done_queue {
    struct live_post *first, *last;
};

struct live_post {
    struct live_post_done_queue *done_queue;
    struct live_post *next;    /* in the done queue */
    struct cluster_post *post; /* NULL: already returned */
    struct strbuf kept;        /* copy of its messages after that */
    size_t holder_count;
    size_t unsent_count; /* holders that still need the bytes */
    bool wants_taken, wants_all, is_for_all, is_due, is_taken;
};

/* The caller holds the new post until live_post_offered(), but does not count as needing its
 * bytes. */
struct live_post *live_post_new(struct cluster_post *post,
                                struct live_post_done_queue *done_queue);

/* The batch; borrowed until the done queue is emptied. */
struct span live_post_messages(const struct live_post *p);

/* Call when all streams that must send it hold it. is_held_by_all: no node was left out. */
void live_post_offered(struct live_post *p, bool is_held_by_all);

/* Adds a hold for a stream that must send the post. */
void live_post_hold(struct live_post *p);
/* The stream no longer needs the bytes: it has sent them, or never will. */
void live_post_unload(struct live_post *p);
/* Releases a stream's hold, which may free the post. is_done: the post was sent or
 * acknowledged, whichever its sender waits for. */
void live_post_leave(struct live_post *p, bool is_done);

/* Takes the next post to return; NULL: none. */
struct cluster_post *live_post_next_home(struct live_post_done_queue *done_queue,
                                         bool *ret_is_taken);
