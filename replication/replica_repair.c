/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/replica_repair.h"

#include "base/event/loop.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "replication/log/raftdb.h"
#include "replication/replica_core.h"
#include "replication/state/statedb_damage.h"

void replica_repair_status(struct replica *r, struct replica_repair_status *ret_status)
{
    ret_status->is_state_damaged =
        statedb_damage_is_found(replica_view(r), ret_status->state_file);
    ret_status->is_log_damaged =
        damage_is_found(raftdb_damage(r->raftdb), ret_status->log_file);
    ret_status->is_halted = atomic_cell_get(&r->shared.is_halted);
}

struct repair_request {
    struct message message;
    uint64_t source;
};

static void repair_discarded(struct message *self)
{
    free(CONTAINER_OF(self, struct repair_request, message));
}

static void repair_arrived(struct message *self, void *owner)
{
    replicator_repair(((struct replica *)owner)->replicator,
                      CONTAINER_OF(self, struct repair_request, message)->source);
    repair_discarded(self);
}

void replica_repair(struct replica *r, uint64_t source)
{
    struct repair_request *request = mem_zeroed(1, sizeof(*request));
    request->message = (struct message){.deliver = repair_arrived, .discard = repair_discarded};
    request->source = source;
    loop_reply(r->loop, &request->message);
}
