/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/telephony/telephony_sync.h"

#include <stdio.h>

#include "base/event/loop.h"
#include "base/net/egress.h"
#include "base/sys/failed_read.h"
#include "base/sys/log.h"
#include "base/sys/metric.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/decimal.h"
#include "base/util/err.h"
#include "base/util/hex.h"
#include "base/util/mem.h"
#include "base/util/utf8.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/core/services_watch.h"
#include "cluster/services/oauth/oauth_keys.h"
#include "cluster/services/restore/restore_record.h"
#include "cluster/services/telephony/phone/phone_destinations.h"
#include "cluster/services/telephony/phone/phone_setup.h"
#include "cluster/services/telephony/service_profile.h"
#include "cluster/services/telephony/telephony_backlog.h"
#include "cluster/services/telephony/telephony_learned.h"
#include "cluster/services/telephony/telephony_module.h"
#include "cluster/services/telephony/telephony_remote.h"
#include "proto/xml/xml_builder.h"
#include "replication/replica.h"

enum {
    KEYSYNC_TICK_MS = 1000,
    KEYSYNC_PERIOD_MS = 60000,
    KEYSYNC_GAP_MS = 1000, /* minimum between token-triggered syncs of one cluster */
    KEYSYNC_TIMEOUT_MS = 5000,
    KEYSYNC_STAMP_SECONDS = 3600, /* a sync that changes nothing is stored this often */
    KEYSYNC_SKEW_MAX_S = 90,      /* between the two clusters' times */
    KEYSYNC_ATTEMPTS_MAX = 4,
    KEYSYNC_HUB_REPEATS = 2, /* a spoke's new key may not have reached the hub yet */
    KEYSYNC_UUID_SIZE = 40,
    KEYSYNC_STATUSES = TELEPHONY_REMOTE_UNSUPPORTED + 1,
};

/* This node's sync schedule for one cluster. */
struct keysync_schedule {
    struct keysync_schedule *next;
    char uuid[KEYSYNC_UUID_SIZE];
    uint64_t started_ms; /* 0: never */
    unsigned repeats;    /* further syncs after the requested one */
    bool is_wanted, is_running, is_seen;
};

struct keysync {
    struct services_context *services;
    struct http_client *client;
    struct wheel_timer tick;
    struct keysync_schedule *schedules;
    struct telephony_backlog *backlog;
    struct metric *totals[KEYSYNC_STATUSES];
};

/* One sync in progress. */
struct keysync_run {
    struct keysync *sync;
    char uuid[KEYSYNC_UUID_SIZE];
    uint64_t version; /* of the cluster object when the request was sent */
    unsigned attempts;
    bool is_background;
    bool has_more; /* revocations or a hub's clusters may not all have fit into the command */
    telephony_sync_done_fn done;
    void *arg;
};

static struct keysync *keysync_of(const struct services_context *services)
{
    return services_module_state(services, &telephony_module);
}

/* ---- One sync --------------------------------------------------------------------------- */

static void keysync_end(struct keysync_run *run, enum rpc_status status, const char *text)
{
    struct object_error error;
    if (text)
        (void)object_value_fail(&error, status, NULL, "%s", text);
    if (!text)
        telephony_backlog_fetch(run->sync->backlog);
    run->done(text ? &error : NULL, run->arg);
    free(run);
}

/* Reads the cluster to sync, or its hub. On failure ends the run and returns NULL. */
static Admin__TelephonyCluster *keysync_read(struct keysync_run *run, struct arena *arena)
{
    Admin__TelephonyCluster *cluster = NULL;
    if (!run->sync->client)
        keysync_end(run, RPC_STATUS_UNAVAILABLE, "the node is stopping");
    else if (OBJECT_FIND(replica_view(run->sync->services->replica), kinds_telephony_cluster,
                         "uuid", span_text(run->uuid), arena, &cluster) != 1)
        keysync_end(run, RPC_STATUS_NOT_FOUND, "the telephony cluster was removed");
    else if (!(cluster = telephony_learned_hub(replica_view(run->sync->services->replica),
                                               cluster, arena)))
        keysync_end(run, RPC_STATUS_NOT_FOUND, "its ILS hub was removed");
    else
        return cluster;
    return NULL;
}

static void keysync_fetched(const struct telephony_remote_reply *reply, void *arg);

static void keysync_attempt(struct keysync_run *run)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    if (run->attempts++ == KEYSYNC_ATTEMPTS_MAX) {
        keysync_end(run, RPC_STATUS_ABORTED,
                    "the telephony cluster kept changing during the sync");
        return;
    }
    const Admin__TelephonyCluster *cluster = keysync_read(run, &arena);
    if (!cluster)
        return;
    (void)snprintf(run->uuid, sizeof(run->uuid), "%s", cluster->uuid);
    run->version = cluster->version;
    telephony_remote_ask(run->sync->client, cluster, telephony_remote_sync_operation(cluster),
                         "", KEYSYNC_TIMEOUT_MS, keysync_fetched, run);
}

static void keysync_stored(int rc, const Store__Result *result, void *arg)
{
    const struct keysync_run *run = arg;
    char text[128];
    if (rc == 0 && result->outcome == STORE__RESULT__OUTCOME__DONE &&
        (!run->has_more || run->attempts == KEYSYNC_ATTEMPTS_MAX)) {
        keysync_end(arg, RPC_STATUS_OK, NULL);
    } else if (rc == 0 && result->outcome != STORE__RESULT__OUTCOME__MALFORMED) {
        keysync_attempt(arg);
    } else {
        (void)snprintf(text, sizeof(text), "the result of the sync cannot be stored: %s",
                       rc == ERR_NOT_LEADER ? "the cluster has no leader"
                       : rc < 0             ? err_name(rc)
                                            : "the store refused it");
        keysync_end(arg, RPC_STATUS_UNAVAILABLE, text);
    }
}

/* Stages the keys of a reply and copies its other fields into cluster. Appends a reason unless
 * the result is OK. */
static enum telephony_remote_status keysync_take_keys(const struct statedb_view *view,
                                                      const struct xml_node *result,
                                                      Admin__TelephonyCluster *cluster,
                                                      struct object_batch *batch,
                                                      struct strbuf *reason)
{
    CLEANUP(strbuf_done) struct strbuf why = {0};
    struct arena *arena = &batch->arena;
    cluster->cluster_id = utf8_printable(telephony_remote_text(result, "clusterId"), arena);
    cluster->remote_version = utf8_printable(telephony_remote_text(result, "version"), arena);
    cluster->ils_role = utf8_printable(telephony_remote_text(result, "ilsRole"), arena);
    telephony_learned_read_servers(result, cluster, arena);
    if (cluster->uds_tokens) {
        const struct xml_node *component = xml_node_child(result, "componentVersion", NULL);
        cluster->remote_version =
            utf8_printable(component ? telephony_remote_text(component, "version") : "", arena);
        return TELEPHONY_REMOTE_OK;
    }
    if (strcmp(telephony_remote_text(result, "clusterKind"), "central") == 0) {
        strbuf_add_text(reason, "unsupported: it is a central cluster");
        return TELEPHONY_REMOTE_UNSUPPORTED;
    }
    const int count =
        oauth_keys_stage_replace(view, span_text(cluster->uuid),
                                 span_text(telephony_remote_text(result, "keys")), batch, &why);
    if (count < 0)
        strbuf_printf(reason, "unsupported: its keys are not usable: %s",
                      why.size ? why.data : err_name(count));
    else if (count == 0)
        strbuf_add_text(reason, "it has no token keys: oauth.enabled is false there, or its "
                                "first keys are still being generated");
    if (count >= 0)
        cluster->key_count = (uint32_t)count;
    return count > 0 ? TELEPHONY_REMOTE_OK : TELEPHONY_REMOTE_UNSUPPORTED;
}

/* Its tokens are dated by its time, and checked by ours. Earlier releases send no time. */
static void keysync_compare_time(const struct xml_node *result, struct strbuf *reason)
{
    const uint64_t ours_s = wallclock_us() / 1000000;
    uint64_t theirs_s = 0;
    if (decimal_u64(span_text(telephony_remote_text(result, "time")), &theirs_s) < 0)
        return;
    const uint64_t skew_s = MAX(ours_s, theirs_s) - MIN(ours_s, theirs_s);
    if (skew_s > KEYSYNC_SKEW_MAX_S)
        strbuf_printf(
            reason,
            "its clock is %llu minutes %s this cluster's, so its tokens may be refused; "
            "compare `presencectl cluster time` on both",
            (unsigned long long)(skew_s + 30) / 60, theirs_s < ours_s ? "behind" : "ahead of");
}

static void keysync_profile_sent(const struct telephony_remote_reply *reply, void *arg)
{
    (void)arg;
    if (reply->status != TELEPHONY_REMOTE_OK)
        log_warn("telephony: the default profile was not passed on",
                 LOG_STR("why", reply->reason));
}

/* Sends the IM servers of this cluster's default profile, possibly none. Returns whether there
 * were any. */
static bool keysync_send_profile(struct keysync *sync, const Admin__TelephonyCluster *cluster,
                                 struct arena *arena)
{
    const struct statedb_view *view = replica_view(sync->services->replica);
    CLEANUP(xml_builder_done) struct xml_builder arguments = {0};
    Admin__ServiceProfile *profile = NULL;
    struct service_profile_servers servers;
    const struct span id = restore_record_deployment_id(view, arena);
    if (service_profile_default(view, arena, &profile) < 0 ||
        service_profile_section(view, profile, kinds_telephony_sections, arena, &servers) < 0 ||
        id.size == 0 || failed_read_is_noted())
        return false;
    xml_builder_leaf_span(&arguments, "name", hex_write(id, arena_zeroed(arena, 2 * id.size)));
    for (size_t i = 0; i < servers.count; i++)
        xml_builder_leaf(&arguments, "server", servers.at[i].host);
    telephony_remote_ask(sync->client, cluster, "setCentralProfile",
                         xml_builder_finish(&arguments).ptr, KEYSYNC_TIMEOUT_MS,
                         keysync_profile_sent, NULL);
    return servers.count > 0;
}

/* Whether a background sync has something to store. The reason is left out of the comparison
 * while the cluster stays unreachable, because it holds durations. */
static bool keysync_is_news(const Admin__TelephonyCluster *old,
                            const Admin__TelephonyCluster *now,
                            enum telephony_remote_status status)
{
    bool has_moved =
        old->n_servers != now->n_servers || strcmp(old->public_url, now->public_url) != 0;
    for (size_t i = 0; !has_moved && i < now->n_servers; i++)
        has_moved = strcmp(old->servers[i], now->servers[i]) != 0;
    return has_moved || strcmp(old->status, now->status) != 0 ||
           old->gets_profile != now->gets_profile ||
           (status != TELEPHONY_REMOTE_UNREACHABLE && strcmp(old->reason, now->reason) != 0) ||
           strcmp(old->cluster_id, now->cluster_id) != 0 ||
           strcmp(old->ils_role, now->ils_role) != 0 ||
           strcmp(old->remote_version, now->remote_version) != 0 ||
           now->synchronized_us - old->synchronized_us >
               (uint64_t)KEYSYNC_STAMP_SECONDS * 1000000;
}

static void keysync_fetched(const struct telephony_remote_reply *reply, void *arg)
{
    struct keysync_run *run = arg;
    struct services_context *services = run->sync->services;
    CLEANUP(arena_wipe) struct arena arena = {0};
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    CLEANUP(strbuf_done) struct strbuf reason = {0};
    const Admin__TelephonyCluster *old = keysync_read(run, &arena);
    if (!old)
        return;
    if (old->version != run->version) { /* another address, or a newer sync */
        keysync_attempt(run);
        return;
    }
    /* The first operation fences the keys: none is stored if the cluster changes meanwhile. */
    (void)object_batch_put(&batch, &kinds_telephony_cluster, old, OBJECT_BATCH_REPLACE);
    Admin__TelephonyCluster now = *old;
    enum telephony_remote_status status = reply->status;
    strbuf_add_text(&reason, reply->reason);
    if (status == TELEPHONY_REMOTE_OK)
        status = keysync_take_keys(replica_view(services->replica), reply->result, &now, &batch,
                                   &reason);
    if (status == TELEPHONY_REMOTE_OK)
        keysync_compare_time(reply->result, &reason);
    if (reply->status == TELEPHONY_REMOTE_OK)
        telephony_backlog_note(run->sync->backlog, old, reply->result);
    run->has_more =
        reply->status == TELEPHONY_REMOTE_OK &&
        !telephony_learned_stage(replica_view(services->replica), &now, reply->result, &batch);
    const bool is_writable =
        reply->status == TELEPHONY_REMOTE_OK &&
        strcmp(telephony_remote_text(reply->result, "clusterKind"), "telephony") == 0 &&
        strcmp(telephony_remote_text(reply->result, "writable"), "true") == 0;
    if (reply->status == TELEPHONY_REMOTE_OK)
        now.gets_profile = is_writable && keysync_send_profile(run->sync, old, &arena);
    if (is_writable && phone_setup_gateway(replica_view(services->replica), old, &arena))
        phone_destinations_update(services, &run->sync->client, old);
    now.status = arena_text(&arena, span_text(telephony_remote_status_name(status)));
    now.reason = utf8_printable(strbuf_span(&reason).ptr, &arena);
    if (status == TELEPHONY_REMOTE_OK)
        now.synchronized_us = wallclock_us();
    metric_add(run->sync->totals[status], 1);
    if (run->is_background && batch.count == 1 && !keysync_is_news(old, &now, status)) {
        keysync_end(run, RPC_STATUS_OK, NULL);
        return;
    }
    LOG_AT(status == TELEPHONY_REMOTE_OK ? LOG_LEVEL_INFO : LOG_LEVEL_WARN,
           "telephony: key sync finished", LOG_STR("cluster", now.name),
           LOG_STR("status", now.status), LOG_STR("reason", now.reason),
           LOG_U64("keys", now.key_count), LOG_END);
    Store__ObjectOp *outcome =
        object_batch_put(&batch, &kinds_telephony_cluster, &now, OBJECT_BATCH_REPLACE);
    batch.ops[0] = outcome; /* the fence carries the new status */
    batch.count--;
    services_propose_for(services, object_batch_command(&batch), keysync_stored, run);
}

static void keysync_start(struct keysync *sync, const char *uuid, bool is_background,
                          telephony_sync_done_fn done, void *arg)
{
    struct keysync_run *run = mem_zeroed(1, sizeof(*run));
    *run = (struct keysync_run){
        .sync = sync, .is_background = is_background, .done = done, .arg = arg};
    (void)snprintf(run->uuid, sizeof(run->uuid), "%s", uuid);
    keysync_attempt(run);
}

void telephony_sync_run(struct services_context *services, const char *uuid,
                        telephony_sync_done_fn done, void *arg)
{
    keysync_start(keysync_of(services), uuid, false, done, arg);
}

/* ---- The schedule ----------------------------------------------------------------------- */

static void keysync_tick_within(struct keysync *sync, uint64_t ms)
{
    struct loop *loop = sync->services->loop;
    loop_timer_after(loop, &sync->tick, ms);
}

static void keysync_scheduled_done(const struct object_error *error, void *arg)
{
    struct keysync_schedule *schedule = arg;
    if (error)
        log_debug("telephony: key sync not stored", LOG_STR("why", error->text));
    schedule->is_running = false;
}

static struct keysync_schedule *keysync_schedule_of(struct keysync *sync, const char *uuid)
{
    for (struct keysync_schedule *s = sync->schedules; s; s = s->next)
        if (strcmp(s->uuid, uuid) == 0)
            return s;
    struct keysync_schedule *s = mem_zeroed(1, sizeof(*s));
    (void)snprintf(s->uuid, sizeof(s->uuid), "%s", uuid);
    s->next = sync->schedules;
    sync->schedules = s;
    return s;
}

/* A learned cluster is synced through its hub. */
static const char *keysync_redirect_to_hub(struct keysync *sync, const char *uuid,
                                           struct arena *arena)
{
    const struct statedb_view *view = replica_view(sync->services->replica);
    const Admin__TelephonyCluster *cluster = NULL;
    if (!uuid || !uuid[0] ||
        OBJECT_FIND(view, kinds_telephony_cluster, "uuid", span_text(uuid), arena, &cluster) !=
            1 ||
        !cluster->learned_from[0])
        return uuid;
    cluster = telephony_learned_hub(view, cluster, arena);
    if (!cluster)
        return NULL;
    keysync_schedule_of(sync, cluster->uuid)->repeats = KEYSYNC_HUB_REPEATS;
    return cluster->uuid;
}

/* Starts the syncs that are due. wanted: a uuid, "" for all, or NULL for none. */
static void keysync_look(struct keysync *sync, const char *wanted)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    const struct statedb_view *view = replica_view(sync->services->replica);
    const uint64_t now_ms = loop_now_ms(sync->services->loop);
    Admin__TelephonyCluster **all = NULL;
    struct replica_status status;
    size_t count = 0;
    replica_status(sync->services->replica, &status);
    if (OBJECT_ALL(view, kinds_telephony_cluster, &arena, &all, &count) < 0)
        return;
    wanted = keysync_redirect_to_hub(sync, wanted, &arena);
    for (size_t i = 0; i < count; i++) {
        if (all[i]->learned_from[0])
            continue;
        struct keysync_schedule *s = keysync_schedule_of(sync, all[i]->uuid);
        const uint64_t since_ms = s->started_ms ? now_ms - s->started_ms : UINT64_MAX;
        /* After a refusal, sync only on schedule: tokens from unauthenticated clients must not
         * get the AXL user locked out. */
        const bool is_refused =
            strcmp(all[i]->status, telephony_remote_status_name(TELEPHONY_REMOTE_REFUSED)) == 0;
        s->is_seen = true;
        s->is_wanted |= wanted && !is_refused && !all[i]->uds_tokens &&
                        (!wanted[0] || strcmp(wanted, s->uuid) == 0);
        if (s->is_running || !status.is_ready || egress_refusal(EGRESS_ACT) ||
            !((s->is_wanted && since_ms >= KEYSYNC_GAP_MS) ||
              (status.is_leader && since_ms >= KEYSYNC_PERIOD_MS)))
            continue;
        s->is_wanted = s->repeats > 0 && !is_refused;
        s->repeats = s->is_wanted ? s->repeats - 1 : 0;
        s->is_running = true;
        s->started_ms = now_ms;
        keysync_start(sync, s->uuid, true, keysync_scheduled_done, s);
    }
}

static void keysync_tick(struct wheel_timer *timer, void *arg)
{
    struct keysync *sync = arg;
    const uint64_t now_ms = loop_now_ms(sync->services->loop);
    uint64_t within_ms = CONFIG_WATCH_FOREVER;
    bool is_waiting = false;
    struct replica_status status;
    replica_status(sync->services->replica, &status);
    keysync_look(sync, NULL);
    for (struct keysync_schedule **at = &sync->schedules; *at;) {
        struct keysync_schedule *s = *at;
        if (s->is_seen || s->is_running) {
            const uint64_t due_ms = s->started_ms ? s->started_ms + KEYSYNC_PERIOD_MS : 0;
            is_waiting |= s->is_wanted;
            /* One that is overdue waits for the leadership, or for leave to act. */
            if (due_ms > now_ms || status.is_leader)
                within_ms = MIN(within_ms, due_ms > now_ms ? due_ms - now_ms : KEYSYNC_TICK_MS);
            s->is_seen = false;
            at = &s->next;
        } else {
            *at = s->next;
            free(s);
        }
    }
    services_watch_await(sync->services, timer, is_waiting ? KEYSYNC_TICK_MS / 10 : within_ms);
}

struct keysync_message {
    struct message message;
    struct services_context *services;
    char uuid[KEYSYNC_UUID_SIZE];
};

static void keysync_discard(struct message *message)
{
    free(CONTAINER_OF(message, struct keysync_message, message));
}

static void keysync_requested(struct message *message, void *owner)
{
    struct keysync_message *m = CONTAINER_OF(message, struct keysync_message, message);
    struct keysync *sync = keysync_of(m->services);
    (void)owner;
    bool is_new = !sync->schedules;
    for (const struct keysync_schedule *s = sync->schedules; s; s = s->next)
        is_new |= !s->is_wanted;
    if (sync->client && is_new) {
        keysync_look(sync, m->uuid);
        keysync_tick_within(sync, KEYSYNC_TICK_MS / 10);
    }
    free(m);
}

void telephony_sync_request(struct services_context *services, struct span uuid)
{
    struct keysync_message *m = mem_zeroed(1, sizeof(*m));
    m->message = (struct message){.deliver = keysync_requested, .discard = keysync_discard};
    m->services = services;
    if (uuid.size > 0)
        (void)snprintf(m->uuid, sizeof(m->uuid), "%.*s", SPAN_ARG(uuid));
    if (loop_post(services->loop, &m->message) < 0)
        free(m);
}

/* ---- The module's state ----------------------------------------------------------------- */

struct http_client *telephony_sync_client(struct services_context *services)
{
    return keysync_of(services)->client;
}

void *telephony_sync_open(struct services_context *services)
{
    static const char *const labels[KEYSYNC_STATUSES] = {"synchronized", "unreachable",
                                                         "refused", "unsupported"};
    struct keysync *sync = mem_zeroed(1, sizeof(*sync));
    sync->services = services;
    sync->client = http_client_new(services->loop);
    sync->backlog = telephony_backlog_new(services, &sync->client);
    sync->tick = (struct wheel_timer){.expired = keysync_tick, .arg = sync};
    for (size_t i = 0; i < KEYSYNC_STATUSES; i++)
        sync->totals[i] =
            metric_counter("telephony_key_syncs_total", "Key syncs with telephony clusters.",
                           "result", labels[i]);
    if (services->node->role == NODE_CONFIG_FULL && services->node->kind == NODE_CONFIG_CENTRAL)
        keysync_tick_within(sync, KEYSYNC_TICK_MS);
    return sync;
}

void telephony_sync_close(void *state)
{
    struct keysync *sync = state;
    wheel_cancel(loop_wheel(sync->services->loop), &sync->tick);
    http_client_free(STEAL(sync->client));
}

void telephony_sync_free(void *state)
{
    struct keysync *sync = state;
    while (sync->schedules) {
        struct keysync_schedule *next = sync->schedules->next;
        free(sync->schedules);
        sync->schedules = next;
    }
    telephony_backlog_free(sync->backlog);
    free(sync);
}
