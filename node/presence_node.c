/* SPDX-License-Identifier: Apache-2.0 */
#include "node/presence_node.h"

#include <systemd/sd-daemon.h>
#include <unistd.h>

#include "admin/admin_server.h"
#include "admin/core/admin_hooks.h"
#include "base/event/atomic_cell.h"
#include "base/event/loop.h"
#include "base/event/pool.h"
#include "base/net/tls_context.h"
#include "base/sys/log.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "cluster/cluster.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/login/login_event.h"
#include "node/auth/auth_service.h"
#include "node/auth/credentials.h"
#include "node/calendar/calendar_thread.h"
#include "node/im/spool/spool.h"
#include "node/node_cluster.h"
#include "node/node_dir.h"
#include "node/node_health.h"
#include "node/node_hooks.h"
#include "node/node_identity.h"
#include "node/node_jobs.h"
#include "node/node_monitor.h"
#include "node/node_ports.h"
#include "node/node_rejoin.h"
#include "node/node_reload.h"
#include "node/node_report.h"
#include "node/node_store.h"
#include "node/presence_node_core.h"
#include "node/pws_server.h"
#include "node/sip_server.h"
#include "node/stop_watchdog.h"
#include "node/thread/loop_call.h"
#include "node/web_server.h"
#include "node/worker_set.h"
#include "node/xmpp/c2s/c2s.h"
#include "replication/raft/level.h"
#include "replication/read/read.h"
#include "replication/read/read_node.h"
#include "replication/replica.h"

enum {
    NODE_MAILBOX_MAX = 4096,     /* messages to the main thread */
    NODE_POOL_QUEUE_MAX = 65536, /* PLAIN logins waiting for a thread */
    NODE_STOP_MS = 30000,        /* limit for a graceful shutdown; then the process exits */
    /* Shutdown waits this long, two elections, for a leader to record session ends. */
    NODE_LEADERLESS_MS = 3000,
    NODE_QUORUM_WAIT_MS = 4000, /* at startup, before serving from local state */
    NODE_DEBUG_MS = 600000,     /* duration of debug logging after USR1 */
};

static void node_stop(struct presence_node *node, enum presence_node_exit why);

/* ---- Serving ---------------------------------------------------------------------------- */

static void node_notify(struct presence_node *node)
{
    const enum node_phase phase = node_phase_of(node);
    if (phase != NODE_STOPPING)
        node_report_status(&node->report, node->config, node->replica,
                           phase == NODE_SERVING ? worker_set_domain(node->workers) : NULL,
                           phase == NODE_VOTING);
}

static void node_workers_opened(int rc, const char *why, void *arg)
{
    struct presence_node *node = arg;
    if (node_phase_of(node) != NODE_OPENING)
        return;
    if (rc < 0) {
        log_error("node: cannot serve", LOG_STR("why", why), LOG_RC(rc));
        node_stop(node, PRESENCE_NODE_EXIT_CANNOT_START);
        return;
    }
    calendar_thread_serve(node->calendar, worker_set_im(node->workers));
    sip_server_serve(node->sip, worker_set_im(node->workers), worker_set_domain(node->workers));
    pws_server_serve(node->pws, worker_set_im(node->workers));
    node_monitor_add_writer(node->watch, spool_loop(worker_set_spool(node->workers)),
                            NODE_HEALTH_SYNC_S);
    atomic_cell_set(&node->phase, NODE_SERVING);
    node->jobs = node_jobs_open(node->main, node->replica, node->watch, node->config);
    node_notify(node);
    log_info("node: ready", LOG_STR("domain", worker_set_domain(node->workers)),
             LOG_MS("after", loop_now_ms(node->main) - node->started_ms));
}

/* Whether the node has waited long enough for a quorum, and its state shows it as a member. */
static bool node_may_serve_alone(const struct presence_node *node,
                                 const struct replica_status *status)
{
    READ_OWNED Store__NodeRow *self = NULL;
    if (status->leader_id != 0 || monoclock_ms() - node->started_ms < NODE_QUORUM_WAIT_MS ||
        read_node(replica_view(node->replica), status->node_id, &self) != 1)
        return false;
    return !self->is_removed && self->epoch > 0;
}

/* Starts serving once the cluster has a domain and the previous release's command level, and
 * the replica accepts proposals or the wait for a quorum has timed out. */
static void node_try_serving(void *arg)
{
    struct presence_node *node = arg;
    struct replica_status status;
    READ_OWNED Store__ClusterRow *cluster = NULL;

    node_notify(node);
    replica_status(node->replica, &status);
    if (status.is_ready && !node->was_ready)
        node_rejoin_finish(&node->rejoin, node->config, node->replica, node->pool, node->main);
    node->was_ready |= status.is_ready;
    if (node_phase_of(node) != NODE_WAITING ||
        !(status.is_ready || node_may_serve_alone(node, &status)))
        return;
    if (read_cluster(replica_view(node->replica), &cluster) <= 0)
        return; /* the log has begun, and the cluster's first command follows */
    CLEANUP(strbuf_done) struct strbuf why = {0};
    /* The node may have joined since its start. */
    const int loaded = node_store_load_settings(node->replica, &why);
    if (loaded < 0)
        node_store_failed(loaded, why.data, node->config->data_dir);
    if (node->config->role == NODE_CONFIG_WITNESS) {
        atomic_cell_set(&node->phase, NODE_VOTING);
        node_notify(node);
        log_info("node: ready, as a witness");
        return;
    }
    const bool has_floor = read_node_has_level(replica_view(node->replica), LEVEL_FLOOR);
    replica_status_impair(node->replica, IMPAIRMENT_OLD_LEVEL, !has_floor);
    if (!has_floor)
        return;
    atomic_cell_set(&node->phase, NODE_OPENING);
    web_server_set_available(node->web);
    if (!status.is_ready)
        log_warn("node: no quorum, serving from local state",
                 LOG_U64("applied", status.applied_index), LOG_U64("log", status.last_index));
    const int rc = worker_set_open(node->workers, cluster->domain, &why);
    for (unsigned i = 0; i < worker_set_worker_count(node->workers); i++)
        node_monitor_add_loop(node->watch, worker_set_loop(node->workers, i));
    if (rc < 0) {
        log_error("node: cannot start its workers", LOG_STR("why", strbuf_span(&why).ptr),
                  LOG_RC(rc));
        node_stop(node, PRESENCE_NODE_EXIT_CANNOT_START);
    }
}

static void node_quorum_overdue(struct wheel_timer *timer, void *arg)
{
    struct presence_node *node = arg;
    node_try_serving(node);
    if (node_phase_of(node) == NODE_WAITING)
        loop_timer_after(node->main, timer, NODE_QUORUM_WAIT_MS / 8);
}

/* ---- Callbacks from other components ---------------------------------------------------- */

static void node_replica_changed(void *arg)
{
    struct presence_node *node = arg;
    loop_call_send(node->main, node_try_serving, node);
}

static void node_cluster_initialised(const char *domain, void *arg)
{
    (void)domain;
    node_replica_changed(arg);
}

/* ---- Signals ---------------------------------------------------------------------------- */

static void node_signalled(enum node_monitor_signal signal, void *arg)
{
    struct presence_node *node = arg;
    switch (signal) {
    case NODE_MONITOR_STOP:
        if (node_phase_of(node) == NODE_STOPPING)
            _exit(PRESENCE_NODE_EXIT_STOPPED); /* second signal: exit immediately */
        node_stop(node, PRESENCE_NODE_EXIT_STOPPED);
        break;
    case NODE_MONITOR_RELOAD:
        node_reload(node);
        break;
    case NODE_MONITOR_DEBUG:
        (void)log_set_level(NULL, LOG_LEVEL_DEBUG);
        loop_timer_after(node->main, &node->debug_end, NODE_DEBUG_MS);
        break;
    case NODE_MONITOR_DUMP:
        node_report_dump(node->replica, node->workers, (int)node_phase_of(node));
        break;
    }
}

/* ---- Shutdown, in order: front ends, admin server, cluster, replica, main loop ---------- */

static void node_replica_closed(void *arg)
{
    struct presence_node *node = arg;
    node->is_replica_closed = true;
    if (!node->is_cluster_closed)
        return; /* it was closed early, by node_teardown_overdue() */
    stop_watchdog_step(node->watchdog, "main loop");
    wheel_cancel(loop_wheel(node->main), &node->debug_end);
    wheel_cancel(loop_wheel(node->main), &node->quorum_wait);
    node_monitor_close(node->watch);
    node->watch = NULL;
    loop_stop(node->main);
}

static void node_replica_gone(void *arg)
{
    struct presence_node *node = arg;
    loop_call_send(node->main, node_replica_closed, node);
}

static void node_cluster_closed(void *arg)
{
    struct presence_node *node = arg;
    node->is_cluster_closed = true;
    stop_watchdog_step(node->watchdog, "store");
    if (node->is_replica_closed)
        node_replica_closed(node);
    else
        replica_close(node->replica);
}

static void node_cluster_gone(void *arg)
{
    struct presence_node *node = arg;
    loop_call_send(node->main, node_cluster_closed, node);
}

static void node_admin_closed(void *arg)
{
    struct presence_node *node = arg;
    wheel_cancel(loop_wheel(node->main), &node->session_teardown_end);
    stop_watchdog_step(node->watchdog, "node links");
    if (node->cluster)
        cluster_close(node->cluster);
    else
        node_cluster_closed(node);
}

static void node_admin_gone(void *arg)
{
    struct presence_node *node = arg;
    loop_call_send(node->main, node_admin_closed, node);
}

static void node_jobs_closed(void *arg)
{
    struct presence_node *node = arg;
    admin_server_close(node->admin);
}

static void node_front_end_closed(void *arg)
{
    struct presence_node *node = arg;
    if (--node->front_end_count > 0)
        return;
    stop_watchdog_step(node->watchdog, "admin server");
    node_jobs_close(node->jobs, node_jobs_closed, node);
    node->jobs = NULL;
}

/* The SIP, PWS and calendar threads call into the workers, which stop after them. */
static void node_hub_closed(void *arg)
{
    node_hooks_close_workers(arg);
}

/* Ended sessions wait until their end is committed, which needs a leader. Without one, close
 * the replica: their rows stay as after a crash, and are cleaned up after the next start. */
static void node_teardown_overdue(struct wheel_timer *timer, void *arg)
{
    struct presence_node *node = arg;
    struct replica_status status;
    replica_status(node->replica, &status);
    if (status.leader_id != 0) {
        loop_timer_after(node->main, timer, NODE_LEADERLESS_MS);
        return;
    }
    log_warn("node: no leader, closing sessions without recording their end");
    replica_close(node->replica);
}

static void node_stop(struct presence_node *node, enum presence_node_exit why)
{
    if (node_phase_of(node) == NODE_STOPPING)
        return;
    atomic_cell_set(&node->phase, NODE_STOPPING);
    node->exit = why;
    (void)sd_notify(0, "STOPPING=1");
    log_info("node: stopping");
    node_health_close(node->health);
    node->watchdog = stop_watchdog_start(NODE_STOP_MS, PRESENCE_NODE_EXIT_CANNOT_START);
    stop_watchdog_step(node->watchdog, "client sessions");
    loop_timer_after(node->main, &node->session_teardown_end, NODE_LEADERLESS_MS);
    node->front_end_count = 2;
    service_thread_close_all(&node->web_threads, node->main, node_front_end_closed, node);
    service_thread_close_all(&node->hub_threads, node->main, node_hub_closed, node);
}

/* ---- Startup, from the lowest layer up -------------------------------------------------- */

static void node_send(uint64_t to, struct span message, void *arg)
{
    const struct presence_node *node = arg;
    if (node->cluster)
        cluster_send(node->cluster, to, message);
}

static void node_want_state(uint64_t index, uint64_t from, void *arg)
{
    const struct presence_node *node = arg;
    if (node->cluster)
        cluster_want_state(node->cluster, index, from);
}

static void node_replica_failed(int rc, const char *why, void *arg)
{
    const struct presence_node *node = arg;
    node_store_failed(rc, why, node->config->data_dir);
}

static void node_log_lost(const char *why, void *arg)
{
    const struct presence_node *node = arg;
    node_rejoin_begin(node->config, why);
}

static int node_open_replica(struct presence_node *node, struct strbuf *why)
{
    uint64_t node_id = 0;
    const struct node_cluster_events links = {.look = node_hooks_look,
                                              .read_limits = node_hooks_read_limits,
                                              .replaced = node_log_lost,
                                              .closed = node_cluster_gone,
                                              .arg = node};
    int rc = node_identity_load(node->config->data_dir, &node_id, why);
    if (rc == 0)
        rc = node_cluster_new(node->config, node_id, node->version, &links, &node->cluster);
    if (rc < 0)
        return rc;
    const struct replica_events events = {.failed = node_replica_failed,
                                          .log_lost = node_log_lost,
                                          .changed = node_replica_changed,
                                          .send = node_send,
                                          .wanted = node_want_state,
                                          .closed = node_replica_gone,
                                          .arg = node};
    const struct node_config *file = node->config;
    const struct replica_config config = {.data_dir = file->data_dir,
                                          .node_name = file->name,
                                          .node_id = node_id,
                                          .may_create = true,
                                          .keeps_time = true,
                                          .defers_upgrade = file->defers_upgrade,
                                          .is_witness = file->role == NODE_CONFIG_WITNESS,
                                          .is_log_retained = node->cluster != NULL,
                                          .seed = (uint32_t)monoclock_us() | 1,
                                          .keep_entries = file->limits.log_entries};
    rc = replica_open(&config, &events, &node->replica, why);
    if (rc == 0)
        rc = node_store_load_settings(node->replica, why);
    return rc < 0 || !node->cluster ? rc : cluster_open(node->cluster, node->replica, why);
}

static int node_open_admin(struct presence_node *node, struct strbuf *why)
{
    const struct admin_server_config config = {.node = node->config,
                                               .hooks = &node->hooks,
                                               .replica = node->replica,
                                               .cluster = node->cluster,
                                               .pool = node->pool,
                                               .version = node->version,
                                               .closed = node_admin_gone,
                                               .arg = node};
    const int rc = node_dir_make(node->config->run_dir, 0755, why);
    return rc < 0 ? rc : admin_server_open(&config, &node->admin, why);
}

static int node_make_workers(struct presence_node *node)
{
    const struct worker_set_config config = {.main = node->main,
                                             .node = node->config,
                                             .tls = node->tls,
                                             .credentials = node->credentials,
                                             .pool = node->pool,
                                             .admin = node->admin,
                                             .relay = web_server_relay(node->web),
                                             .replica = node->replica,
                                             .cluster = node->cluster,
                                             .opened = node_workers_opened,
                                             .closed = node_front_end_closed,
                                             .arg = node};
    return worker_set_new(&config, &node->workers);
}

static int node_open_web(struct presence_node *node, struct strbuf *why)
{
    const struct web_context context = {.node = node->config,
                                        .replica = node->replica,
                                        .cluster = node->cluster,
                                        .admin = node->admin,
                                        .pool = node->pool,
                                        .credentials = node->credentials};
    const int rc = web_server_open(&context, &node->web_threads, &node->web, why);
    strbuf_add_text(&node->listener_warning, web_server_warning(node->web));
    return rc < 0 ? rc
                  : pws_server_open(&context, &node->hub_threads, &node->pws,
                                    &node->listener_warning, why);
}

static int node_open_sip(struct presence_node *node, struct strbuf *why)
{
    const struct sip_context context = {.node = node->config,
                                        .replica = node->replica,
                                        .cluster = node->cluster,
                                        .admin = node->admin,
                                        .credentials = node->credentials};
    const int rc = sip_server_open(&context, &node->hub_threads, &node->sip, why);
    const char *sip = sip_server_warning(node->sip);
    strbuf_printf(&node->listener_warning, "%s%s",
                  node->listener_warning.size && sip[0] ? "; " : "", sip);
    return rc;
}

static int node_open_watch(struct presence_node *node)
{
    const struct node_monitor_events events = {.signalled = node_signalled,
                                               .certificates_changed = node_reload_certificates,
                                               .poll_files = node_reload_secret,
                                               .stall_ms = &node->stall_ms,
                                               .arg = node};
    return node_monitor_open(node->main, &events, &node->watch);
}

static bool node_is_serving(void *arg)
{
    return node_phase_of(arg) == NODE_SERVING;
}

static void node_watch_services(struct presence_node *node,
                                const struct service_thread_set *set)
{
    for (const struct service_thread *t = set->first; t; t = t->next) {
        node_monitor_add_loop(node->watch, t->loop);
        if (t->server_tls)
            node_monitor_add_context(node->watch, t->server_tls);
    }
}

static int node_watch_threads(struct presence_node *node)
{
    const struct node_health_config health = {.main = node->main,
                                              .monitor = node->watch,
                                              .replica = node->replica,
                                              .cluster = node->cluster,
                                              .data_dir = node->config->data_dir,
                                              .is_serving = node_is_serving,
                                              .changed = node_try_serving,
                                              .arg = node};
    node_monitor_add_loop(node->watch, replica_loop(node->replica));
    node_monitor_add_loop(node->watch, admin_server_loop(node->admin));
    if (node->cluster)
        node_monitor_add_loop(node->watch, cluster_loop(node->cluster));
    for (size_t i = 0; i < C2S_LISTENER_COUNT; i++)
        node_monitor_add_context(node->watch, node->tls[i]);
    node_watch_services(node, &node->web_threads);
    node_watch_services(node, &node->hub_threads);
    return node_health_open(&health, &node->health);
}

static int node_open(struct presence_node *node, struct strbuf *why)
{
    int rc = loop_new("main", NODE_MAILBOX_MAX, &node->main);
    if (rc == 0)
        rc = pool_new(uv_available_parallelism(), NODE_POOL_QUEUE_MAX, &node->pool);
    if (rc == 0)
        rc = node_ports_open_tls(node->config, node->tls, why);
    if (rc == 0)
        rc = node_ports_probe(node->config, why);
    if (rc == 0)
        rc = node_open_replica(node, why);
    if (rc == 0)
        rc = credentials_new(node->replica, node->pool, &node->credentials);
    if (rc == 0)
        login_event_use_store(replica_view(node->replica));
    if (rc == 0) /* a node that answers must not die of SIGTERM or SIGHUP */
        rc = node_open_watch(node);
    if (rc == 0)
        rc = node_open_admin(node, why);
    if (rc == 0)
        rc = node_open_web(node, why);
    if (rc == 0)
        rc = node_make_workers(node);
    if (rc == 0)
        rc = node_open_sip(node, why);
    if (rc == 0)
        rc = calendar_thread_open(node->replica, &node->hub_threads, &node->calendar);
    if (rc == 0)
        rc = node_watch_threads(node);
    return rc;
}

/* Frees everything that is left, after the main loop has ended or if it never ran. */
static void node_done(struct presence_node *node)
{
    stop_watchdog_step(node->watchdog, "service threads");
    service_thread_halt_all(&node->web_threads);
    service_thread_halt_all(&node->hub_threads);
    admin_server_halt(node->admin);
    pool_free(node->pool);               /* a login's job may still return to the admin loop */
    credentials_halt(node->credentials); /* so may a job of an LDAP thread */
    stop_watchdog_step(node->watchdog, "cluster thread");
    cluster_halt(node->cluster);
    admin_server_free(node->admin); /* the cluster thread forwards calls to its loop */
    stop_watchdog_step(node->watchdog, "databases");
    node_health_free(node->health);
    login_event_use_store(NULL);
    replica_free(node->replica);
    cluster_free(node->cluster);
    stop_watchdog_step(node->watchdog, "worker threads");
    worker_set_free(node->workers);
    service_thread_free_all(&node->web_threads);
    service_thread_free_all(&node->hub_threads);
    web_server_free(node->web);
    sip_server_free(node->sip);
    calendar_thread_free(node->calendar);
    pws_server_free(node->pws);
    strbuf_done(&node->listener_warning);
    auth_service_free(node->admin_auth);
    credentials_free(node->credentials);
    for (size_t i = 0; i < C2S_LISTENER_COUNT; i++)
        tls_context_free(node->tls[i]);
    node_monitor_close(node->watch); /* if the start failed */
    loop_free(node->main);
    stop_watchdog_free(node->watchdog);
}

int presence_node_run(const struct node_config *config, const char *version)
{
    struct presence_node node = {
        .config = config, .version = version, .started_ms = monoclock_ms()};
    node.hooks = node_hooks_make(&node);
    node.hooks.cluster_initialised = node_cluster_initialised;
    CLEANUP(strbuf_done) struct strbuf why = {0};
    node.session_teardown_end =
        (struct wheel_timer){.expired = node_teardown_overdue, .arg = &node};
    node.debug_end = (struct wheel_timer){.expired = node_reload_log_level, .arg = &node};
    node.quorum_wait = (struct wheel_timer){.expired = node_quorum_overdue, .arg = &node};
    log_set_node(config->name);
    node_report_configure_log(config, NULL);

    const int failure = node_rejoin_run(config, version);
    if (failure)
        return failure;
    const int rc = node_open(&node, &why);
    if (rc < 0) {
        log_error("node: cannot start", LOG_STR("why", strbuf_span(&why).ptr), LOG_RC(rc));
        node_store_report_spool(rc, config->data_dir);
        node.exit = node_store_is_unusable(rc) ? PRESENCE_NODE_EXIT_STORE_DAMAGED
                                               : PRESENCE_NODE_EXIT_CANNOT_START;
    } else {
        log_info("node: started", LOG_STR("version", version));
        node_report_expiry(config, node.tls[0]);
        node_quorum_overdue(&node.quorum_wait, &node);
        loop_run(node.main);
        log_info("node: stopped");
    }
    node_done(&node);
    return (int)node.exit;
}
