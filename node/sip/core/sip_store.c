/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sip/core/sip_store.h"

#include "base/util/container_of.h"
#include "base/util/list.h"
#include "base/util/mem.h"
#include "replication/raft/proposal.h"
#include "replication/replica.h"

struct sip_store_proposal {
    struct proposal proposal;
    LIST_ENTRY(sip_store_proposal) entry;
};

static void store_forget(struct proposal *proposal, void *owner)
{
    struct sip_store_proposal *p = CONTAINER_OF(proposal, struct sip_store_proposal, proposal);
    (void)owner;
    LIST_REMOVE(p, entry);
    proposal_release(proposal);
    free(p);
}

void sip_store_propose(struct sip_context *context, const Store__Command *command)
{
    struct sip_store_proposal *p = mem_zeroed(1, sizeof(*p));
    LIST_INSERT_HEAD(&context->proposals, p, entry);
    p->proposal.home = context->loop;
    p->proposal.answered = store_forget;
    proposal_fill(&p->proposal, command);
    if (replica_propose(context->replica, &p->proposal) < 0)
        store_forget(&p->proposal, NULL);
}

void sip_store_done(struct sip_context *context)
{
    LIST_EACH_SAFE (p, &context->proposals, entry)
        store_forget(&p->proposal, NULL);
}
