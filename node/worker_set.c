/* SPDX-License-Identifier: Apache-2.0 */
#include "node/worker_set.h"

#include <stdio.h>
#include <uv.h>

#include "base/event/loop.h"
#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "cluster/cluster.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/config/node_config.h"
#include "node/auth/register_limit.h"
#include "node/im/core/im.h"
#include "node/im/im_lifecycle.h"
#include "node/im/message/trace.h"
#include "node/im/session/session_query.h"
#include "node/im/spool/spool.h"
#include "node/im/spool/spool_backlog.h"
#include "node/im/sync/im_peer.h"
#include "node/thread/loop_call.h"
#include "node/worker.h"
#include "node/xmpp/core/upload_config.h"
#include "node/xmpp/core/xmpp_metrics.h"
#include "node/xmpp/web/bosh.h"
#include "node/xmpp/web/upload_scan.h"
#include "replication/read/read.h"
#include "replication/replica.h"

enum { WORKER_SET_MAILBOX_MAX = 65536 }; /* per worker; enough for a presence storm */

struct worker_set {
    struct worker_set_config config;
    char *domain;
    struct xmpp_metrics metrics;
    struct register_limit register_limit;
    struct upload_config uploads;
    struct im *im;
    struct spool *spool;
    struct bosh_shared *bosh_shared;
    unsigned count, opened_count, closed_count;
    struct loop *loops[WORKER_SET_WORKERS_MAX];
    struct worker *workers[WORKER_SET_WORKERS_MAX]; /* NULL: not started */
};

static void free_worker_set(struct worker_set **workers)
{
    worker_set_free(*workers);
}

int worker_set_new(const struct worker_set_config *config, struct worker_set **ret_workers)
{
    CLEANUP(free_worker_set) struct worker_set *workers = mem_zeroed(1, sizeof(*workers));
    const unsigned wanted = config->node->limits.workers ? config->node->limits.workers
                                                         : uv_available_parallelism();

    workers->config = *config;
    xmpp_metrics_init(&workers->metrics);
    while (workers->count < wanted && workers->count < WORKER_SET_WORKERS_MAX) {
        char name[16];
        (void)snprintf(name, sizeof(name), "worker%u", workers->count);
        const int rc = loop_new(name, WORKER_SET_MAILBOX_MAX, &workers->loops[workers->count]);
        if (rc < 0)
            return rc;
        workers->count++;
    }
    *ret_workers = STEAL(workers);
    return 0;
}

/* ---- Opening --------------------------------------------------------------------------------
 */

/* A worker's startup result, posted to the main thread. */
struct worker_set_report {
    struct worker_set *workers;
    int rc;
    char why[160];
};

static void worker_set_worker_reported(void *arg)
{
    struct worker_set_report *report = arg;
    struct worker_set *workers = report->workers;

    workers->opened_count++;
    if (workers->opened_count == workers->count)
        spool_replay(workers->spool, spool_backlog_post, workers->im);
    if (report->rc < 0 || workers->opened_count == workers->count)
        workers->config.opened(report->rc, report->why, workers->config.arg);
    free(report);
}

static void worker_set_worker_opened(struct worker *worker, int rc, const char *why, void *arg)
{
    struct worker_set_report *report = mem_zeroed(1, sizeof(*report));
    (void)worker;
    *report = (struct worker_set_report){.workers = arg, .rc = rc};
    (void)snprintf(report->why, sizeof(report->why), "%s", why);
    loop_call_send(report->workers->config.main, worker_set_worker_reported, report);
}

static void worker_set_counted_out(void *arg)
{
    struct worker_set *workers = arg;
    if (++workers->closed_count < workers->count)
        return;
    spool_halt(workers->spool);
    workers->config.closed(workers->config.arg);
}

static void worker_set_worker_closed(struct worker *worker, void *arg)
{
    struct worker_set *workers = arg;
    (void)worker;
    loop_call_send(workers->config.main, worker_set_counted_out, workers);
}

/* The IM core calls this on a worker, at startup and when a setting has changed. It also
 * refreshes the settings of that worker's connections. */
static void worker_set_load_settings(struct cluster_settings *ret_settings, void *arg)
{
    const struct worker_set *workers = arg;

    cluster_settings_get(ret_settings, replica_view(workers->config.replica));
    struct worker *here = loop_owner(loop_current());
    if (here)
        worker_refresh(here);
}

/* Refreshes the calling worker's connections after the node table has changed. */
static void worker_set_nodes_changed(void *arg)
{
    struct worker *here = loop_owner(loop_current());
    (void)arg;
    if (here)
        worker_refresh(here);
}

static int worker_set_start_worker(struct worker_set *workers, unsigned index)
{
    const struct worker_config config = {
        .index = index,
        .count = workers->count,
        .loop = workers->loops[index],
        .im = workers->im,
        .node = workers->config.node,
        .domain = workers->domain,
        .tls = workers->config.tls,
        .bosh_shared = workers->bosh_shared,
        .credentials = workers->config.credentials,
        .metrics = &workers->metrics,
        .pool = workers->config.pool,
        .admin = workers->config.admin,
        .relay = workers->config.relay,
        .register_limit = &workers->register_limit,
        .uploads = workers->uploads.web_port ? &workers->uploads : NULL,
        .replica = workers->config.replica,
        .cluster = workers->config.cluster,
        .opened = worker_set_worker_opened,
        .closed = worker_set_worker_closed,
        .arg = workers};
    return worker_start(&config, &workers->workers[index]);
}

/* ---- Other nodes ------------------------------------------------------------------------ */

static void worker_set_peer_opened(uint64_t to, uint64_t epoch, void *arg)
{
    im_peer_opened(arg, to, epoch);
}

static void worker_set_peer_began(uint64_t from, uint64_t epoch, void *arg)
{
    (void)from; /* the log ends the sessions that the node does not report again */
    (void)epoch;
    (void)arg;
}

static void worker_set_peer_lost(uint64_t node, bool is_refused, void *arg)
{
    (void)is_refused;
    im_peer_lost(arg, node);
}

static void worker_set_peer_received(uint64_t from, struct span message, void *arg)
{
    im_peer_received(arg, from, message);
}

static void worker_set_post(struct cluster_post *post, void *arg)
{
    const struct worker_set *workers = arg;
    cluster_post(workers->config.cluster, post);
}

static void worker_set_listen(const struct worker_set *workers)
{
    const struct cluster_live live = {.opened = worker_set_peer_opened,
                                      .began = worker_set_peer_began,
                                      .lost = worker_set_peer_lost,
                                      .received = worker_set_peer_received,
                                      .arg = workers->im};
    if (workers->config.cluster)
        cluster_set_live(workers->config.cluster, &live);
}

/* The epoch that the node will propose once there is a quorum, as in live_link_incarnation().
 */
static uint64_t worker_set_next_epoch(const struct worker_set *workers, uint64_t node_id)
{
    READ_OWNED Store__NodeRow *row = NULL;
    (void)read_node(replica_view(workers->config.replica), node_id, &row);
    return (row ? row->epoch : 0) + 1;
}

int worker_set_open(struct worker_set *workers, const char *domain, struct strbuf *why)
{
    int rc = spool_open(workers->config.node->data_dir, workers->config.replica,
                        &workers->spool, why);
    if (rc < 0)
        return rc;
    struct replica_status status;
    replica_status(workers->config.replica, &status);
    workers->domain = mem_text(domain, strlen(domain));
    const struct im_config im = {
        .replica = workers->config.replica,
        .spool = workers->spool,
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
        .checks_invariants = true,
#endif
        .domain = workers->domain,
        .node_id = status.node_id,
        .node_epoch =
            status.epoch ? status.epoch : worker_set_next_epoch(workers, status.node_id),
        .is_epoch_assumed = status.epoch == 0,
        .replication_loop = replica_loop(workers->config.replica),
        .loops = workers->loops,
        .worker_count = workers->count,
        .load_settings = worker_set_load_settings,
        .nodes_changed = worker_set_nodes_changed,
        .post = workers->config.cluster ? worker_set_post : NULL,
        .arg = workers};
    const struct node_config_listener *web = &workers->config.node->listeners.web;
    if (!web->is_enabled)
        web = &workers->config.node->listeners.public_web;
    workers->uploads = (struct upload_config){
        .data_dir = workers->config.node->data_dir,
        .domain = workers->domain,
        .host = node_config_client_address(workers->config.node),
        .web_port = web->is_enabled ? (uint16_t)web->port : 0,
        .node_id = status.node_id,
        .replica = workers->config.replica,
        .file_service =
            workers->config.cluster ? cluster_files(workers->config.cluster) : NULL};
    upload_scan_register_metrics();
    workers->bosh_shared = bosh_shared_new(workers->loops, workers->count);
    rc = im_new(&im, &workers->im);
    for (unsigned i = 0; i < workers->count && rc == 0; i++)
        rc = worker_set_start_worker(workers, i);
    if (rc == 0)
        worker_set_listen(workers);
    return rc;
}

/* ---- Closing --------------------------------------------------------------------------------
 */

void worker_set_close(struct worker_set *workers)
{
    bool has_worker = false;
    for (unsigned i = 0; i < workers->count; i++) {
        if (workers->workers[i])
            worker_close(workers->workers[i]);
        else
            workers->closed_count++;
        has_worker |= workers->workers[i] != NULL;
    }
    if (has_worker)
        return;
    spool_halt(workers->spool);
    workers->config.closed(workers->config.arg);
}

void worker_set_free(struct worker_set *workers)
{
    if (!workers)
        return;
    for (unsigned i = 0; i < workers->count; i++) {
        loop_stop(workers->loops[i]);
        if (workers->workers[i])
            loop_join(workers->loops[i]);
    }
    spool_free(workers->spool);
    im_lifecycle_free(workers->im);
    for (unsigned i = 0; i < workers->count; i++) {
        worker_free(workers->workers[i]);
        loop_free(workers->loops[i]);
    }
    bosh_shared_free(workers->bosh_shared);
    free(workers->domain);
    free(workers);
}

/* ---- Queries ---------------------------------------------------------------------------- */

struct im *worker_set_im(const struct worker_set *workers)
{
    return workers->im;
}

unsigned worker_set_worker_count(const struct worker_set *workers)
{
    return workers->count;
}

struct loop *worker_set_loop(const struct worker_set *workers, unsigned index)
{
    return workers->loops[index];
}

const char *worker_set_domain(const struct worker_set *workers)
{
    return workers->domain;
}

uint64_t worker_set_session_count(const struct worker_set *workers, uint64_t *ret_clients)
{
    struct im_counts counts = {0};
    if (workers->im)
        im_counts(workers->im, &counts);
    *ret_clients = counts.sessions > counts.detached ? counts.sessions - counts.detached : 0;
    return counts.sessions;
}

int worker_set_ask(struct worker_set *workers, struct admin_hooks_ask *ask)
{
    return session_query_ask(workers->im, ask);
}

int worker_set_trace(struct worker_set *workers, struct admin_hooks_trace *ask)
{
    return trace_ask(workers->im, ask);
}

struct spool *worker_set_spool(const struct worker_set *workers)
{
    return workers->spool;
}
