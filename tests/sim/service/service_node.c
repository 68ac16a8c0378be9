/* SPDX-License-Identifier: Apache-2.0 */
#include <inttypes.h>
#include <stdlib.h>

#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "node/im/im_lifecycle.h"
#include "node/im/spool/spool.h"
#include "node/im/spool/spool_backlog.h"
#include "node/im/sync/im_peer.h"
#include "replication/read/read.h"
#include "replication/replicator.h"
#include "tests/sim/service/service_core.h"
#include "tests/sim/service/service_mutant.h"
#include "tests/sim/sim_rocksdb.h"

enum {
    MAILBOX_MAX = 65536,
    LOOK_US = 100 * SIM_CLOCK_MS,
    QUORUM_WAIT_US = 4000 * SIM_CLOCK_MS,
    SYNC_MAX_US = 300,
    AGE_MAX_MS = 100000,
    INBOX_SMALL = 5,
};

static struct loop *cluster_loop_of(const struct service_node *n)
{
    return n->loops[SERVICE_WORKERS];
}

struct service_cluster *service_node_cluster(size_t node, void *arg)
{
    struct service_node *n = &((struct service *)arg)->nodes[node];
    return n->is_running ? &n->cluster : NULL;
}

/* ---- Callbacks from the store ------------------------------------------------------------ */

static void node_applied(struct sim_node *node, void *arg)
{
    struct service *s = arg;
    const struct statedb_applied *applied = statedb_get_applied(sim_node_state(node));
    const struct service_node *n = &s->nodes[sim_node_number(node)];
    sim_history_applied(&s->history, applied->index, applied->hash);
    if (n->replica)
        service_replica_applied(n->replica, applied->index);
}

static void node_changed(struct sim_node *node, void *arg)
{
    const struct service *s = arg;
    struct replica *replica = s->nodes[sim_node_number(node)].replica;
    if (replica)
        service_replica_changed(replica);
}

static void node_answered(struct proposal *p, void *arg)
{
    if (p->home)
        service_replica_answered(p);
    else
        service_setup_answered(arg, p);
}

static void node_read_ready(struct read_index_read *read, void *arg)
{
    (void)arg;
    service_replica_read_ready(read);
}

/* ---- Messages from other nodes ----------------------------------------------------------- */

/* A message that waits for a paused process. */
struct late {
    struct message message;
    struct service_node *node;
    size_t from;
    enum sim_net_connection connection;
    size_t size;
    char bytes[];
};

static void late_discard(struct message *m)
{
    free(CONTAINER_OF(m, struct late, message));
}

static void late_came(struct message *m, void *owner)
{
    struct late *l = CONTAINER_OF(m, struct late, message);
    (void)owner;
    sim_node_received(l->node->node, l->from, l->connection, span_of(l->bytes, l->size));
    free(l);
}

void service_node_arrived(size_t from, size_t to, enum sim_net_connection connection,
                          struct span message, void *arg)
{
    struct service *s = arg;
    struct service_node *n = &s->nodes[to];
    if (!n->is_running || s->clock.now_us >= n->paused_until_us) {
        sim_node_received(n->node, from, connection, message);
        return;
    }
    struct late *l = mem_zeroed(1, sizeof(*l) + message.size + 1);
    l->message = (struct message){.deliver = late_came, .discard = late_discard};
    l->node = n;
    l->from = from;
    l->connection = connection;
    l->size = message.size;
    memcpy(l->bytes, message.ptr, message.size);
    loop_reply(cluster_loop_of(n), &l->message);
}

/* ---- The IM core ------------------------------------------------------------------------ */

static void node_post(struct cluster_post *post, void *arg)
{
    struct service_node *n = arg;
    if (n->is_running)
        service_cluster_post(&n->cluster, post);
    else
        live_link_refuse(&post->message);
}

static void peer_opened(uint64_t to, uint64_t epoch, void *arg)
{
    im_peer_opened(((struct service_node *)arg)->im, to, epoch);
}

static void peer_began(uint64_t from, uint64_t epoch, void *arg)
{
    (void)from, (void)epoch, (void)arg;
}

static void peer_lost(uint64_t node, bool is_refused, void *arg)
{
    (void)is_refused;
    im_peer_lost(((struct service_node *)arg)->im, node);
}

static void peer_message_received(uint64_t from, struct span message, void *arg)
{
    if (!service_mutant_silences(from, message))
        im_peer_received(((struct service_node *)arg)->im, from, message);
}

static void node_settings(struct cluster_settings *settings, void *arg)
{
    const struct service_node *n = arg;
    cluster_settings_reset(settings);
    settings->resume_window_ms = SERVICE_WINDOW_MS;
    if (n->service->faults & SERVICE_FAULT_INBOXES)
        settings->inbox_max = INBOX_SMALL;
}

struct opening {
    struct service_node *node;
    unsigned worker;
};

static void node_open_worker(void *arg)
{
    const struct opening *o = arg;
    if (im_lifecycle_open_worker(o->node->im, o->worker) < 0)
        abort();
}

static void node_connect_mesh(void *arg)
{
    struct service_node *n = arg;
    const struct cluster_live live = {.opened = peer_opened,
                                      .began = peer_began,
                                      .lost = peer_lost,
                                      .received = peer_message_received,
                                      .arg = n};
    service_cluster_set_live(&n->cluster, &live);
}

/* The node's epoch in its own state; 0 if it was never up. */
static uint64_t node_stored_epoch(const struct service_node *n)
{
    READ_OWNED Store__NodeRow *row = NULL;
    (void)read_node(replica_view(n->replica), n->service->ids[n->number], &row);
    return row ? row->epoch : 0;
}

/* Starts the IM core, as worker_set.c does. */
static void node_open_im(struct service_node *n)
{
    const uint64_t epoch = atomic_cell_get(&sim_node_shared(n->node)->epoch);
    n->spool = service_disk_open_spool(&n->disk, n->replica);
    service_loop_set_age(spool_loop(n->spool), n->age_ms);
    const struct im_config config = {.replica = n->replica,
                                     .spool = n->spool,
                                     .domain = SERVICE_DOMAIN,
                                     .checks_invariants = true,
                                     .node_id = n->service->ids[n->number],
                                     .node_epoch = epoch ? epoch : node_stored_epoch(n) + 1,
                                     .is_epoch_assumed = epoch == 0,
                                     .loops = n->loops,
                                     .worker_count = SERVICE_WORKERS,
                                     .load_settings = node_settings,
                                     .post = node_post,
                                     .arg = n};
    if (im_new(&config, &n->im) < 0)
        abort();
    n->served_us = n->service->clock.now_us;
    for (unsigned i = 0; i < SERVICE_WORKERS; i++) {
        struct opening opening = {n, i};
        service_loop_call(n->loops[i], node_open_worker, &opening);
    }
    spool_replay(n->spool, spool_backlog_post, n->im);
    service_loop_call(cluster_loop_of(n), node_connect_mesh, n);
    SERVICE_TRACE(n->service, "n%zu serves, epoch %" PRIu64 "%s", n->number + 1,
                  config.node_epoch, epoch ? "" : ", without a quorum");
}

/* Whether the replica is ready, or has waited long enough for a quorum, as in presence_node.c.
 */
static bool node_may_serve(const struct service_node *n)
{
    const struct service *s = n->service;
    const struct replicator_shared *shared = sim_node_shared(n->node);
    if (!service_setup_is_done(s) || replica_applied(n->replica) < s->setup_index)
        return false;
    return atomic_cell_get(&shared->is_ready) ||
           (atomic_cell_get(&shared->leader_id) == 0 &&
            s->clock.now_us >= n->started_us + QUORUM_WAIT_US && node_stored_epoch(n) > 0);
}

static void look_happens(struct sim_clock_event *event, void *arg)
{
    struct service_node *n = arg;
    struct service *s = n->service;
    sim_clock_set(&s->clock, event, s->clock.now_us + LOOK_US);
    if (s->clock.now_us < n->paused_until_us)
        return;
    if (!n->im && node_may_serve(n))
        node_open_im(n);
}

/* ---- Start and crash --------------------------------------------------------------------- */

void service_node_start(struct service_node *n)
{
    struct service *s = n->service;
    struct strbuf why = {0};
    if (n->is_running || n->is_excluded)
        return;
    SERVICE_TRACE(s, "n%zu starts", n->number + 1);
    if (sim_node_start(n->node, &why) < 0)
        sim_history_broken(&s->history, "node %zu does not start: %s", n->number + 1, why.data);
    strbuf_done(&why);
    if (!sim_node_is_running(n->node))
        return;
    n->life++;
    n->closed_count = 0;
    n->is_closed = false;
    n->started_us = s->clock.now_us;
    n->replica = service_replica_new(n->node, s->ids[n->number], &s->clock, prng_next(&s->prng),
                                     s->faults);
    n->age_ms = 1000 + service_below(s, AGE_MAX_MS);
    for (int i = 0; i <= SERVICE_WORKERS; i++) {
        (void)loop_new("loop", MAILBOX_MAX, &n->loops[i]);
        loop_set_owner(n->loops[i], n);
        service_loop_set_age(n->loops[i], n->age_ms);
    }
    n->is_running = true;
    n->cluster = (struct service_cluster){.self = s->ids[n->number],
                                          .loop = cluster_loop_of(n),
                                          .links = service_links_end(s->links, n->number),
                                          .replica = n->replica,
                                          .node = n->node};
    service_cluster_open(&n->cluster);
    sim_clock_set(&s->clock, &n->look, s->clock.now_us + LOOK_US);
}

static void worker_closed(void *arg)
{
    struct service_node *n = arg;
    n->is_closed = ++n->closed_count == SERVICE_WORKERS;
}

static void node_close_worker(void *arg)
{
    const struct opening *o = arg;
    im_lifecycle_close_worker(o->node->im, o->worker, worker_closed, o->node);
}

static void node_close_cluster(void *arg)
{
    service_cluster_close(&((struct service_node *)arg)->cluster);
}

static void node_close_im(struct service_node *n)
{
    for (unsigned i = 0; i < SERVICE_WORKERS; i++) {
        struct opening opening = {n, i};
        service_loop_call(n->loops[i], node_close_worker, &opening);
    }
}

void service_node_stop(struct service_node *n)
{
    SERVICE_TRACE(n->service, "n%zu begins to stop", n->number + 1);
    n->stop_us = n->service->clock.now_us;
    node_close_im(n);
    service_stream_stop(n);
}

/* Shuts down a crashed process in isolation, only to free its memory. */
static void node_shut_down(struct service_node *n)
{
    struct loop *loops[SERVICE_WORKERS + 2];
    memcpy((void *)loops, (void *)n->loops, sizeof(n->loops));
    loops[SERVICE_WORKERS + 1] = n->spool ? spool_loop(n->spool) : NULL;
    service_loop_call(cluster_loop_of(n), node_close_cluster, n);
    service_replica_close(n->replica);
    if (n->im && !n->stop_us)
        node_close_im(n);
    n->stop_us = 0;
    if (n->im && !service_loop_finish(loops, COUNT_OF(loops), &n->is_closed))
        sim_history_broken(&n->service->history, "the IM core of node %zu does not shut down",
                           n->number + 1);
    if (n->spool)
        service_disk_close_spool(&n->disk, STEAL(n->spool));
    for (int i = 0; i <= SERVICE_WORKERS; i++) {
        loop_free(n->loops[i]);
        n->loops[i] = NULL;
    }
    im_lifecycle_free(n->im);
    n->im = NULL;
}

void service_node_crash(struct service_node *n, bool is_power_cut)
{
    struct service *s = n->service;
    if (!n->is_running)
        return;
    SERVICE_TRACE(s, "n%zu %s", n->number + 1, is_power_cut ? "loses power" : "is killed");
    s->report->crashes++;
    n->is_running = false;
    n->paused_until_us = 0;
    sim_clock_cancel(&s->clock, &n->look);
    service_stream_crash(n);
    service_links_forget(s->links, n->number);
    if (n->spool)
        service_disk_crash(&n->disk, is_power_cut);
    node_shut_down(n);
    sim_node_crash(n->node, is_power_cut);
    service_replica_free(n->replica);
    n->replica = NULL;
}

void service_node_pause(struct service_node *n, uint64_t until_us)
{
    if (!n->is_running)
        return;
    n->paused_until_us = until_us;
    sim_node_pause(n->node, until_us);
    for (int i = 0; i <= SERVICE_WORKERS; i++)
        service_loop_pause(n->loops[i], until_us);
    if (n->spool)
        service_loop_pause(spool_loop(n->spool), until_us);
}

void service_node_hang(struct service_node *n, uint64_t until_us)
{
    if (!n->is_running || n->paused_until_us > until_us)
        return;
    n->hung_until_us = until_us;
    service_loop_pause(cluster_loop_of(n), until_us);
}

void service_node_install(struct service *s, size_t number)
{
    struct service_node *n = &s->nodes[number];
    const bool is_small = s->faults & SERVICE_FAULT_SMALL_LOGS;
    n->service = s;
    n->number = number;
    n->disk.clock = &s->clock;
    n->disk.prng = &s->prng;
    n->disk.sync_max_us = SYNC_MAX_US;
    n->disk.hung_until_us = 0;
    n->look = (struct sim_clock_event){.happens = look_happens, .arg = n};
    (void)snprintf(n->dir, sizeof(n->dir), "%s/m%zu", s->config->dir, number + 1);
    const struct sim_node_config config = {.dir = n->dir,
                                           .number = number,
                                           .ids = s->ids,
                                           .is_founder = s->ids[number] == 1,
                                           .clock = &s->clock,
                                           .net = &s->net,
                                           .prng = &s->prng,
                                           .flush_size = is_small ? 4 << 10 : 64 << 10,
                                           .keep_entries = is_small ? 20 : 100000,
                                           .compact_after = is_small ? 20 : 100000,
                                           .fetched_count = &s->report->fetched,
                                           .applied = node_applied,
                                           .changed = node_changed,
                                           .answered = node_answered,
                                           .read_ready = node_read_ready,
                                           .arg = s};
    n->node = sim_node_new(&config);
    service_node_start(n);
}

void service_node_replace(struct service_node *n, uint64_t id)
{
    struct service *s = n->service;
    SERVICE_TRACE(s, "n%zu joins again with the ID %" PRIu64, n->number + 1, id);
    service_links_break(s->links, n->number);
    sim_net_forget_node(&s->net, n->number);
    sim_node_free(n->node);
    sim_rocksdb_wipe(n->dir);
    s->ids[n->number] = id;
    n->is_excluded = false;
    service_node_install(s, n->number);
}

void service_node_done(struct service_node *n)
{
    if (!n->node)
        return;
    service_node_crash(n, false);
    sim_node_free(n->node);
    service_disk_done(&n->disk);
}

size_t service_node_leader(const struct service *s)
{
    size_t leader = s->node_count;
    uint64_t term = 0;
    for (size_t i = 0; i < s->node_count; i++) {
        const struct replicator_shared *shared = sim_node_shared(s->nodes[i].node);
        if (s->nodes[i].is_running && atomic_cell_get(&shared->is_leader) &&
            atomic_cell_get(&shared->term) > term) {
            leader = i;
            term = atomic_cell_get(&shared->term);
        }
    }
    return leader;
}
