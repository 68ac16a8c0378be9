/* SPDX-License-Identifier: Apache-2.0 */
#include "node/worker.h"

#include <stdio.h>
#include <unistd.h>

#include "admin/admin_server.h"
#include "admin/system/admin_health.h"
#include "base/event/loop.h"
#include "base/net/cidr.h"
#include "base/net/listener.h"
#include "base/net/proxy_reader.h"
#include "base/sys/log.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/hashmap.h"
#include "base/util/mem.h"
#include "cluster/cluster.h"
#include "cluster/ha/observed_state.h"
#include "cluster/ha/redirect.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/edge/edge_policy.h"
#include "node/auth/auth_penalty.h"
#include "node/auth/auth_service.h"
#include "node/auth/credentials.h"
#include "node/auth/fast_token.h"
#include "node/federation/component.h"
#include "node/federation/federation_relay.h"
#include "node/federation/federation_service.h"
#include "node/im/core/im.h"
#include "node/im/core/im_worker.h"
#include "node/im/im_lifecycle.h"
#include "node/im/session/drain.h"
#include "node/peering/peering_service.h"
#include "node/push/push_service.h"
#include "node/thread/loop_call.h"
#include "node/xmpp/core/upload_config.h"
#include "node/xmpp/web/upload_peers.h"
#include "replication/replica.h"

enum { WORKER_RECHECK_MS = 250 };

/* One configured port of this worker. */
struct worker_port {
    struct worker *worker;
    struct listener *listener;
    enum c2s_listener_kind listener_kind;
};

enum {
    WORKER_CLOSE_WAIT_MS = 1000, /* at most, for clients to acknowledge their early copies */
    WORKER_CLOSE_CHECK_MS = 20,
};

struct worker {
    struct worker_config config;
    struct upload_config uploads; /* config.uploads, with the way to peer clusters */
    struct credentials_context *credentials;
    struct fast_token *tokens;
    struct c2s_service *c2s;
    struct component_service *components;
    struct peering_service *peering;
    struct federation_service *federation;
    struct push_service *push;
    struct redirect redirect;
    struct admission admission; /* as last read */
    struct admission followed;  /* by the ports, the connections and the drain */
    struct wheel_timer recheck; /* set while those can change without a log entry */
    struct proxy_reader proxy_headers;
    struct worker_port ports[C2S_LISTENER_COUNT + 1]; /* the last is for components */
    struct worker_port public_port; /* a second port of the web listener's kind */
    struct hashmap admissions;      /* address bytes -> struct worker_admission */
    enum log_level level;           /* the cluster's log level, as last read */
    struct wheel_timer closing;     /* set while the close waits for acknowledgements */
    unsigned close_check_count;
    unsigned parts; /* parts that are still closing */
};

/* One admitted client, or the counter for all clients of one IP address. */
struct worker_admission {
    struct worker *worker;    /* this and the next two are set for a client */
    struct worker_port *port; /* NULL: it shares another client's connection */
    struct worker_admission *crowd;
    uint32_t count;
    uint8_t address[CIDR_ADDRESS_SIZE];
};

/* ---- Connections ------------------------------------------------------------------------ */

/* Finds the counter of an IP address, or creates it for the first connection. */
static struct worker_admission *worker_crowd(struct worker *w,
                                             const struct sockaddr_storage *peer)
{
    uint8_t address[CIDR_ADDRESS_SIZE];
    cidr_address(peer, address);
    const struct span key = span_of(address, sizeof(address));
    struct worker_admission *crowd = hashmap_find(&w->admissions, key);
    if (!crowd) {
        crowd = mem_zeroed(1, sizeof(*crowd));
        memcpy(crowd->address, address, sizeof(address));
        (void)hashmap_set(&w->admissions, key, crowd);
    }
    return crowd;
}

static void worker_crowd_left(struct worker *w, struct worker_admission *crowd)
{
    if (--crowd->count > 0)
        return;
    (void)hashmap_remove(&w->admissions, span_of(crowd->address, sizeof(crowd->address)));
    free(crowd);
}

static void worker_admission_left(void *arg)
{
    struct worker_admission *admission = arg;
    if (admission->port)
        listener_release(admission->port->listener);
    worker_crowd_left(admission->worker, admission->crowd);
    free(admission);
}

/* Counts a client of that IP address. port: the port that it connected to; NULL if it shares
 * another client's connection. Returns NULL if the address is over its limit. */
static void *worker_admit(struct worker *w, const struct sockaddr_storage *peer,
                          struct worker_port *port)
{
    const uint32_t most = w->config.node->limits.connections_per_address_max;
    struct worker_admission *crowd = worker_crowd(w, peer);

    crowd->count++;
    if (most && crowd->count > most && !edge_policy_has(peer, EDGE_FORWARDS)) {
        log_warn("c2s: too many connections from one address, refused one",
                 LOG_U64("limit", most));
        worker_crowd_left(w, crowd);
        return NULL;
    }
    struct worker_admission *admission = mem_zeroed(1, sizeof(*admission));
    *admission = (struct worker_admission){.worker = w, .port = port, .crowd = crowd};
    return admission;
}

static void *worker_admit_bosh(const struct sockaddr_storage *peer, void *arg)
{
    struct worker *w = arg;
    const uint32_t most = w->config.node->limits.connections_max / w->config.count + 1;
    return c2s_service_count(w->c2s) < most ? worker_admit(w, peer, NULL) : NULL;
}

/* fd: negative if a PROXY header could not be read (proxy_reader.h). */
static void worker_connected(int fd, const struct sockaddr_storage *peer, void *arg)
{
    struct worker_port *port = arg;
    struct worker *w = port->worker;
    if (fd < 0) {
        edge_policy_log_failure(fd, peer);
        listener_release(port->listener);
        return;
    }
    const bool is_refused = port->listener_kind == C2S_LISTENER_COUNT && w->admission.is_unfit;
    void *admission = is_refused ? NULL : worker_admit(w, peer, port);
    if (!admission) {
        (void)close(fd);
        listener_release(port->listener);
        return;
    }
    if (port->listener_kind == C2S_LISTENER_COUNT) {
        component_open(w->components, fd, peer, worker_admission_left, admission);
        return;
    }
    c2s_open(w->c2s, fd, peer, port->listener_kind, worker_admission_left, admission);
    /* When full, a STARTTLS client can still be sent an error that asks it to retry. On the
     * other ports that would need a TLS handshake, so accepting pauses. */
    if (port->listener_kind != C2S_LISTENER_STARTTLS && c2s_service_is_full(w->c2s))
        listener_pause(port->listener);
}

static void worker_accepted(int fd, const struct sockaddr_storage *peer, void *arg)
{
    struct worker_port *port = arg;
    struct worker *w = port->worker;
    struct sockaddr_storage client = *peer;
    const bool has_header =
        port->listener_kind != C2S_LISTENER_COUNT &&
        edge_policy_accept(replica_view(w->config.replica),
                           port->listener_kind == C2S_LISTENER_WEB, &client);
    if (port == &w->public_port)
        proxy_header_set_flags(&client, proxy_header_flags(&client) | (unsigned)EDGE_PUBLIC);
    if (has_header)
        proxy_reader_start(&w->proxy_headers, w->config.loop, fd, &client, worker_connected,
                           port);
    else
        worker_connected(fd, &client, port);
}

/* ---- Settings --------------------------------------------------------------------------- */

static struct c2s_limits worker_limits(const struct worker *w,
                                       const struct cluster_settings *settings)
{
    struct c2s_limits limits = {
        .sign_in_ms = w->config.node->limits.header_seconds * 1000,
        .sign_in_stanza_max = (uint32_t)settings->stanza_max_unauthenticated,
        .stanza_max = (uint32_t)settings->stanza_max,
        .rate = (uint32_t)settings->rate,
        .burst = (uint32_t)settings->burst,
        .unread_max = settings->unread_max,
        .component_rate = (uint32_t)settings->component_rate,
        .bosh_wait_ms = (uint32_t)settings->bosh_wait_ms,
        .hides_nodes = !settings->names_nodes,
        .has_registration = settings->has_registration,
        .registrations_max = settings->registrations_per_hour,
    };
    (void)snprintf(limits.reserved_names, sizeof(limits.reserved_names), "%s",
                   settings->registration_reserved);
    return limits;
}

/* A change of the cluster's log level overrides `log set`; a change of another setting does
 * not. */
static void worker_follow_level(struct worker *w)
{
    const enum log_level level = cluster_settings_log_level(
        replica_view(w->config.replica), (enum log_level)w->config.node->log.level);
    if (level != w->level && w->config.index == 0)
        (void)log_set_level(NULL, level);
    w->level = level;
}

static void worker_trust(struct worker *w, const char *networks)
{
    const int rc = auth_penalty_trust_list(credentials_throttle(w->config.credentials),
                                           span_text(networks));
    if (rc < 0 && w->config.index == 0)
        log_warn("sign_in: ignoring a trusted network", LOG_STR("networks", networks),
                 LOG_RC(rc));
}

/* Reloads the admission and the redirect targets. On an error the targets stay unchanged. */
static void worker_look_around(struct worker *w)
{
    struct replica_status status;
    replica_status(w->config.replica, &status);
    const int rc = redirect_read(replica_view(w->config.replica), status.node_id, &w->redirect);
    if (rc < 0)
        log_warn("worker: the node table cannot be read", LOG_RC(rc));
    CLEANUP(cluster_nodes_release)
    struct cluster_nodes *nodes = cluster_nodes(w->config.cluster);
    w->admission = admin_health_admission(admin_server_services(w->config.admin));
    if (status.leader_id != 0 && !w->admission.is_provisional)
        return;
    observed_state_place(nodes, &w->redirect.placement);
    if (!w->parts) /* no log entry need announce the end of this state */
        loop_timer_after(w->config.loop, &w->recheck, WORKER_RECHECK_MS);
}

static void worker_follow_admission(struct worker *w)
{
    const struct admission now = w->admission, before = w->followed;
    if (now.reason == before.reason)
        return;
    w->followed = now;
    if (w->config.index == 0 && now.reason == ADMISSION_OPEN)
        log_info("node: takes clients again");
    else if (w->config.index == 0)
        log_info("node: takes no clients", LOG_STR("why", admission_text(&now)));
    for (int i = 0; i < C2S_LISTENER_COUNT; i++)
        listener_set_refusing(w->ports[i].listener, now.is_refusing);
    listener_set_refusing(w->public_port.listener, now.is_refusing);
    /* A drain leaves components connected. */
    listener_set_refusing(w->ports[C2S_LISTENER_COUNT].listener, now.is_unfit);
    drain_set(w->config.im, w->config.index, &now);
    if (now.is_unfit && !before.is_unfit) { /* drain.h ends the sessions */
        c2s_service_end_logins(w->c2s);
        component_service_end_all(w->components);
    }
}

static void worker_refreshed(void *arg)
{
    struct worker *w = arg;
    if (!w->c2s || w->parts)
        return;
    struct cluster_settings settings;
    cluster_settings_get(&settings, replica_view(w->config.replica));
    const struct c2s_limits limits = worker_limits(w, &settings);
    c2s_service_set_limits(w->c2s, &limits);
    component_service_refresh(w->components, &limits);
    worker_trust(w, settings.auth_trusted_networks);
    if (w->federation)
        federation_service_refresh(w->federation, &settings);
    worker_follow_level(w);
    worker_look_around(w);
    worker_follow_admission(w);
}

static void worker_recheck_due(struct wheel_timer *timer, void *arg)
{
    (void)timer;
    worker_refreshed(arg);
}

void worker_refresh(struct worker *w)
{
    loop_call_send(w->config.loop, worker_refreshed, w);
}

/* ---- Start and stop ------------------------------------------------------------------------
 */

static int worker_listen(struct worker *w, struct worker_port *port,
                         const struct node_config_listener *where,
                         enum c2s_listener_kind listener_kind, struct strbuf *why)
{
    *port = (struct worker_port){.worker = w, .listener_kind = listener_kind};
    if (!where->is_enabled)
        return 0;
    const unsigned workers = w->config.count;
    const struct listener_limits limits = {
        .connections_max = w->config.node->limits.connections_max / workers + 1};
    const int rc = listener_open(w->config.loop, where->bind, (uint16_t)where->port, &limits,
                                 worker_accepted, port, &port->listener);
    if (rc < 0)
        strbuf_printf(why, "cannot listen on %s port %u", where->address,
                      (unsigned)where->port);
    return rc;
}

static void worker_call_peer(struct message *call, void *owner)
{
    const struct worker *w = owner;
    peering_service_call(w ? w->peering : NULL,
                         CONTAINER_OF(call, struct remote_call, message));
}

static int worker_listen_all(struct worker *w, struct strbuf *why)
{
    const struct node_config *node = w->config.node;
    int rc = 0;
    const struct node_config_listener *const wheres[C2S_LISTENER_COUNT + 1] = {
        [C2S_LISTENER_STARTTLS] = &node->listeners.xmpp,
        [C2S_LISTENER_TLS] = &node->listeners.xmpps,
        [C2S_LISTENER_WEB] = &node->listeners.web,
        [C2S_LISTENER_COUNT] = &node->listeners.component};
    for (int i = 0; i <= C2S_LISTENER_COUNT && rc == 0; i++)
        rc = worker_listen(w, &w->ports[i], wheres[i], (enum c2s_listener_kind)i, why);
    if (rc == 0 && node->kind == NODE_CONFIG_CENTRAL)
        rc = worker_listen(w, &w->public_port, &node->listeners.public_web, C2S_LISTENER_WEB,
                           why);
    return rc;
}

static void worker_opened(void *arg)
{
    struct worker *w = arg;
    const struct node_config *node = w->config.node;
    CLEANUP(strbuf_done) struct strbuf why = {0};

    struct cluster_settings settings;
    cluster_settings_get(&settings, replica_view(w->config.replica));
    worker_trust(w, settings.auth_trusted_networks);
    w->level = cluster_settings_log_level(replica_view(w->config.replica),
                                          (enum log_level)node->log.level);
    w->credentials = credentials_context_new(w->config.credentials, w->config.loop);
    auth_service_set_services(credentials_auth(w->credentials),
                              admin_server_services(w->config.admin));
    w->tokens = fast_token_new(w->config.replica, w->config.loop);
    const struct c2s_config c2s = {
        .loop = w->config.loop,
        .im = w->config.im,
        .domain = w->config.domain,
        .tls = w->config.tls,
        .bosh_shared = w->config.bosh_shared,
        .index = w->config.index,
        .admit = worker_admit_bosh,
        .left = worker_admission_left,
        .admit_arg = w,
        .web_port = (uint16_t)node->listeners.web.port,
        .services_port = (uint16_t)node->listeners.services.port,
        .relay = w->config.relay,
        .hsts_s = (uint32_t)(node->tls.hsts_ms / 1000),
        .sign_in = {.loop = w->config.loop,
                    .replica = w->config.replica,
                    .credentials = w->credentials,
                    .tokens = w->tokens,
                    .penalty = credentials_throttle(w->config.credentials),
                    .metrics = w->config.metrics},
        .pool = w->config.pool,
        .admin = w->config.admin,
        .admission = &w->admission,
        .redirect = &w->redirect,
        .register_limit = w->config.register_limit,
        .uploads = w->config.uploads,
        .limits = worker_limits(w, &settings)};
    worker_look_around(w);
    w->c2s = c2s_service_open(&c2s);
    w->components = component_service_open(
        &(struct component_config){
            .loop = w->config.loop, .im = w->config.im, .uploads = w->config.uploads},
        &c2s.limits);
    int rc = im_lifecycle_open_worker(w->config.im, w->config.index);
    if (rc == 0 && node->kind == NODE_CONFIG_CENTRAL) {
        w->push = push_service_open(w->config.im, w->config.index);
        w->peering = peering_service_open(w->config.im, w->config.index, node,
                                          w->config.uploads, federation_relay_convert);
        w->config.im->workers[w->config.index]->peer_calls = (struct remote_call_route){
            peering_service_listener_loop(w->config.im), worker_call_peer};
        w->federation = federation_service_open(w->config.im, w->config.index, node, &settings);
    }
    if (rc == 0)
        rc = worker_listen_all(w, &why);
    if (rc == 0)
        worker_follow_admission(w);
    w->config.opened(w, rc, strbuf_span(&why).ptr, w->config.arg);
}

static void worker_ask_peers(struct message *ask, void *owner)
{
    const struct worker *w = owner;
    peering_service_ask(w ? w->peering : NULL,
                        CONTAINER_OF(ask, struct upload_peers_ask, message));
}

int worker_start(const struct worker_config *config, struct worker **ret_worker)
{
    struct worker *w = mem_zeroed(1, sizeof(*w));
    w->config = *config;
    w->recheck = (struct wheel_timer){.expired = worker_recheck_due, .arg = w};
    if (config->uploads) {
        w->uploads = *config->uploads;
        w->uploads.peers_loop = peering_service_listener_loop(config->im);
        w->uploads.ask_peers = worker_ask_peers;
        w->config.uploads = &w->uploads;
    }
    loop_set_owner(config->loop, w);
    loop_call_send(config->loop, worker_opened, w);
    const int rc = loop_start(config->loop);
    if (rc < 0) {
        free(w);
        return rc;
    }
    *ret_worker = w;
    return 0;
}

static void worker_part_closed(void *arg)
{
    struct worker *w = arg;
    if (--w->parts > 0)
        return;
    w->config.closed(w, w->config.arg);
}

static void worker_connections_closed(void *arg)
{
    struct worker *w = arg;
    w->c2s = NULL;
    worker_part_closed(w);
}

static void worker_close_parts(struct worker *w)
{
    wheel_cancel(loop_wheel(w->config.loop), &w->recheck);
    w->parts = 3 + (w->peering ? 1U : 0) + (w->federation ? 1U : 0);
    if (w->push)
        push_service_close(w->push);
    if (w->federation)
        federation_service_close(w->federation, worker_part_closed, w);
    if (w->peering)
        peering_service_close(w->peering, worker_part_closed, w);
    proxy_reader_cancel(&w->proxy_headers);
    for (int i = 0; i <= C2S_LISTENER_COUNT; i++)
        listener_close(w->ports[i].listener);
    listener_close(w->public_port.listener);
    im_lifecycle_close_worker(w->config.im, w->config.index, worker_part_closed, w);
    c2s_service_close(w->c2s, worker_connections_closed, w);
    component_service_close(w->components, worker_part_closed, w);
}

static void worker_close_when_ready(struct wheel_timer *timer, void *arg)
{
    struct worker *w = arg;
    if (im_lifecycle_prepare_close(w->config.im, w->config.index) ||
        ++w->close_check_count > WORKER_CLOSE_WAIT_MS / WORKER_CLOSE_CHECK_MS)
        worker_close_parts(w);
    else
        loop_timer_after(w->config.loop, timer, WORKER_CLOSE_CHECK_MS);
}

static void worker_closing(void *arg)
{
    struct worker *w = arg;
    if (w->parts || !w->c2s || wheel_is_set(&w->closing))
        return; /* already closing */
    w->closing = (struct wheel_timer){.expired = worker_close_when_ready, .arg = w};
    worker_close_when_ready(&w->closing, w);
}

void worker_close(struct worker *w)
{
    loop_call_send(w->config.loop, worker_closing, w);
}

unsigned worker_index(const struct worker *w)
{
    return w->config.index;
}

void worker_free(struct worker *w)
{
    if (!w)
        return;
    credentials_context_free(w->credentials);
    fast_token_free(w->tokens);
    peering_service_free(w->peering);
    federation_service_free(w->federation);
    push_service_free(w->push);
    hashmap_done(&w->admissions);
    free(w);
}
