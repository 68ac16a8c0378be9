/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/raft/proposal_dedupe.h"

static struct proposal_dedupe_proposer *proposal_dedupe_find(struct proposal_dedupe *f,
                                                             uint64_t node)
{
    for (size_t i = 0; i < f->count; i++)
        if (f->proposers[i].node == node)
            return &f->proposers[i];
    return NULL;
}

static struct proposal_dedupe_proposer *proposal_dedupe_add(struct proposal_dedupe *f,
                                                            uint64_t node)
{
    struct proposal_dedupe_proposer *p = f->count < MEMBERSHIP_MAX
                                             ? &f->proposers[f->count++]
                                             : &f->proposers[f->replaced++ % MEMBERSHIP_MAX];
    *p = (struct proposal_dedupe_proposer){.node = node};
    return p;
}

bool proposal_dedupe_take(struct proposal_dedupe *f, uint64_t term,
                          const struct command_header *header)
{
    if (f->term != term)
        proposal_dedupe_reset(f);
    f->term = term;
    if (header->proposer_node == 0)
        return true; /* no proposer, so no sequence */
    struct proposal_dedupe_proposer *p = proposal_dedupe_find(f, header->proposer_node);
    if (!p || header->proposer_epoch > p->epoch) {
        if (header->sequence != header->oldest_unanswered)
            return false;
        if (!p)
            p = proposal_dedupe_add(f, header->proposer_node);
        p->epoch = header->proposer_epoch;
        p->next = header->sequence;
    }
    if (header->proposer_epoch != p->epoch || header->sequence < p->next ||
        (header->sequence > p->next && header->sequence != header->oldest_unanswered))
        return false;
    p->next = header->sequence + 1;
    return true;
}

void proposal_dedupe_reset(struct proposal_dedupe *f)
{
    *f = (struct proposal_dedupe){.term = 0};
}
