/* SPDX-License-Identifier: Apache-2.0 */
/* FIFO queue of proposals with their count and size, and delivery of answers. Single-threaded,
 * plain data; zeroed is empty. A command must not change while its proposal is queued. */
#pragma once

#include <stdint.h>

#include "replication/raft/command.h"
#include "replication/raft/proposal.h"

struct proposal_queue {
    struct proposal *head;
    struct proposal **tail;
    uint64_t count;
    uint64_t size; /* bytes of commands */
};

void proposal_queue_push(struct proposal_queue *q, struct proposal *p);

/* Removes and returns the first proposal. The queue must not be empty. */
struct proposal *proposal_queue_pop(struct proposal_queue *q);

/* Returns a proposal to its originating loop with its outcome. */
void proposal_queue_answer(struct proposal *p, int rc);

/* For message.discard when the target loop has stopped: answers ERR_CLOSED. */
void proposal_queue_rejected(struct message *self);
