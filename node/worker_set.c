/* SPDX-License-Identifier: Apache-2.0 */
#include "node/worker_set.h"

#include <stdio.h>
#include <uv.h>

#include "admin/core/cluster_settings.h"
#include "admin/core/node_config.h"
#include "base/event/loop.h"
#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "cluster/cluster.h"
#include "node/auth/register_limit.h"
#include "node/im/core/im.h"
#include "node/im/im_lifecycle.h"
#include "node/im/message/trace.h"
#include "node/im/session/session_query.h"
#include "node/im/spool/spool.h"
#include "node/im/spool/spool_backlog.h"
#include "node/im/sync/im_peer.h"
#include "node/loop_call.h"
#include "node/worker.h"
#include "node/xmpp/c2s/redirect_guard.h"
#include "node/xmpp/core/upload_config.h"
#include "node/xmpp/core/xmpp_metrics.h"
#include "node/xmpp/web/bosh.h"
#include "replication/read/read.h"
#include "replication/replica.h"

enum { WORKER_SET_MAILBOX_MAX = 65536 }; /* messages of a worker: a storm of presence fits */

struct worker_set {
    struct worker_set_config config;
    char *domain;
    struct xmpp_metrics metrics;
    struct redirect_guard detour;
    struct register_limit newcomers;
    struct upload_config uploads;
    struct im *im;
    struct spool *spool;
    struct bosh_shared *bosh_shared;
    unsigned count, opened_count, closed_count;
    struct loop *loops[WORKER_SET_WORKERS_MAX];
    struct worker *workers[WORKER_SET_WORKERS_MAX]; /* NULL: not started */
};

static void free_crew(struct worker_set **crew)
{
    worker_set_free(*crew);
}

int worker_set_new(const struct worker_set_config *config, struct worker_set **ret_crew)
{
    CLEANUP(free_crew) struct worker_set *crew = mem_zeroed(1, sizeof(*crew));
    const unsigned wanted = config->node->limits.workers ? config->node->limits.workers
                                                         : uv_available_parallelism();

    crew->config = *config;
    xmpp_metrics_init(&crew->metrics);
    while (crew->count < wanted && crew->count < WORKER_SET_WORKERS_MAX) {
        char name[16];
        (void)snprintf(name, sizeof(name), "worker%u", crew->count);
        const int rc = loop_new(name, WORKER_SET_MAILBOX_MAX, &crew->loops[crew->count]);
        if (rc < 0)
            return rc;
        crew->count++;
    }
    *ret_crew = STEAL(crew);
    return 0;
}

/* ---- Opening --------------------------------------------------------------------------------
 */

/* One worker's report, on its way to the main thread. */
struct worker_set_report {
    struct worker_set *crew;
    int rc;
    char why[160];
};

static void worker_set_worker_reported(void *arg)
{
    struct worker_set_report *report = arg;
    struct worker_set *crew = report->crew;

    crew->opened_count++;
    if (crew->opened_count == crew->count)
        spool_replay(crew->spool, spool_backlog_post, crew->im);
    if (report->rc < 0 || crew->opened_count == crew->count)
        crew->config.opened(report->rc, report->why, crew->config.arg);
    free(report);
}

static void worker_set_worker_opened(struct worker *worker, int rc, const char *why, void *arg)
{
    struct worker_set_report *report = mem_zeroed(1, sizeof(*report));
    (void)worker;
    *report = (struct worker_set_report){.crew = arg, .rc = rc};
    (void)snprintf(report->why, sizeof(report->why), "%s", why);
    loop_call_send(report->crew->config.main, worker_set_worker_reported, report);
}

static void worker_set_counted_out(void *arg)
{
    struct worker_set *crew = arg;
    if (++crew->closed_count < crew->count)
        return;
    spool_halt(crew->spool);
    crew->config.closed(crew->config.arg);
}

static void worker_set_worker_closed(struct worker *worker, void *arg)
{
    struct worker_set *crew = arg;
    (void)worker;
    loop_call_send(crew->config.main, worker_set_counted_out, crew);
}

/* The IM core asks for its settings, on a worker, at the start and when one has changed;
 * that worker's connections then want theirs as well. */
static void worker_set_load_settings(struct im_settings *ret_settings, void *arg)
{
    const struct worker_set *crew = arg;
    struct cluster_settings settings;

    (void)cluster_settings_load(&settings, replica_view(crew->config.replica));
    *ret_settings = (struct im_settings){
        .sessions_max = settings.resources_max,
        .resume_window_ms = (uint32_t)settings.resume_window_ms,
        .reach = settings.reach,
        .work_ms = settings.work_ms,
        .roster_max = settings.roster_max,
        .has_auto_accept = settings.roster_auto_accept,
        .shows_offline_phone = settings.shows_offline_phone,
        .blocked_max = settings.block_max,
        .inbox_max = settings.inbox_max,
        .spool_size_max = settings.spool_size_max,
        .item_nodes_max = settings.item_nodes_max,
        .items_max = settings.items_max,
        .items_size_max = settings.items_size_max,
        .unreached_ms = (uint32_t)settings.unreached_ms,
        .silence_ms = (uint32_t)settings.silence_ms,
        .answer_ms = (uint32_t)settings.answer_ms,
        .unread_stanzas = settings.unread_stanzas,
        .unread_max = settings.unread_max,
        .has_messages = settings.has_messages,
        .has_offline = settings.has_offline,
        .has_archive = settings.has_archive,
        .has_rooms = settings.has_rooms,
        .may_create_rooms = settings.rooms_create == CLUSTER_SETTINGS_CREATE_ALL,
        .rooms_max = settings.rooms_max,
        .rooms_made_max = settings.rooms_made_max,
        .occupants_max = settings.rooms_occupants_max,
        .rooms_entered_max = settings.rooms_entered_max,
        .history_max = settings.rooms_history_max,
    };
    struct worker *here = loop_owner(loop_current());
    if (here)
        worker_refresh(here);
}

/* So do they when the nodes have changed. */
static void worker_set_nodes_changed(void *arg)
{
    struct worker *here = loop_owner(loop_current());
    (void)arg;
    if (here)
        worker_refresh(here);
}

static int worker_set_start_worker(struct worker_set *crew, unsigned index)
{
    const struct worker_config config = {.index = index,
                                         .count = crew->count,
                                         .loop = crew->loops[index],
                                         .im = crew->im,
                                         .node = crew->config.node,
                                         .domain = crew->domain,
                                         .tls = crew->config.tls,
                                         .bosh_shared = crew->bosh_shared,
                                         .credentials = crew->config.credentials,
                                         .metrics = &crew->metrics,
                                         .pool = crew->config.pool,
                                         .admin = crew->config.admin,
                                         .detour = &crew->detour,
                                         .newcomers = &crew->newcomers,
                                         .uploads =
                                             crew->uploads.web_port ? &crew->uploads : NULL,
                                         .replica = crew->config.replica,
                                         .cluster = crew->config.cluster,
                                         .opened = worker_set_worker_opened,
                                         .closed = worker_set_worker_closed,
                                         .arg = crew};
    return worker_start(&config, &crew->workers[index]);
}

/* ---- The other nodes ------------------------------------------------------------------------
 */

static void worker_set_peer_opened(uint64_t to, uint64_t epoch, void *arg)
{
    im_peer_opened(arg, to, epoch);
}

static void worker_set_peer_began(uint64_t from, uint64_t epoch, void *arg)
{
    (void)from; /* what it does not say again the log ends */
    (void)epoch;
    (void)arg;
}

static void worker_set_peer_lost(uint64_t node, bool is_refused, void *arg)
{
    (void)is_refused;
    im_peer_lost(arg, node);
}

static void worker_set_peer_said(uint64_t from, struct span message, void *arg)
{
    im_peer_said(arg, from, message);
}

static void worker_set_post(struct cluster_post *post, void *arg)
{
    const struct worker_set *crew = arg;
    cluster_post(crew->config.cluster, post);
}

static void worker_set_listen(const struct worker_set *crew)
{
    const struct cluster_live live = {.opened = worker_set_peer_opened,
                                      .began = worker_set_peer_began,
                                      .lost = worker_set_peer_lost,
                                      .received = worker_set_peer_said,
                                      .arg = crew->im};
    if (crew->config.cluster)
        cluster_set_live(crew->config.cluster, &live);
}

/* The epoch that the node will ask for when there is a quorum, as in livelink_life(). */
static uint64_t worker_set_next_epoch(const struct worker_set *crew, uint64_t node_id)
{
    Store__NodeRow *row = NULL;
    (void)read_node(replica_view(crew->config.replica), node_id, &row);
    const uint64_t epoch = (row ? row->epoch : 0) + 1;
    store__node_row__free_unpacked(row, NULL);
    return epoch;
}

int worker_set_open(struct worker_set *crew, const char *domain, struct strbuf *why)
{
    int rc = spool_open(crew->config.node->data_dir, crew->config.replica, &crew->spool, why);
    if (rc < 0)
        return rc;
    struct replica_status status;
    replica_status(crew->config.replica, &status);
    crew->domain = mem_text(domain, strlen(domain));
    const struct im_config im = {
        .replica = crew->config.replica,
        .spool = crew->spool,
        .domain = crew->domain,
        .node_id = status.node_id,
        .node_epoch = status.epoch ? status.epoch : worker_set_next_epoch(crew, status.node_id),
        .is_epoch_assumed = status.epoch == 0,
        .loops = crew->loops,
        .worker_count = crew->count,
        .load_settings = worker_set_load_settings,
        .nodes_changed = worker_set_nodes_changed,
        .post = crew->config.cluster ? worker_set_post : NULL,
        .arg = crew};
    const struct node_config_listener *web = &crew->config.node->listeners.web;
    crew->uploads = (struct upload_config){
        .data_dir = crew->config.node->data_dir,
        .domain = crew->domain,
        .web_port = web->is_enabled ? (uint16_t)web->port : 0,
        .node_id = status.node_id,
        .replica = crew->config.replica,
        .desk = crew->config.cluster ? cluster_files(crew->config.cluster) : NULL};
    crew->bosh_shared = bosh_shared_new(crew->loops, crew->count);
    rc = im_new(&im, &crew->im);
    for (unsigned i = 0; i < crew->count && rc == 0; i++)
        rc = worker_set_start_worker(crew, i);
    if (rc == 0)
        worker_set_listen(crew);
    return rc;
}

/* ---- Closing --------------------------------------------------------------------------------
 */

void worker_set_close(struct worker_set *crew)
{
    bool has_worker = false;
    for (unsigned i = 0; i < crew->count; i++) {
        if (crew->workers[i])
            worker_close(crew->workers[i]);
        else
            crew->closed_count++;
        has_worker |= crew->workers[i] != NULL;
    }
    if (has_worker)
        return;
    spool_halt(crew->spool);
    crew->config.closed(crew->config.arg);
}

void worker_set_free(struct worker_set *crew)
{
    if (!crew)
        return;
    for (unsigned i = 0; i < crew->count; i++) {
        loop_stop(crew->loops[i]);
        if (crew->workers[i])
            loop_join(crew->loops[i]);
    }
    spool_free(crew->spool);
    im_lifecycle_free(crew->im);
    for (unsigned i = 0; i < crew->count; i++) {
        worker_free(crew->workers[i]);
        loop_free(crew->loops[i]);
    }
    bosh_shared_free(crew->bosh_shared);
    free(crew->domain);
    free(crew);
}

/* ---- Questions ------------------------------------------------------------------------------
 */

struct im *worker_set_im(const struct worker_set *crew)
{
    return crew->im;
}

unsigned worker_set_worker_count(const struct worker_set *crew)
{
    return crew->count;
}

struct loop *worker_set_loop(const struct worker_set *crew, unsigned index)
{
    return crew->loops[index];
}

const char *worker_set_domain(const struct worker_set *crew)
{
    return crew->domain;
}

uint64_t worker_set_session_count(const struct worker_set *crew, uint64_t *ret_clients)
{
    struct im_counts counts = {0};
    if (crew->im)
        im_counts(crew->im, &counts);
    *ret_clients = counts.sessions > counts.detached ? counts.sessions - counts.detached : 0;
    return counts.sessions;
}

int worker_set_ask(struct worker_set *crew, struct admin_hooks_ask *ask)
{
    return session_query_ask(crew->im, ask);
}

int worker_set_trace(struct worker_set *crew, struct admin_hooks_trace *ask)
{
    return trace_ask(crew->im, ask);
}
