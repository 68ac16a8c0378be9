/* SPDX-License-Identifier: Apache-2.0 */
/* Passes a handover or a takeover to the replication thread. */
#include "base/event/loop.h"
#include "base/util/mem.h"
#include "replication/replica_core.h"

static void pair_request_free(struct message *self)
{
    free(self);
}

static void pair_request(struct replica *r, void (*deliver)(struct message *self, void *owner))
{
    struct message *request = mem_zeroed(1, sizeof(*request));
    *request = (struct message){.deliver = deliver, .discard = pair_request_free};
    loop_reply(r->loop, request);
}

static void pair_handover_arrived(struct message *self, void *owner)
{
    const struct replica *r = owner;
    replicator_pair_hand_over(r->replicator);
    pair_request_free(self);
}

void replica_pair_hand_over(struct replica *r)
{
    pair_request(r, pair_handover_arrived);
}

static void pair_takeover_arrived(struct message *self, void *owner)
{
    struct replica *r = owner;
    atomic_cell_set(&r->takeover, replicator_pair_take_over(r->replicator));
    pair_request_free(self);
}

void replica_pair_take_over(struct replica *r)
{
    atomic_cell_set(&r->takeover, PAIR_TAKEOVER_PENDING);
    pair_request(r, pair_takeover_arrived);
}

enum pair_takeover replica_pair_answer(const struct replica *r)
{
    return (enum pair_takeover)atomic_cell_get(&r->takeover);
}
