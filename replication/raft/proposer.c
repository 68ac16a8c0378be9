/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/raft/proposer.h"

void proposer_number(struct proposer *p)
{
    while (p->waiting.head) {
        struct proposal *next = proposal_queue_pop(&p->waiting);
        next->sequence = ++p->sequence;
        proposal_queue_push(&p->in_flight, next);
        if (!p->unsent)
            p->unsent = next;
    }
}

void proposer_resend(struct proposer *p)
{
    p->unsent = p->in_flight.head;
}

size_t proposer_next_run(struct proposer *p, size_t size_max, struct span *ret_entries,
                         size_t max)
{
    size_t count = 0, size = 0;
    while (p->unsent && count < max && size < size_max) {
        struct strbuf *command = &p->unsent->command;
        command_propose(command->data, p->node, p->epoch, p->unsent->sequence,
                        p->in_flight.head->sequence);
        ret_entries[count++] = strbuf_span(command);
        size += command->size;
        p->unsent = p->unsent->next;
    }
    return count;
}

struct proposal *proposer_applied(struct proposer *p, const struct command_header *header)
{
    const struct proposal *oldest = p->in_flight.head;
    if (!oldest || header->proposer_node != p->node || header->proposer_epoch != p->epoch ||
        header->sequence != oldest->sequence)
        return NULL;
    if (p->unsent == oldest)
        p->unsent = oldest->next;
    return proposal_queue_pop(&p->in_flight);
}
