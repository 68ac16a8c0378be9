/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/jobs/job_store.h"

#include <stdio.h>

#include "base/sys/monoclock.h"
#include "base/util/utc_time.h"
#include "base/util/utf8.h"
#include "proto/rpc/rpc_message.h"

enum { JOB_NAME_SIZE = 96, JOB_SUBJECT_MAX = 256 };

static uint64_t job_expiry_us(const Admin__Job *job)
{
    return job->submitted_us + JOB_STORE_RETENTION_DAYS * UINT64_C(86400000000);
}

static char *job_chunk_name(char *buffer, const char *id, const char *part, uint32_t number)
{
    (void)snprintf(buffer, JOB_NAME_SIZE, "%.40s/%s/%06u", id, part, number);
    return buffer;
}

Admin__Job *job_store_new(const char *type, const char *subject, const char *submitted_by,
                          struct arena *arena)
{
    Admin__Job *job = rpc_message_new(arena, kinds_ldap_job.type);
    job->submitted_us = wallclock_us();
    char time[UTC_TIME_SIZE];
    job->name = arena_zeroed(arena, JOB_NAME_SIZE);
    (void)snprintf(job->name, JOB_NAME_SIZE, "%s-%06u",
                   utc_time_format(job->submitted_us, UTC_TIME_NAME, time),
                   (unsigned)(job->submitted_us % 1000000));
    job->type = arena_text(arena, span_text(type));
    job->state = arena_text(arena, SPAN(JOB_QUEUED));
    job->subject = arena_text(arena, utf8_cut(span_text(subject), JOB_SUBJECT_MAX));
    job->submitted_by = arena_text(arena, span_text(submitted_by));
    job->checkpoint = RPC_MESSAGE_NEW(arena, admin__job_checkpoint);
    return job;
}

bool job_store_is_expired(const Admin__Job *job)
{
    return job->finished_us && job_expiry_us(job) < monoclock_earliest_us();
}

Admin__Job *job_store_read(const struct statedb_view *view, const char *id, struct arena *arena)
{
    Admin__Job *job = NULL;
    if (!id[0] || OBJECT_READ(view, kinds_ldap_job, span_text(id), arena, &job) != 1)
        return NULL;
    return job->checkpoint && !job_store_is_expired(job) ? job : NULL;
}

Admin__JobChunk *job_store_read_chunk(const struct statedb_view *view, const char *id,
                                      const char *part, uint32_t number, struct arena *arena)
{
    char name[JOB_NAME_SIZE];
    Admin__JobChunk *chunk = NULL;
    const int rc =
        OBJECT_READ(view, kinds_ldap_job_chunk,
                    span_text(job_chunk_name(name, id, part, number)), arena, &chunk);
    return rc == 1 ? chunk : NULL;
}

Store__ObjectOp *job_store_put(struct object_batch *batch, Admin__Job *job)
{
    job->updated_us = wallclock_us();
    Store__ObjectOp *op = object_batch_put(
        batch, &kinds_ldap_job, job, job->version ? OBJECT_BATCH_REPLACE : OBJECT_BATCH_CREATE);
    op->row->expires_us = job_expiry_us(job);
    return op;
}

Store__ObjectOp *job_store_put_chunk(struct object_batch *batch, const Admin__Job *job,
                                     const char *part, uint32_t number, Admin__JobChunk *chunk)
{
    chunk->name =
        job_chunk_name(arena_zeroed(&batch->arena, JOB_NAME_SIZE), job->name, part, number);
    Store__ObjectOp *op =
        object_batch_put(batch, &kinds_ldap_job_chunk, chunk, OBJECT_BATCH_PUT);
    op->row->expires_us = job_expiry_us(job);
    return op;
}

void job_store_delete_chunk(struct object_batch *batch, const Admin__Job *job, const char *part,
                            uint32_t number)
{
    char name[JOB_NAME_SIZE];
    object_batch_delete(batch, &kinds_ldap_job_chunk,
                        span_text(job_chunk_name(name, job->name, part, number)))
        ->is_required = false;
}

void job_store_end(Admin__Job *job, const char *state, const char *message)
{
    job->state = UNCONST(state);
    job->message = UNCONST(message);
    job->finished_us = wallclock_us();
    object_value_clear(job, "lock");
}

void job_store_delete_input(struct object_batch *batch, const Admin__Job *job)
{
    for (uint32_t i = job->checkpoint->input_done;
         i < job->checkpoint->input_count && !object_batch_is_full(batch); i++)
        job_store_delete_chunk(batch, job, JOB_INPUT, i);
}
