/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/cluster.h"

#include <stdio.h>

#include "base/event/loop.h"
#include "base/sys/log.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "cluster/cluster_core.h"
#include "cluster/ha/address_gossip.h"
#include "cluster/ha/divergence.h"
#include "cluster/ha/failover_driver.h"
#include "cluster/ha/health_report.h"
#include "cluster/ha/leases.h"
#include "cluster/ha/member_cache.h"
#include "cluster/ha/node_view.h"
#include "cluster/ha/observed_state.h"
#include "cluster/ha/report_poll.h"
#include "cluster/ha/state_repair.h"
#include "cluster/ha/voters.h"
#include "cluster/join/cert_renewal.h"
#include "cluster/join/join_client.h"
#include "cluster/link/link_context.h"
#include "cluster/link/link_forward.h"
#include "cluster/link/links.h"
#include "cluster/link_methods.h"
#include "cluster/live/live_link.h"
#include "cluster/transfer/checkpoint_pull.h"
#include "cluster/transfer/file_service.h"
#include "cluster/transfer/log_retention.h"
#include "replication/replica.h"

enum {
    CLUSTER_LOOK_MS = 500,    /* interval of the periodic check and health report */
    CLUSTER_SOON_MS = 50,     /* the same, until this node has a certificate */
    CLUSTER_MAIL_MAX = 65536, /* replica messages queued for the links */
};

/* ---- Messages from the replica ----------------------------------------------------------- */

/* A request to the cluster thread. */
struct cluster_mail {
    struct message message;
    uint64_t node, index; /* the node to send to, or to fetch the state at index from */
    size_t size;
    char bytes[];
};

static void cluster_mail_discarded(struct message *self)
{
    free(CONTAINER_OF(self, struct cluster_mail, message));
}

static void cluster_mail_arrived(struct message *self, void *owner)
{
    struct cluster_mail *mail = CONTAINER_OF(self, struct cluster_mail, message);
    const struct cluster *c = owner;
    if (c->links)
        (void)links_send(c->links, mail->node, LINK_URGENT, LINK_BATCH_STORE,
                         span_of(mail->bytes, mail->size));
    free(mail);
}

void cluster_send(struct cluster *c, uint64_t to, struct span message)
{
    struct cluster_mail *mail = mem_resized(NULL, 1, sizeof(*mail) + message.size);
    mail->message.deliver = cluster_mail_arrived;
    mail->message.discard = cluster_mail_discarded;
    mail->node = to;
    mail->size = message.size;
    memcpy(mail->bytes, message.ptr, message.size);
    if (loop_post(c->loop, &mail->message) < 0)
        free(mail); /* replication recovers from lost messages */
}

static void cluster_want_arrived(struct message *self, void *owner)
{
    struct cluster_mail *want = CONTAINER_OF(self, struct cluster_mail, message);
    struct cluster *c = owner;
    if (!c->is_closing)
        checkpoint_pull_want(&c->pull, want->index, want->node);
    free(want);
}

void cluster_want_state(struct cluster *c, uint64_t index, uint64_t from)
{
    struct cluster_mail *want = mem_zeroed(1, sizeof(*want));
    want->message.deliver = cluster_want_arrived;
    want->message.discard = cluster_mail_discarded;
    want->index = index;
    want->node = from;
    if (loop_post(c->loop, &want->message) < 0)
        free(want); /* the replica repeats the request */
}

/* ---- Health reports ---------------------------------------------------------------------- */

static void cluster_look_at_self(const struct cluster *c, struct cluster_report *ret)
{
    struct replica_status status;
    replica_status(c->replica, &status);
    health_report_fill(&status, c->config.version, ret);
    c->config.look(ret, c->config.arg);
    ret->state_index = c->group.state_index;
    ret->state_hash = c->group.state_hash;
    ret->authority_index = c->identity.authority_index;
    if (strcmp(ret->trouble, STATE_REPAIR_NO_SOURCE) != 0)
        checkpoint_pull_report(&c->pull, ret);
    (void)snprintf(ret->duplicate, sizeof(ret->duplicate), "%s", links_duplicate(c->links));
    (void)snprintf(ret->removed, sizeof(ret->removed), "%s", links_removed(c->links));
}

static void cluster_notify_others(struct cluster *c)
{
    CLEANUP(strbuf_done) struct strbuf bytes = {0};
    c->own.reached_count = node_view_reached(&c->view, c->own.reached);
    health_report_pack(&c->own, monoclock_system_us(), &bytes);
    /* To every linked node: a new node has no node table until its snapshot has arrived. */
    for (size_t i = 0; i < c->own.reached_count; i++)
        (void)links_send(c->links, c->own.reached[i], LINK_ORDINARY, LINK_BATCH_LIVE,
                         strbuf_span(&bytes));
}

/* Runs the periodic check now, for an event that must not wait for the timer. */
static void cluster_hurry(struct cluster *c)
{
    if (wheel_is_set(&c->look)) /* otherwise a check is in progress */
        loop_timer_after(c->loop, &c->look, 0);
}

static void cluster_message_received(struct cluster *c, uint64_t from, struct span message)
{
    struct cluster_report report;
    uint64_t now_us = 0;
    if (health_report_unpack(message, &report, &now_us) < 0) {
        address_gossip_received(c->links, message);
        return;
    }
    if (c->commit_index > report.applied_index)
        report.behind = c->commit_index - report.applied_index;
    node_view_report(&c->view, from, &report,
                     ((int64_t)now_us - (int64_t)monoclock_system_us()) / 1000,
                     loop_now_ms(c->loop));
    live_mesh_heard_reached(live_link_mesh(&c->live), from, report.reached,
                            report.reached_count, loop_now_ms(c->loop));
    if (leases_received(&c->leases, from, &report, c->commit_index, loop_now_ms(c->loop)))
        cluster_hurry(c);
}

/* ---- The periodic check ------------------------------------------------------------------ */

static void cluster_set_live_nodes(struct cluster *c)
{
    struct live_mesh_node nodes[CLUSTER_NODES_MAX];
    const size_t count = node_view_live(&c->view, nodes);
    const Store__NodeRow *self = node_view_find(&c->view, c->config.node_id);
    const uint64_t life =
        live_link_incarnation(&c->live, c->own.epoch, c->own.leader_id, self ? self->epoch : 0);
    live_mesh_set_nodes(live_link_mesh(&c->live), life, nodes, count, loop_now_ms(c->loop));
}

void cluster_publish(struct cluster *c)
{
    struct cluster_nodes *nodes = node_view_picture(&c->view, &c->group, loop_now_ms(c->loop));
    nodes->is_joined = cert_renewal_is_known(&c->identity);
    memcpy(nodes->formation, c->formation.why, sizeof(nodes->formation));
    memcpy(nodes->formation_hint, c->formation.hint, sizeof(nodes->formation_hint));
    leases_show(&c->leases, nodes, loop_now_ms(c->loop));
    observed_state_await(nodes, monoclock_ms() - c->opened_ms);
    if (c->own.leader_id == 0) {
        CLEANUP(cluster_nodes_release) struct cluster_nodes *previous = cluster_nodes(c);
        observed_state_apply(nodes, previous, monoclock_wall_us());
    }
    failover_driver_show(&c->standings, nodes);
    for (size_t i = 0; c->links && i < nodes->count; i++)
        links_name_trouble(c->links, nodes->nodes[i].id, nodes->nodes[i].name_trouble);
    if (c->links)
        links_name_trouble(c->links, 0, nodes->seed_trouble);
    shared_ref_set(&c->nodes, &nodes->value);
}

static void cluster_group_returned(struct replica_group *group, void *owner)
{
    struct cluster *c = owner;
    struct cluster_report *report = &c->own;
    c->group = *group;
    wheel_cancel(loop_wheel(c->loop), &c->look_overdue);
    if (c->is_closing) {
        if (c->links && !c->own.is_leaving) {
            c->own.is_leaving = true;
            cluster_notify_others(c);
        }
        cluster_leave_step(c);
        return;
    }
    cluster_look_at_self(c, report); /* first, so the view covers its applied index */
    node_view_read(&c->view, replica_view(c->replica), &c->group);
    c->repair.is_backing_off =
        !c->pull.is_active && loop_now_ms(c->loop) < c->pull.not_before_ms;
    const bool is_stale = state_repair_look(&c->repair, &c->view, &c->group, c->replica, report,
                                            loop_now_ms(c->loop));
    c->group.is_leader &= !is_stale;
    c->commit_index = report->commit_index;
    leases_report(&c->leases, &c->view, c->links, &c->group, report, loop_now_ms(c->loop));
    node_view_report(&c->view, c->config.node_id, report, 0, loop_now_ms(c->loop));
    links_set_epoch(c->links, report->epoch);
    cluster_judge_state_history(c);
    if (c->is_duplicate)
        links_set_duplicate(c->links);
    c->self.addresses = links_own_addresses(c->links, &c->self.address_count);
    cert_renewal_look(&c->identity, node_view_find(&c->view, c->config.node_id),
                      node_view_authority_index(&c->view),
                      c->group.is_leader && !c->repair.is_damaged, c->links);
    member_cache_apply_view(&c->book, &c->view, report->applied_index, c->links);
    cluster_set_live_nodes(c);
    voters_look(&c->voters, &c->view, &c->group, c->replica, loop_now_ms(c->loop));
    divergence_look(&c->judged_index, &c->view, &c->group, c->replica);
    leases_look(&c->leases, &c->view, c->links, &c->group, c->replica, loop_now_ms(c->loop));
    failover_driver_look(&c->view, &c->leases.liveness, &c->group, c->replica,
                         loop_now_ms(c->loop), monoclock_wall_us());
    if (c->config.read_limits && c->view.row_count > 1)
        c->config.read_limits(&c->service.limits, c->config.arg);
    if (!is_stale)
        log_retention_look(&c->retention, &c->view, c->replica,
                           c->service.limits.log_retention_ms, loop_now_ms(c->loop),
                           monoclock_wall_us());
    report_poll_look(&c->view, c->links, c->loop);
    address_gossip_send(&c->view, c->links);
    cluster_notify_others(c);
    cluster_publish(c);
    const bool is_new = !cert_renewal_is_known(&c->identity) && c->identity.failed_s == 0 &&
                        c->view.row_count > 0;
    loop_timer_next(c->loop, &c->look, is_new ? CLUSTER_SOON_MS : CLUSTER_LOOK_MS);
}

static void cluster_look_due(struct wheel_timer *timer, void *arg)
{
    struct cluster *c = arg;
    wheel_cancel(loop_wheel(c->loop), timer);
    c->asked.digest_index = c->digest_index;
    replica_look(c->replica, &c->asked);
    loop_timer_after(c->loop, &c->look_overdue, CLUSTER_LOOK_MS);
}

/* The replication thread does not answer. The reports go on, so that they can say why. */
static void cluster_look_overdue(struct wheel_timer *timer, void *arg)
{
    struct cluster *c = arg;
    if (c->is_closing)
        return;
    cluster_look_at_self(c, &c->own);
    node_view_report(&c->view, c->config.node_id, &c->own, 0, loop_now_ms(c->loop));
    cluster_notify_others(c);
    cluster_publish(c);
    loop_timer_after(c->loop, timer, CLUSTER_LOOK_MS);
}

/* ---- Links ------------------------------------------------------------------------------ */

static void cluster_received(uint64_t from, enum link_batch_channel channel,
                             struct span message, void *arg)
{
    struct cluster *c = arg;
    if (channel == LINK_BATCH_STORE)
        (void)replica_receive(c->replica, from, message);
    else if (channel == LINK_BATCH_STREAM)
        live_mesh_received(live_link_mesh(&c->live), from, message, loop_now_ms(c->loop));
    else
        cluster_message_received(c, from, message);
}

static void cluster_link_changed(uint64_t peer, bool is_up, int rc, const char *why, void *arg)
{
    struct cluster *c = arg;
    const Store__NodeRow *row = node_view_find(&c->view, peer);
    const char *name = row ? row->name : "unknown";
    const bool is_news = node_view_link(&c->view, peer, is_up, why);
    cluster_judge_refused(c, peer, rc);
    if (rc == ERR_EXISTS) {
        c->is_duplicate = true;
        replica_status_impair(c->replica, IMPAIRMENT_DUPLICATE, true);
        cluster_hurry(c);
    }
    if (is_up)
        log_info("cluster: link is up", LOG_STR("peer", name));
    else if (is_news)
        log_warn("cluster: no link", LOG_STR("peer", name), LOG_STR("why", why), LOG_RC(rc));
    live_mesh_link_changed(live_link_mesh(&c->live), peer, is_up, rc == UV_ECONNREFUSED,
                           loop_now_ms(c->loop));
    if (is_news && !c->is_closing) /* other nodes choose relays from our list of links */
        cluster_notify_others(c);
    if (leases_link(&c->leases, peer, rc))
        cluster_hurry(c);
}

static void cluster_links_closed(void *arg)
{
    struct cluster *c = arg;
    wheel_cancel(loop_wheel(c->loop), &c->leave_end);
    loop_stop(c->loop);
    c->config.closed(c->config.arg);
}

static const struct links_events cluster_links_events = {.received = cluster_received,
                                                         .changed = cluster_link_changed,
                                                         .judge = cluster_judge,
                                                         .compare = cluster_judge_compare,
                                                         .closed = cluster_links_closed};

/* ---- Live messages ---------------------------------------------------------------------- */

void cluster_set_live(struct cluster *c, const struct cluster_live *live)
{
    if (!c->config.is_witness)
        live_link_set_live(&c->live, c->loop, live);
}

static void cluster_post_arrived(struct message *self, void *owner)
{
    struct cluster *c = owner;
    live_mesh_post(live_link_mesh(&c->live), CONTAINER_OF(self, struct cluster_post, message),
                   loop_now_ms(c->loop));
}

void cluster_post(struct cluster *c, struct cluster_post *p)
{
    p->message.deliver = cluster_post_arrived;
    p->message.discard = live_link_refuse;
    loop_reply(c->loop, &p->message);
}

/* ---- Startup and shutdown ---------------------------------------------------------------- */

static char *cluster_keep(struct cluster *c, const char *text)
{
    size_t at = 0;
    while (c->texts[at])
        at++;
    return c->texts[at] = mem_text(text, strlen(text));
}

int cluster_new(const struct cluster_config *config, struct cluster **ret_cluster)
{
    struct cluster *c = mem_zeroed(1, sizeof(*c));
    const int rc = loop_new("cluster", CLUSTER_MAIL_MAX, &c->loop);
    if (rc < 0) {
        free(c);
        return rc;
    }
    c->config = *config;
    c->config.data_dir = cluster_keep(c, config->data_dir);
    c->config.node_name = cluster_keep(c, config->node_name);
    c->config.version = cluster_keep(c, config->version);
    c->config.clients.address =
        cluster_keep(c, config->clients.address ? config->clients.address : "");
    c->config.address =
        cluster_keep(c, config->address ? config->address : config->addresses[0]);
    if (c->config.address_count > CLUSTER_ADDRESSES_MAX)
        c->config.address_count = CLUSTER_ADDRESSES_MAX;
    for (size_t i = 0; i < c->config.address_count; i++)
        c->addresses[i] = cluster_keep(c, config->addresses[i]);
    c->config.addresses = c->addresses;
    c->config.host = cluster_keep(c, config->host ? config->host : "");
    shared_ref_init(&c->nodes, NULL);
    c->forward = (struct link_forward){.loop = c->loop, .links = &c->links};
    loop_set_owner(c->loop, c);
    *ret_cluster = c;
    return 0;
}

static int cluster_open_links(struct cluster *c, struct replica *replica)
{
    const struct cluster_config *config = &c->config;
    c->files = (struct file_service){.pulls = {.loop = c->loop,
                                               .read = file_service_read_node,
                                               .ahead_max = READ_AHEAD_SIZE_MAX,
                                               .data_dir = config->data_dir},
                                     .links = &c->links,
                                     .view = &c->view};
    c->service = (struct link_context){.loop = c->loop,
                                       .replica = replica,
                                       .links = &c->links,
                                       .files = &c->files,
                                       .forward = &c->forward,
                                       .group = &c->group,
                                       .report = &c->own,
                                       .view = &c->view,
                                       .kind = config->kind};
    const struct links_config links = {.loop = c->loop,
                                       .address = config->address,
                                       .port = config->port,
                                       .product = config->version,
                                       .kind = config->kind,
                                       .addresses = config->addresses,
                                       .address_count = config->address_count,
                                       .host = config->host,
                                       .seeds = config->formation.seeds,
                                       .seed_count = config->formation.seed_count,
                                       .table = &link_methods_table,
                                       .context = &c->service,
                                       .events = &cluster_links_events,
                                       .arg = c};
    return links_open(&links, &c->links);
}

int cluster_open(struct cluster *c, struct replica *replica, struct strbuf *why)
{
    const struct cluster_config *config = &c->config;
    struct replica_status status;
    c->replica = replica;
    replica_status(replica, &status);
    member_cache_open(&c->book, config->data_dir, status.last_index);
    int rc = cluster_open_links(c, replica);
    if (rc < 0) {
        strbuf_printf(why, "cannot listen on %s port %u", config->address,
                      (unsigned)config->port);
        return rc;
    }
    c->port = links_port(c->links);
    c->opened_ms = monoclock_ms();
    c->self = (struct join_client_self){.loop = c->loop,
                                        .data_dir = config->data_dir,
                                        .node_id = config->node_id,
                                        .node_name = config->node_name,
                                        .site = config->site,
                                        .addresses = config->addresses,
                                        .address_count = config->address_count,
                                        .host = config->host,
                                        .port = c->port,
                                        .clients = config->clients,
                                        .is_witness = config->is_witness,
                                        .kind = config->kind,
                                        .version = config->version};
    c->view.self = config->node_id;
    c->voters.leader_site = c->service.limits.leader_site;
    c->pull = (struct checkpoint_pull){
        .loop = c->loop, .links = &c->links, .replica = replica, .view = &c->view};
    c->pull.is_witness = config->is_witness;
    checkpoint_pull_init(&c->pull);
    live_link_open(&c->live, c->loop, &c->links, config->node_id);
    rc = cert_renewal_open(&c->identity, &c->self, replica, c->links, why);
    c->look = (struct wheel_timer){.expired = cluster_look_due, .arg = c};
    c->look_overdue = (struct wheel_timer){.expired = cluster_look_overdue, .arg = c};
    c->asked.home = c->loop;
    c->asked.returned = cluster_group_returned;
    if (rc == 0) {
        loop_timer_after(c->loop, &c->look, 0);
        cluster_join_open_formation(c);
    }
    /* Start the thread even after an error: only it can close the open links. */
    const int started = loop_start(c->loop);
    c->is_started = started == 0;
    return rc < 0 ? rc : started;
}

static void cluster_close_arrived(struct message *self, void *owner)
{
    struct cluster *c = owner;
    cluster_mail_discarded(self);
    c->is_closing = true;
    formation_close(&c->formation);
    checkpoint_pull_close(&c->pull);
    live_link_close(&c->live);
    cluster_leave_begin(c);
    if (wheel_is_set(&c->look)) /* otherwise cluster_group_returned() continues the shutdown */
        cluster_look_due(&c->look, c);
}

void cluster_close(struct cluster *c)
{
    struct cluster_mail *mail = mem_zeroed(1, sizeof(*mail));
    mail->message.deliver = cluster_close_arrived;
    mail->message.discard = cluster_mail_discarded;
    loop_reply(c->loop, &mail->message);
}

void cluster_halt(struct cluster *c)
{
    if (!c || !c->is_started)
        return;
    cluster_close(c);
    loop_join(c->loop);
}

void cluster_free(struct cluster *c)
{
    if (!c)
        return;
    loop_join(c->loop);
    loop_free(c->loop);
    shared_ref_done(&c->nodes);
    formation_done(&c->formation);
    cert_renewal_done(&c->identity);
    node_view_done(&c->view);
    member_cache_done(&c->book);
    for (size_t i = 0; i < COUNT_OF(c->texts); i++)
        free(c->texts[i]);
    free(c);
}

struct loop *cluster_loop(const struct cluster *c)
{
    return c->loop;
}

struct file_service *cluster_files(struct cluster *c)
{
    return &c->files;
}

struct link_forward *cluster_forward(struct cluster *c)
{
    return &c->forward;
}

uint16_t cluster_port(const struct cluster *c)
{
    return c->port;
}

struct cluster_nodes *cluster_nodes(struct cluster *c)
{
    return c ? CONTAINER_OF_OR_NULL(shared_ref_get(&c->nodes), struct cluster_nodes, value)
             : NULL;
}
