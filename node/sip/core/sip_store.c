/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sip/core/sip_store.h"

#include "base/util/mem.h"
#include "replication/raft/proposal.h"
#include "replication/replica.h"

struct sip_store_proposal {
    struct proposal proposal; /* must be first */
    struct sip_store_proposal *next, **where;
};

static void store_forget(struct proposal *proposal, void *owner)
{
    struct sip_store_proposal *p = (struct sip_store_proposal *)(void *)proposal;
    (void)owner;
    *p->where = p->next;
    if (p->next)
        p->next->where = p->where;
    proposal_release(proposal);
    free(p);
}

void sip_store_propose(struct sip_context *context, const Store__Command *command)
{
    struct sip_store_proposal *p = mem_zeroed(1, sizeof(*p));
    p->next = context->proposals;
    p->where = &context->proposals;
    if (p->next)
        p->next->where = &p->next;
    context->proposals = p;
    p->proposal.home = context->loop;
    p->proposal.answered = store_forget;
    proposal_fill(&p->proposal, command);
    if (replica_propose(context->replica, &p->proposal) < 0)
        store_forget(&p->proposal, NULL);
}

void sip_store_done(struct sip_context *context)
{
    for (struct sip_store_proposal *p = context->proposals, *next; p; p = next) {
        next = p->next;
        store_forget(&p->proposal, NULL);
    }
}
