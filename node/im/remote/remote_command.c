/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/remote/remote_command.h"

#include "base/event/loop.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "node/im/core/im_worker.h"
#include "replication/replica.h"

struct remote_command {
    struct proposal proposal;
    struct im_worker *worker;
    remote_command_fn done;
    void *arg;
};

static void remote_command_free(struct message *m)
{
    proposal_release(CONTAINER_OF(m, struct proposal, message));
    free(CONTAINER_OF(m, struct remote_command, proposal.message));
}

static void remote_command_answered(struct proposal *p, void *owner)
{
    const struct remote_command *command = CONTAINER_OF(p, struct remote_command, proposal);
    struct im_worker *w = command->worker;
    (void)owner;
    command->done(p->rc, p->rc == 0 ? p->result : NULL, command->arg);
    remote_command_free(&p->message);
    w->pending--;
    im_worker_settled(w);
}

static void remote_command_refused(struct message *m, void *owner)
{
    remote_command_answered(CONTAINER_OF(m, struct proposal, message), owner);
}

void remote_command_propose(struct im_worker *w, const Store__Command *command,
                            remote_command_fn done, void *arg)
{
    struct remote_command *c = mem_zeroed(1, sizeof(*c));

    *c = (struct remote_command){.worker = w, .done = done, .arg = arg};
    proposal_fill(&c->proposal, command);
    c->proposal.home = w->loop;
    c->proposal.answered = remote_command_answered;
    w->pending++;
    const int rc = replica_propose(im_replica(w->im), &c->proposal);
    if (rc == 0)
        return;
    c->proposal.rc = rc;
    c->proposal.message =
        (struct message){.deliver = remote_command_refused, .discard = remote_command_free};
    loop_later(w->loop, &c->proposal.message);
}
