/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/oauth/oauth_rotation.h"

#include <stdio.h>

#include "base/event/loop.h"
#include "base/event/pool.h"
#include "base/sys/failed_read.h"
#include "base/sys/monoclock.h"
#include "base/util/backoff.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/hex.h"
#include "base/util/mem.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/oauth/oauth_keys.h"
#include "cluster/services/object/object_batch.h"
#include "cluster/services/object/object_store.h"
#include "cluster/services/restore/restore_record.h"
#include "proto/auth/jwt/jwt_key.h"
#include "proto/rpc/object/kinds_oauth.h"
#include "proto/rpc/object/kinds_telephony.h"
#include "proto/rpc/rpc_message.h"
#include "replication/read/read.h"
#include "replication/replica.h"

enum { ROTATION_POLL_MS = 100, ROTATION_RETRY_MAX_MS = 5000 };
enum { ROTATION_UUID_BYTES = 16, ROTATION_NEW_KEYS = 2 };

/* State for creating a cluster's first keys. */
struct rotation_first {
    struct services_context *services;
    struct wheel_timer timer;
    struct rotation_job *generated; /* keys that are not stored yet, or NULL */
    uint64_t pause_ms;              /* until the next poll; doubles with each attempt */
    bool is_closing;
};

struct rotation_job {
    struct pool_job job;
    struct services_context *services;
    char issuer[JWT_KEY_ISSUER_MAX + 1];
    struct jwt_key *keys[OAUTH_KEY_ROLES];
    struct rotation_first *first; /* one of these two is set */
    struct rpc_call *call;
    bool is_revoking;
};

/* ---- Generating ------------------------------------------------------------------------- */

static void rotation_generate(struct pool_job *pool_job)
{
    struct rotation_job *job = CONTAINER_OF(pool_job, struct rotation_job, job);
    for (size_t role = 0; role < OAUTH_KEY_ROLES; role++)
        job->keys[role] =
            jwt_key_generate(role == OAUTH_KEY_SIGNING ? JWT_KEY_SIGNING : JWT_KEY_ENCRYPTION,
                             span_text(job->issuer));
}

static void rotation_job_free(struct message *message)
{
    struct rotation_job *job = CONTAINER_OF(message, struct rotation_job, job.done);
    for (size_t role = 0; role < OAUTH_KEY_ROLES; role++)
        jwt_key_free(job->keys[role]);
    free(job);
}

/* The deployment's ID in the form of a UUID. */
static bool rotation_read_issuer(const struct statedb_view *view, struct rotation_job *job)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const struct span id = restore_record_deployment_id(view, &arena);
    char digits[2 * ROTATION_UUID_BYTES] = "";
    if (id.size == 0 || failed_read_is_noted())
        return false;
    (void)hex_write(span_first(id, ROTATION_UUID_BYTES), digits);
    (void)snprintf(job->issuer, sizeof(job->issuer), "%.8s-%.4s-%.4s-%.4s-%.12s", digits,
                   digits + 8, digits + 12, digits + 16, digits + 20);
    return true;
}

/* Returns false if the job was not started. */
static bool rotation_submit(const struct rotation_job *wanted,
                            void (*done)(struct message *message, void *owner))
{
    struct rotation_job *job = mem_zeroed(1, sizeof(*job));
    *job = *wanted;
    job->job = (struct pool_job){.done = {.deliver = done, .discard = rotation_job_free},
                                 .work = rotation_generate,
                                 .home = job->services->loop};
    if (rotation_read_issuer(replica_view(job->services->replica), job) &&
        pool_submit(job->services->pool, &job->job) == 0)
        return true;
    free(job);
    return false;
}

/* Stages the keys of the first role_count roles, if all of them could be generated. */
static bool rotation_stage_new(const struct rotation_job *job, size_t role_count,
                               struct object_batch *batch)
{
    for (size_t role = 0; role < role_count; role++) {
        if (!job->keys[role])
            return false;
        oauth_keys_stage_add(batch, job->keys[role], (enum oauth_key_role)role, SPAN(""));
    }
    return true;
}

/* ---- The first keys --------------------------------------------------------------------- */

static void first_poll_later(struct rotation_first *first)
{
    if (!first->is_closing)
        loop_timer_after(first->services->loop, &first->timer, first->pause_ms);
}

static void first_drop_keys(struct rotation_first *first)
{
    if (first->generated)
        rotation_job_free(&first->generated->job.done);
    first->generated = NULL;
}

static void first_answered(int rc, const Store__Result *result, void *arg)
{
    (void)rc;
    (void)result;
    first_poll_later(arg);
}

/* The keys are kept for the next attempt, because generating them takes far longer. */
static void first_store(struct rotation_first *first)
{
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    if (rotation_stage_new(first->generated, OAUTH_KEY_ROLES, &batch)) {
        services_propose_for(first->services, object_batch_command(&batch), first_answered,
                             first);
    } else {
        first_drop_keys(first);
        first_poll_later(first);
    }
}

static void first_generated(struct message *message, void *owner)
{
    struct rotation_job *job = CONTAINER_OF(message, struct rotation_job, job.done);
    struct rotation_first *first = job->first;
    (void)owner;
    first->generated = job;
    if (first->is_closing)
        first_drop_keys(first);
    else if (oauth_keys_count(replica_view(first->services->replica), SPAN("")) == 0)
        first_store(first);
    else
        first_poll_later(first);
    services_context_release(first->services);
}

/* Polls until the store has keys; they are never all removed again. */
static void first_poll(struct wheel_timer *timer, void *arg)
{
    struct rotation_first *first = arg;
    const struct statedb_view *view = replica_view(first->services->replica);
    const struct rotation_job job = {.services = first->services, .first = first};
    struct replica_status status;
    (void)timer;
    const int count = oauth_keys_count(view, SPAN(""));
    if (count > 0) {
        first_drop_keys(first);
        return;
    }
    replica_status(first->services->replica, &status);
    if (count < 0 || !status.is_leader || !status.is_ready) {
        first->pause_ms = ROTATION_POLL_MS;
        first_poll_later(first);
        return;
    }
    first->pause_ms = backoff_next(first->pause_ms, ROTATION_POLL_MS, ROTATION_RETRY_MAX_MS);
    if (first->generated)
        first_store(first);
    else if (rotation_submit(&job, first_generated))
        services_context_hold(first->services);
    else
        first_poll_later(first);
}

void *oauth_rotation_open(struct services_context *services)
{
    struct rotation_first *first = mem_zeroed(1, sizeof(*first));
    *first = (struct rotation_first){.services = services,
                                     .timer = {.expired = first_poll, .arg = first},
                                     .pause_ms = ROTATION_POLL_MS,
                                     .is_closing = services->node->role == NODE_CONFIG_WITNESS};
    first_poll_later(first);
    return first;
}

void oauth_rotation_close(void *state)
{
    struct rotation_first *first = state;
    first->is_closing = true;
    first_drop_keys(first);
    wheel_cancel(loop_wheel(first->services->loop), &first->timer);
}

/* ---- ListKeys and RotateKeys ------------------------------------------------------------ */

static Admin__OauthKey *rotation_describe(struct rpc_call *call, const Admin__TokenKey *row)
{
    static const char *const uses[] = {"signing", "encryption", "session"};
    Admin__OauthKey *key = RPC_MESSAGE_NEW(&call->arena, admin__oauth_key);
    const Admin__TelephonyCluster *source = NULL;
    key->id = row->name;
    key->use = rpc_call_text(call, uses[row->role % OAUTH_KEY_ROLES]);
    key->created_us = row->created_us;
    key->expires_us = row->expires_us;
    key->telephony_cluster = row->cluster;
    if (row->cluster[0] &&
        OBJECT_FIND(replica_view(services_context_of(call)->replica), kinds_telephony_cluster,
                    "uuid", span_text(row->cluster), &call->arena, &source) == 1)
        key->telephony_cluster = source->name;
    return key;
}

void oauth_rotation_list(struct rpc_call *call, const Admin__ListOauthKeysRequest *request)
{
    Admin__OauthKeyList answer = ADMIN__OAUTH_KEY_LIST__INIT;
    struct oauth_key_list list;
    (void)request;
    if (!services_context_has_directory(call))
        return;
    const int rc = oauth_keys_list(replica_view(services_context_of(call)->replica), SPAN_NONE,
                                   &call->arena, &list);
    if (rc < 0) {
        rpc_call_fail(call, rpc_status_of_err(rc), NULL, "the store cannot be read");
        return;
    }
    answer.keys = arena_zeroed(&call->arena, (list.count + 1) * sizeof(void *));
    for (size_t i = 0; i < list.count; i++)
        answer.keys[answer.n_keys++] = rotation_describe(call, list.rows[i]);
    rpc_call_finish(call, &answer.base);
}

static void rotation_committed(struct rpc_call *call, const Store__Result *result)
{
    for (size_t i = 0; i < result->n_rows; i++)
        if (result->rows[i] != STORE__RESULT__OUTCOME__DONE) {
            rpc_call_fail(call, RPC_STATUS_ABORTED, "presencectl oauth keys",
                          "another rotation changed the keys at the same time");
            return;
        }
    oauth_rotation_list(call, NULL);
}

/* Retires or deletes the current keys. Returns how many remain. The operations expect the
 * versions that were read, so only one of two concurrent rotations succeeds. */
static size_t rotation_stage_old(const struct rotation_job *job,
                                 const struct oauth_key_list *own, struct object_batch *batch)
{
    struct cluster_settings settings;
    cluster_settings_get(&settings, replica_view(job->services->replica));
    size_t count = 0;
    for (size_t i = 0; i < own->count; i++) {
        Admin__TokenKey *row = own->rows[i];
        if (row->role == OAUTH_KEY_SESSION && !job->is_revoking)
            continue;
        count += !job->is_revoking;
        if (job->is_revoking) {
            (void)object_batch_delete(batch, &kinds_oauth_key, span_text(row->name));
        } else if (row->expires_us == 0) {
            row->expires_us =
                monoclock_wall_us() + 1000 * (settings.oauth_refresh_token_lifetime_ms +
                                              settings.oauth_access_token_lifetime_ms);
            object_batch_put(batch, &kinds_oauth_key, row, OBJECT_BATCH_REPLACE)
                ->row->expires_us = row->expires_us;
        }
    }
    return count;
}

static void rotation_generated(struct message *message, void *owner)
{
    struct rotation_job *job = CONTAINER_OF(message, struct rotation_job, job.done);
    struct rpc_call *call = job->call;
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    struct oauth_key_list own;
    (void)owner;
    const int rc =
        oauth_keys_list(replica_view(job->services->replica), SPAN(""), &call->arena, &own);
    if (rc < 0 || own.count == 0)
        rpc_call_fail(call, RPC_STATUS_UNAVAILABLE, "try again in a moment",
                      "the cluster has no keys yet; the leader is about to make them");
    else if (rotation_stage_old(job, &own, &batch) + ROTATION_NEW_KEYS > OAUTH_KEYS_MAX)
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION,
                      "wait until older keys expire, or: presencectl oauth rotate --revoke",
                      "a cluster has at most %d keys", OAUTH_KEYS_MAX);
    else if (!rotation_stage_new(job, job->is_revoking ? OAUTH_KEY_ROLES : OAUTH_KEY_SESSION,
                                 &batch))
        rpc_call_fail(call, RPC_STATUS_INTERNAL, NULL, "the keys could not be generated");
    else
        services_propose(call, object_batch_command(&batch), rotation_committed);
    rotation_job_free(message);
}

void oauth_rotation_rotate(struct rpc_call *call, const Admin__RotateOauthKeysRequest *request)
{
    const struct rotation_job job = {
        .services = services_context_of(call), .call = call, .is_revoking = request->revoke};
    if (services_context_has_directory(call) && !rotation_submit(&job, rotation_generated))
        rpc_call_fail(call, RPC_STATUS_UNAVAILABLE, "try again in a moment",
                      "the node is busy");
}
