/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/commit_send.h"

#include "base/event/loop.h"
#include "base/event/shared_ref.h"
#include "base/sys/failed_read.h"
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
    /* Held by the proposal, which any thread may discard, and by the deadline. */
    struct shared_ref_value references;
};

static void commit_send_release(struct shared_ref_value *references)
{
    free(CONTAINER_OF(references, struct commit_send, references));
}

static void commit_send_expired(struct wheel_timer *timer, void *arg)
{
    struct commit_send *c = arg;
    const commit_send_fn done = c->done;
    timer->arg = NULL;
    c->done = NULL;
    done(ERR_UNKNOWN, NULL, c->arg);
    shared_ref_unref(&c->references);
}

static void commit_send_free(struct proposal *p)
{
    proposal_release(p);
    shared_ref_unref(&CONTAINER_OF(p, struct commit_send, proposal)->references);
}

static void commit_send_answered(struct proposal *p, void *owner)
{
    struct commit_send *c = CONTAINER_OF(p, struct commit_send, proposal);
    (void)owner;
    if (c->deadline.arg) {
        wheel_cancel(loop_wheel(p->home), &c->deadline);
        shared_ref_unref(&c->references);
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
                              .arg = arg};
    shared_ref_value_init(&c->references, commit_send_release);
    if (limit_ms) {
        (void)shared_ref_ref(&c->references);
        c->deadline = (struct wheel_timer){.expired = commit_send_expired, .arg = c};
        loop_timer_after(loop, &c->deadline, limit_ms);
    }
    proposal_fill(&c->proposal, command);
    const int rc =
        failed_read_is_noted() ? ERR_STORAGE : replica_propose(replica, &c->proposal);
    if (rc < 0)
        proposal_queue_answer(&c->proposal, rc);
}
