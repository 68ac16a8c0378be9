/* SPDX-License-Identifier: Apache-2.0 */
#include "node/auth/verifier_upgrade.h"

#include "base/event/pool.h"
#include "base/sys/entropy.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "cluster/services/config/cluster_settings.h"
#include "proto/auth/verifier_record.h"
#include "replication/commit_send.h"
#include "replication/raft/command.h"
#include "replication/replica.h"

enum { UPGRADE_PROPOSALS_MAX = 1024 }; /* per service */

struct upgrade_job {
    struct pool_job job;
    struct auth_service *service;
    struct strbuf user, password;
    uint64_t credentials_index;
    unsigned kinds;
    uint32_t iterations;
    struct verifier_record_set set;
    int rc;
};

static void upgrade_job_free(struct message *message)
{
    struct upgrade_job *job = CONTAINER_OF(message, struct upgrade_job, job.done);
    strbuf_done(&job->user);
    strbuf_wipe(&job->password);
    verifier_record_wipe(&job->set);
    free(job);
}

static void upgrade_derive(struct pool_job *pool_job)
{
    struct upgrade_job *job = CONTAINER_OF(pool_job, struct upgrade_job, job);
    uint8_t salts[VERIFIER_RECORD_SALTS_SIZE];
    entropy_fill(salts, sizeof(salts));
    job->rc = verifier_record_derive(strbuf_span(&job->password), job->kinds, job->iterations,
                                     salts, &job->set);
}

static void upgrade_answered(int rc, const Store__Result *result, void *arg)
{
    struct auth_service *s = arg;
    (void)rc;
    (void)result;
    s->upgrade_count--;
}

static void upgrade_propose(struct message *message, void *owner)
{
    struct upgrade_job *job = CONTAINER_OF(message, struct upgrade_job, job.done);
    struct auth_service *s = job->service;
    Store__UserPut put = STORE__USER_PUT__INIT;
    (void)owner;
    put.mode = STORE__USER_PUT__MODE__REPLACE;
    put.user = job->user.data;
    put.verifiers = job->set.pointers;
    put.n_verifiers = job->set.count;
    put.upgrade_of = job->credentials_index;
    if (job->rc == 0 && s->upgrade_count < UPGRADE_PROPOSALS_MAX) {
        s->upgrade_count++;
        commit_send(s->shared->replica, s->loop, STORE_COMMAND(USER_PUT, user_put, &put),
                    upgrade_answered, s);
    }
    upgrade_job_free(message);
}

void verifier_upgrade_start(struct auth_service *s, const struct auth_account *account,
                            struct span password)
{
    struct cluster_settings settings;
    const unsigned missing = SCRAM_VERIFIER_ALL & ~account->verifier_kinds;
    /* Device passwords have fixed the salts of the missing kinds. */
    if (missing == 0 || account->has_device_passwords || account->is_disabled ||
        account->verifier_kinds == 0 || account->credentials_index == 0)
        return;
    cluster_settings_get(&settings, replica_view(s->shared->replica));
    struct upgrade_job *job = mem_zeroed(1, sizeof(*job));
    job->job =
        (struct pool_job){.done = {.deliver = upgrade_propose, .discard = upgrade_job_free},
                          .work = upgrade_derive,
                          .home = s->loop};
    job->service = s;
    job->credentials_index = account->credentials_index;
    job->kinds = missing;
    job->iterations = settings.auth_iterations;
    strbuf_add_text(&job->user, account->name);
    strbuf_add(&job->password, password);
    if (pool_submit(s->shared->pool, &job->job) < 0)
        upgrade_job_free(&job->job.done);
}
