/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/restore/restore_probe.h"

#include "base/net/tls_context.h"
#include "base/net/tls_pem.h"
#include "base/sys/log.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "cluster/link/node_call.h"
#include "cluster/link/node_client.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/peering/peer_info.h"
#include "proto/rpc/rpc_message.h"
#include "replication/read/read.h"
#include "replication/read/read_node.h"
#include "replication/read/read_peer.h"
#include "replication/replica.h"

enum { PROBE_ANSWER_MS = 5000 };

/* One connection, in the round's arena. */
struct probe_visit {
    bool is_by_name;
    struct probe_visit *next;
    struct restore_probe *probe;
    struct tls_context *tls;
    struct node_client *client;        /* NULL once closed */
    struct restore_verdict_peer *peer; /* NULL: to a node of the original */
    const char *node_name;
    uint64_t asked_ms;
    bool is_waiting, is_opened;
};

struct restore_probe {
    struct services_context *services;
    struct arena arena;
    struct wheel_timer begun; /* holds the round until the next loop iteration */
    struct probe_visit *visits;
    size_t holds; /* that timer, connections and calls */
    struct span cluster_id;
    uint64_t since_ms;
    struct restore_verdict_evidence evidence;
    bool is_cancelled;
    restore_probe_done_fn done;
    void *arg;
};

static void probe_release(struct restore_probe *p)
{
    if (--p->holds > 0)
        return;
    p->done(p->is_cancelled ? NULL : &p->evidence, p->arg);
    for (const struct probe_visit *v = p->visits; v; v = v->next)
        tls_context_free(v->tls);
    arena_wipe(&p->arena);
    services_context_release(p->services);
    free(p);
}

static void probe_begun(struct wheel_timer *timer, void *arg)
{
    (void)timer;
    probe_release(arg);
}

static void probe_note_node(const struct probe_visit *v, enum restore_verdict_node result)
{
    struct restore_verdict_evidence *e = &v->probe->evidence;

    if (result <= e->node)
        return;
    e->node = result;
    e->node_name = v->node_name;
}

static void probe_answered(const struct node_call_answer *answer, void *arg)
{
    const struct probe_visit *v = arg;
    struct restore_probe *p = v->probe;
    enum restore_verdict_link link = RESTORE_VERDICT_LINK_UNREACHABLE;
    ProtobufCMessage *message = NULL;

    if (answer->status == RPC_STATUS_UNAUTHENTICATED) { /* it has removed the original */
        link = RESTORE_VERDICT_LINK_DOWN;
    } else if (answer->status == RPC_STATUS_OK &&
               rpc_message_unpack(&peering__link_state__descriptor, answer->body, &p->arena,
                                  &message) == 0) {
        const Peering__LinkState *state = (const Peering__LinkState *)message;
        link = restore_verdict_of_link(state, v->asked_ms - p->since_ms, v->is_waiting);
        if (state->position > v->peer->position)
            v->peer->position = state->position;
    }
    if (link > v->peer->link)
        v->peer->link = link;
    if (v->client)
        node_client_close(v->client, UV_ECANCELED, "the call is complete");
    probe_release(p);
}

static void probe_opened(const struct node_subject *name, void *arg)
{
    struct probe_visit *v = arg;
    struct restore_probe *p = v->probe;
    Peering__LinkStateRequest request = PEERING__LINK_STATE_REQUEST__INIT;

    v->is_opened = true;
    if (!v->peer) {
        if (name &&
            !span_equal(p->cluster_id, span_of(name->cluster_id, sizeof(name->cluster_id))))
            probe_note_node(v, RESTORE_VERDICT_NODE_RUNS);
        node_client_close(v->client, UV_ECANCELED, "the handshake is complete");
        return;
    }
    request.sender = peer_info_sender(replica_view(p->services->replica));
    v->asked_ms = loop_now_ms(p->services->loop);
    p->holds++;
    node_call_start(node_call_new(p->services->loop, PEER_INFO_LINK_STATE, &request.base,
                                  PROBE_ANSWER_MS, probe_answered, v),
                    v->client);
}

static void probe_closed(int rc, const char *why, void *arg)
{
    struct probe_visit *v = arg;
    const bool is_untrusted =
        strncmp(why, NODE_CLIENT_UNTRUSTED, strlen(NODE_CLIENT_UNTRUSTED)) == 0;
    /* A new node accepts the connection and closes it, until it has a certificate. */
    const bool is_refused = rc == UV_ECONNREFUSED ||
                            (rc != ERR_TIMEOUT &&
                             strncmp(why, NODE_CLIENT_NO_TLS, strlen(NODE_CLIENT_NO_TLS)) == 0);

    v->client = NULL;
    /* A name that is gone, or now belongs to somebody else, says nothing of the original. */
    if (!v->peer && !v->is_opened && !is_refused && !v->is_by_name)
        probe_note_node(v, is_untrusted ? RESTORE_VERDICT_NODE_UNKNOWN
                                        : RESTORE_VERDICT_NODE_SILENT);
    probe_release(v->probe);
}

static void probe_connect(struct probe_visit visit, const struct tls_pem *pem,
                          char *const *addresses, size_t count, uint32_t port)
{
    static const struct node_client_events events = {.opened = probe_opened,
                                                     .closed = probe_closed};
    CLEANUP(strbuf_done) struct strbuf why = {0};
    struct restore_probe *p = visit.probe;
    struct probe_visit *v = arena_zeroed(&p->arena, sizeof(*v));
    const struct tls_context_config tls = {.pem = pem,
                                           .alpn = {"h2"},
                                           .session_id_context = "presenced-restore",
                                           .is_tls13_only = true,
                                           .side = TLS_CONTEXT_CLIENT};

    *v = visit;
    v->next = p->visits;
    p->visits = v;
    if (tls_context_new(&tls, &v->tls, &why) < 0)
        log_error("restore: cannot set up TLS", LOG_STR("why", strbuf_span(&why).ptr));
    const struct node_client_config config = {.loop = p->services->loop,
                                              .tls = v->tls,
                                              .addresses = (const char *const *)addresses,
                                              .address_count = count,
                                              .port = (uint16_t)port,
                                              .is_exempt = true,
                                              .events = &events,
                                              .arg = v};
    if (v->tls && node_client_open(&config, &v->client) == 0)
        p->holds++;
    else if (!v->peer)
        probe_note_node(v, RESTORE_VERDICT_NODE_SILENT);
}

/* Our own CA is trusted too, because our nodes may have the original's addresses. */
static void probe_ask_nodes(struct restore_probe *p, const Store__RestoreRecord *record)
{
    const struct statedb_view *view = replica_view(p->services->replica);
    CLEANUP(read_node_authority_done) Store__AuthorityRow *own = NULL;
    CLEANUP(strbuf_done) struct strbuf trusted = {0};
    READ_OWNED Store__ClusterRow *cluster = NULL;

    if (read_cluster(view, &cluster) == 1)
        p->cluster_id =
            arena_copy(&p->arena, span_of(cluster->cluster_id.data, cluster->cluster_id.len));
    strbuf_add_text(&trusted, record->authorities);
    if (read_node_authority(view, &own) == 1)
        strbuf_printf(&trusted, "%s%s", own->certificate, own->former);
    for (size_t i = 0; i < record->n_nodes; i++) {
        const Store__RestoreNode *node = record->nodes[i];
        const char *name = arena_text(&p->arena, span_text(node->name));
        probe_connect((struct probe_visit){.probe = p, .node_name = name},
                      &(struct tls_pem){.ca = strbuf_span(&trusted)}, node->addresses,
                      node->n_addresses, node->port);
        if (node->host[0]) /* it may have moved since the backup */
            probe_connect(
                (struct probe_visit){.probe = p, .node_name = name, .is_by_name = true},
                &(struct tls_pem){.ca = strbuf_span(&trusted)}, &node->host, 1, node->port);
    }
}

static void probe_ask_peer(struct restore_probe *p, const Store__PeerRow *row,
                           struct tls_pem pem, bool is_waiting)
{
    struct restore_verdict_peer *peer = &p->evidence.peers[p->evidence.peer_count++];
    const Peering__ClusterInfo *info = row->cluster;
    CLEANUP(strbuf_done) struct strbuf trusted = {0};

    *peer = (struct restore_verdict_peer){.id = row->id, .name = row->name};
    peer_info_add_trusted(row, &trusted);
    pem.ca = strbuf_span(&trusted);
    for (size_t i = 0; i < info->n_endpoints + (row->seed != NULL); i++) {
        const Peering__Endpoint *to = i < info->n_endpoints ? info->endpoints[i] : row->seed;
        probe_connect((struct probe_visit){.probe = p, .peer = peer, .is_waiting = is_waiting},
                      &pem, &to->host, 1, to->port);
    }
}

static void probe_ask_peers(struct restore_probe *p, const Store__RestoreRecord *record)
{
    const struct statedb_view *view = replica_view(p->services->replica);
    CLEANUP(strbuf_wipe) struct strbuf certificate = {0}, key = {0}, why = {0};
    const Store__PeeringRow *identity = read_peer_identity(view, &p->arena);
    const struct read_peer_list all = read_peer_all(view, &p->arena);
    struct replica_status status;

    if (!identity || all.count == 0)
        return;
    replica_status(p->services->replica, &status);
    if (peer_info_certificate(identity, p->services->node, status.node_id, &certificate, &key,
                              &why) < 0) {
        log_error("restore: cannot sign a certificate", LOG_STR("why", strbuf_span(&why).ptr));
        return;
    }
    const struct tls_pem pem = {.cert = strbuf_span(&certificate), .key = strbuf_span(&key)};
    p->evidence.peers = arena_zeroed(&p->arena, all.count * sizeof(*p->evidence.peers));
    for (size_t i = 0; i < all.count; i++) {
        const bool is_waiting = restore_record_is_waiting(record, all.rows[i]->id);
        if (!all.rows[i]->is_removing && (is_waiting || record->state != RESTORE_RECORD_FINAL))
            probe_ask_peer(p, all.rows[i], pem, is_waiting);
    }
}

struct restore_probe *restore_probe_start(struct services_context *services,
                                          const Store__RestoreRecord *record, uint64_t since_ms,
                                          restore_probe_done_fn done, void *arg)
{
    struct restore_probe *p = mem_zeroed(1, sizeof(*p));

    *p = (struct restore_probe){.services = services,
                                .begun = {.expired = probe_begun, .arg = p},
                                .holds = 1,
                                .since_ms = since_ms,
                                .done = done,
                                .arg = arg};
    services_context_hold(services);
    loop_timer_after(services->loop, &p->begun, 1);
    if (record->state != RESTORE_RECORD_FINAL)
        probe_ask_nodes(p, record);
    probe_ask_peers(p, record);
    return p;
}

void restore_probe_cancel(struct restore_probe *probe)
{
    probe->is_cancelled = true;
    for (const struct probe_visit *v = probe->visits; v; v = v->next)
        if (v->client)
            node_client_close(v->client, UV_ECANCELED, "this node is stopping");
}
