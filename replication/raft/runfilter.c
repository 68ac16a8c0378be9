/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/raft/runfilter.h"

static struct runfilter_proposer *runfilter_find(struct runfilter *f, uint64_t node)
{
    for (size_t i = 0; i < f->count; i++)
        if (f->proposers[i].node == node)
            return &f->proposers[i];
    return NULL;
}

static struct runfilter_proposer *runfilter_add(struct runfilter *f, uint64_t node)
{
    struct runfilter_proposer *p = f->count < MEMBERSHIP_MAX
                                       ? &f->proposers[f->count++]
                                       : &f->proposers[f->replaced++ % MEMBERSHIP_MAX];
    *p = (struct runfilter_proposer){.node = node};
    return p;
}

bool runfilter_take(struct runfilter *f, uint64_t term, const struct command_header *header)
{
    if (f->term != term)
        runfilter_reset(f);
    f->term = term;
    if (header->proposer_node == 0)
        return true; /* nobody's: not numbered */
    struct runfilter_proposer *p = runfilter_find(f, header->proposer_node);
    if (!p || header->proposer_epoch > p->epoch) {
        if (header->sequence != header->oldest_unanswered)
            return false;
        if (!p)
            p = runfilter_add(f, header->proposer_node);
        p->epoch = header->proposer_epoch;
        p->next = header->sequence;
    }
    if (header->proposer_epoch != p->epoch || header->sequence < p->next ||
        (header->sequence > p->next && header->sequence != header->oldest_unanswered))
        return false;
    p->next = header->sequence + 1;
    return true;
}

void runfilter_reset(struct runfilter *f)
{
    *f = (struct runfilter){.term = 0};
}
