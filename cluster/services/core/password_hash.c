/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/core/password_hash.h"

#include "base/event/pool.h"
#include "base/sys/entropy.h"
#include "base/sys/failed_read.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "proto/auth/saslprep.h"

struct password_hash_list {
    struct message start; /* defers the start, so done is never called re-entrantly */
    struct pool *pool;
    struct loop *home;
    uint32_t iterations;
    struct password_hash *rows;
    size_t count, next; /* rows in total; the first row not yet given to a job */
    unsigned jobs;      /* running */
    int rc;
    bool has_failed_read; /* when it was started */
    password_hash_done_fn done;
    void *arg;
};

struct password_job {
    struct pool_job job;
    struct password_hash_list *list;
    size_t first, count;
};

static void password_list_continue(struct password_hash_list *list);

/* Runs on a pool thread. */
static void password_work(struct pool_job *job)
{
    struct password_job *self = CONTAINER_OF(job, struct password_job, job);
    struct password_hash *rows = self->list->rows + self->first;

    for (size_t i = 0; i < self->count; i++) {
        /* A password is invalid for all verifier kinds or for none. */
        for (unsigned k = 0; k < SCRAM_VERIFIER_KINDS; k++) {
            char salt[SCRAM_VERIFIER_SALT_SIZE];
            entropy_fill(salt, sizeof(salt));
            rows[i].rc = scram_verifier_derive((enum scram_verifier_kind)(k + 1),
                                               rows[i].password, span_of(salt, sizeof(salt)),
                                               self->list->iterations, &rows[i].verifiers[k]);
        }
    }
}

static void password_worked(struct message *message, void *owner)
{
    struct password_job *self = CONTAINER_OF(message, struct password_job, job.done);
    struct password_hash_list *list = self->list;
    (void)owner;
    free(self);
    list->jobs--;
    password_list_continue(list);
}

static void password_discarded(struct message *message)
{
    free(CONTAINER_OF(message, struct password_job, job.done));
}

static void password_list_discarded(struct message *message)
{
    free(CONTAINER_OF(message, struct password_hash_list, start));
}

/* Submits jobs up to the concurrency limit. Calls done and frees the list once none is left. */
static void password_list_continue(struct password_hash_list *list)
{
    while (list->rc == 0 && list->next < list->count && list->jobs < PASSWORD_HASH_JOBS_MAX) {
        struct password_job *self = mem_zeroed(1, sizeof(*self));
        const size_t left = list->count - list->next;
        *self = (struct password_job){
            .job = {.done = {.deliver = password_worked, .discard = password_discarded},
                    .work = password_work,
                    .home = list->home},
            .list = list,
            .first = list->next,
            .count = MIN(left, PASSWORD_HASH_ROWS_A_JOB),
        };
        const int rc = pool_submit(list->pool, &self->job);
        if (rc < 0) {
            free(self);
            /* The pool is full. Retry when one of this list's jobs completes; fail if none is
             * running. */
            if (list->jobs == 0)
                list->rc = rc;
            break;
        }
        list->next += self->count;
        list->jobs++;
    }
    if (list->jobs > 0)
        return;
    if (list->has_failed_read)
        failed_read_note();
    list->done(list->rc, list->arg);
    free(list);
}

static void password_list_start(struct message *message, void *owner)
{
    (void)owner;
    password_list_continue(CONTAINER_OF(message, struct password_hash_list, start));
}

struct password_hash_list *password_hash_derive(struct pool *pool, struct loop *home,
                                                uint32_t iterations, struct password_hash *rows,
                                                size_t count, password_hash_done_fn done,
                                                void *arg)
{
    struct password_hash_list *list = mem_zeroed(1, sizeof(*list));
    *list = (struct password_hash_list){
        .start = {.deliver = password_list_start, .discard = password_list_discarded},
        .pool = pool,
        .home = home,
        .iterations = iterations,
        .rows = rows,
        .count = count,
        .has_failed_read = failed_read_is_noted(),
        .done = done,
        .arg = arg,
    };
    loop_later(home, &list->start);
    return list;
}

void password_hash_stop(struct password_hash_list *list)
{
    list->rc = ERR_CLOSED;
}

const char *password_hash_error(int rc)
{
    if (rc == SASLPREP_MIXED_DIRECTION)
        return "a password with right-to-left letters must begin and end with one, and have no "
               "left-to-right letters (SASLprep, RFC 4013)";
    return rc == ERR_TOO_BIG ? "the password is too long"
                             : "the password is empty or contains invalid characters";
}
