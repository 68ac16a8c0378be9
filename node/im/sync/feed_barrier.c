/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/sync/feed_barrier.h"

#include <stdlib.h>

#include "base/event/loop.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "node/im/core/im_worker.h"
#include "node/im/sync/feed.h"
#include "replication/replica.h"

/* Goes to one worker and back. */
struct feed_barrier_visit {
    struct message message;
    struct feed_barrier *barrier;
    struct im_worker *worker;
};

struct feed_barrier {
    struct loop *home;
    struct message *done;
    uint64_t index;
    unsigned pending_count; /* home's thread only */
    struct feed_barrier_visit *visits;
};

static void feed_barrier_returned(struct message *m, void *owner)
{
    struct feed_barrier *b = CONTAINER_OF(m, struct feed_barrier_visit, message)->barrier;
    struct message *done = b->done;
    if (--b->pending_count > 0)
        return;
    free(b->visits);
    free(b);
    done->deliver(done, owner);
}

static void feed_barrier_lost(struct message *m)
{
    (void)m; /* home has stopped, against the contract; other workers may still use the wait */
}

static void feed_barrier_return(struct message *m)
{
    m->deliver = feed_barrier_returned;
    m->discard = feed_barrier_lost;
    loop_reply(CONTAINER_OF(m, struct feed_barrier_visit, message)->barrier->home, m);
}

static void feed_barrier_arrived(struct message *m, void *owner)
{
    const struct feed_barrier_visit *visit =
        CONTAINER_OF(m, struct feed_barrier_visit, message);
    (void)owner;
    if (visit->worker->is_open)
        feed_follow(visit->worker, visit->barrier->index);
    feed_barrier_return(m);
}

void feed_barrier_wait(struct im *im, struct loop *home, struct message *done)
{
    const unsigned count = im->config.worker_count;
    struct feed_barrier *b = mem_zeroed(1, sizeof(*b));
    /* The index is read before the visits are posted, so that transient stanzas that precede
     * its entries are ahead in the mailboxes (feed.h). */
    *b = (struct feed_barrier){.home = home,
                               .done = done,
                               .index = replica_applied(im_replica(im)),
                               .pending_count = count,
                               .visits = mem_zeroed(count, sizeof(*b->visits))};
    for (unsigned i = 0; i < count; i++) {
        b->visits[i] = (struct feed_barrier_visit){
            .message = {.deliver = feed_barrier_arrived, .discard = feed_barrier_return},
            .barrier = b,
            .worker = im->workers[i]};
        loop_reply(im->workers[i]->loop, &b->visits[i].message);
    }
}
