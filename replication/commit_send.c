/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/commit_send.h"

#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "replication/raft/proposal_queue.h"
#include "replication/replica.h"

struct commit_send {
    struct proposal proposal;
    commit_send_fn done;
    void *arg;
};

static void commit_send_free(struct proposal *p)
{
    proposal_release(p);
    free(CONTAINER_OF(p, struct commit_send, proposal));
}

static void commit_send_answered(struct proposal *p, void *owner)
{
    const struct commit_send *c = CONTAINER_OF(p, struct commit_send, proposal);
    (void)owner;
    if (c->done)
        c->done(p->rc, p->rc == 0 ? p->result : NULL, c->arg);
    commit_send_free(p);
}

void commit_send(struct replica *replica, struct loop *loop, const Store__Command *command,
                 commit_send_fn done, void *arg)
{
    struct commit_send *c = mem_zeroed(1, sizeof(*c));

    *c = (struct commit_send){.proposal = {.home = loop,
                                           .answered = commit_send_answered,
                                           .discarded = commit_send_free},
                              .done = done,
                              .arg = arg};
    proposal_fill(&c->proposal, command);
    const int rc = replica_propose(replica, &c->proposal);
    if (rc < 0)
        proposal_queue_answer(&c->proposal, rc);
}
