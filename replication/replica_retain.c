/* SPDX-License-Identifier: Apache-2.0 */
/* Retaining the log for other members, and freeing its disk space afterwards. */
#include "base/event/loop.h"
#include "base/event/pool.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "replication/log/raftdb.h"
#include "replication/replica_core.h"
#include "replication/state/statedb.h"

struct retain_request {
    struct pool_job job; /* a message first, then a job that frees space */
    const struct raftdb *raftdb;
    uint64_t index;
};

static void retain_discarded(struct message *self)
{
    free(CONTAINER_OF(self, struct retain_request, job.done));
}

static void retain_ended(struct message *self, void *owner)
{
    (void)owner;
    free(CONTAINER_OF(self, struct retain_request, job.done));
}

static void retain_free_space(struct pool_job *job)
{
    const struct retain_request *request = CONTAINER_OF(job, struct retain_request, job);
    raftdb_free_space(request->raftdb, request->index);
}

static void retain_arrived(struct message *self, void *owner)
{
    struct retain_request *request = CONTAINER_OF(self, struct retain_request, job.done);
    struct replica *r = owner;
    replicator_pin(r->replicator, request->index);
    const uint64_t first_index = atomic_cell_get(&r->shared.first_index);
    *request = (struct retain_request){
        .job = {.done = {.deliver = retain_ended, .discard = retain_discarded},
                .work = retain_free_space,
                .home = r->loop},
        .raftdb = r->raftdb,
        .index = first_index};
    if (first_index > 1 && first_index != r->freed_index &&
        pool_submit(r->files, &request->job) == 0)
        r->freed_index = first_index;
    else
        free(request);
}

void replica_retain(struct replica *r, uint64_t index)
{
    struct retain_request *request = mem_zeroed(1, sizeof(*request));
    request->job.done =
        (struct message){.deliver = retain_arrived, .discard = retain_discarded};
    request->index = index;
    loop_reply(r->loop, &request->job.done);
}

bool replica_retain_is_smaller(const struct replica *r, uint64_t index)
{
    /* A witness has no snapshot to give, so its log is all that it can send. */
    return r->config.is_witness ||
           raftdb_size_from(r->raftdb, index + 1) < statedb_size(r->statedb);
}
