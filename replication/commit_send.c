/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/commit_send.h"

#include <stdatomic.h>

#include "base/event/loop.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "replication/raft/proposal_queue.h"
#include "replication/replica.h"

struct commit_send {
    struct proposal proposal;
    commit_send_fn done;
    void *arg;
    struct wheel_timer deadline; /* has an arg while it is set */
    atomic_int references; /* the proposal, which any thread may discard, and the deadline */
};

static void commit_send_unref(struct commit_send *c)
{
    if (atomic_fetch_sub(&c->references, 1) == 1)
        free(c);
}

static void commit_send_expired(struct wheel_timer *timer, void *arg)
{
    struct commit_send *c = arg;
    const commit_send_fn done = c->done;
    timer->arg = NULL;
    c->done = NULL;
    done(ERR_UNKNOWN, NULL, c->arg);
    commit_send_unref(c);
}

static void commit_send_free(struct proposal *p)
{
    proposal_release(p);
    commit_send_unref(CONTAINER_OF(p, struct commit_send, proposal));
}

static void commit_send_answered(struct proposal *p, void *owner)
{
    struct commit_send *c = CONTAINER_OF(p, struct commit_send, proposal);
    (void)owner;
    if (c->deadline.arg) {
        wheel_cancel(loop_wheel(p->home), &c->deadline);
        c->references--;
    }
    if (c->done)
        c->done(p->rc, p->rc == 0 ? p->result : NULL, c->arg);
    commit_send_free(p);
}

void commit_send(struct replica *replica, struct loop *loop, const Store__Command *command,
                 commit_send_fn done, void *arg)
{
    commit_send_within(replica, loop, command, 0, done, arg);
}

void commit_send_within(struct replica *replica, struct loop *loop,
                        const Store__Command *command, uint64_t limit_ms, commit_send_fn done,
                        void *arg)
{
    struct commit_send *c = mem_zeroed(1, sizeof(*c));

    *c = (struct commit_send){.proposal = {.home = loop,
                                           .answered = commit_send_answered,
                                           .discarded = commit_send_free},
                              .done = done,
                              .arg = arg,
                              .references = limit_ms ? 2 : 1};
    if (limit_ms) {
        c->deadline = (struct wheel_timer){.expired = commit_send_expired, .arg = c};
        loop_timer_after(loop, &c->deadline, limit_ms);
    }
    proposal_fill(&c->proposal, command);
    const int rc = replica_propose(replica, &c->proposal);
    if (rc < 0)
        proposal_queue_answer(&c->proposal, rc);
}
